#include "base/words.h"

#include <gtest/gtest.h>

namespace hearsay::base {
namespace {

TEST(Words, are_found_whatever_their_case) {
  static constexpr std::string_view kWords[] = {"push", "push-pull"};
  EXPECT_EQ(find_word("PUSH", kWords), "push");
  EXPECT_EQ(find_word("Push_Pull", kWords), "push-pull");
  EXPECT_EQ(find_word("pus", kWords), "");
  EXPECT_EQ(find_word("", kWords), "");
}

TEST(Words, only_a_matching_pair_of_quotes_is_removed) {
  EXPECT_EQ(unquote(" 'a b'\r\n"), "a b");
  for (const char* text : {"", "'", "'a\"", "a''"}) EXPECT_EQ(unquote(text), text);
}

}  // namespace
}  // namespace hearsay::base
