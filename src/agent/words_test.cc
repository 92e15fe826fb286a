#include "agent/words.h"

#include <gtest/gtest.h>

namespace hearsay::agent {
namespace {

TEST(Words, are_found_whatever_their_case) {
  static constexpr std::string_view kWords[] = {"push", "push-pull"};
  EXPECT_EQ(find_word("PUSH", kWords), "push");
  EXPECT_EQ(find_word("Push_Pull", kWords), "push-pull");
  EXPECT_EQ(find_word("pus", kWords), "");
  EXPECT_EQ(find_word("", kWords), "");
}

TEST(Words, of_yes_and_no) {
  for (const char* text : {"true", "True", "YES", "on", "1"}) EXPECT_EQ(to_flag(text), true) << text;
  for (const char* text : {"false", "False", "no", "OFF", "0"}) EXPECT_EQ(to_flag(text), false) << text;
  for (const char* text : {"", "y", "10", "maybe"}) EXPECT_EQ(to_flag(text), std::nullopt) << text;
}

TEST(Words, of_a_list_have_commas_or_spaces_between_them) {
  const std::vector<std::string> two{"10.0.0.1", "[::1]:7946"};
  for (const char* text : {"10.0.0.1,[::1]:7946", " 10.0.0.1  [::1]:7946\n", R"(["10.0.0.1", "[::1]:7946"])"})
    EXPECT_EQ(split_list(text), two) << text;
  EXPECT_TRUE(split_list(" , ").empty());
}

}  // namespace
}  // namespace hearsay::agent
