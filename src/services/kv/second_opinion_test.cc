#include "services/kv/second_opinion.h"

#include <gtest/gtest.h>

namespace hearsay::services::kv {

TEST(SecondOpinion, a_writer_s_word_on_its_previous_write_waits_for_a_different_member) {
  Known known;
  SecondOpinion opinion;
  EXPECT_FALSE(opinion.is_awaited_for("a"));
  opinion.require();
  for (const char* writer : {"a", "b"}) opinion.wait({{writer, 1}, 20, 0});
  const auto knows_earlier_write = [&](const char* writer) { return known.has(known.writer(writer, 1), 10); };

  for (int repeated = 0; repeated < 2; ++repeated) opinion.on_all_entries_of("a", known);
  EXPECT_TRUE(opinion.is_awaited_for("a"));
  EXPECT_FALSE(knows_earlier_write("a"));
  EXPECT_TRUE(knows_earlier_write("b"));

  opinion.on_all_entries_of("c", known);
  EXPECT_FALSE(opinion.is_awaited_for("a") || opinion.is_awaited_for("c"));
  EXPECT_TRUE(knows_earlier_write("a"));
}

}  // namespace hearsay::services::kv
