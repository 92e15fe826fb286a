#include "services/kv/second_opinion.h"

#include <gtest/gtest.h>

namespace hearsay::services::kv {

// "a" is narrowed, and has signed that its first write was at the time 20.
class SecondOpinionTest : public testing::Test {
 protected:
  static constexpr Time kAllBack{std::chrono::hours(72)};

  SecondOpinionTest() {
    opinion.set_narrowed({{"a", 7}}, kAllBack);
    for (const char* writer : {"a", "b"}) opinion.add_to(known, known.writer(writer, 1), 20, 0);
  }
  bool knows(const char* writer, std::uint64_t time) { return known.has(known.writer(writer, 1), time); }

  Known known;
  SecondOpinion opinion;
};

TEST_F(SecondOpinionTest, only_the_word_of_a_narrowed_writer_waits) {
  EXPECT_TRUE(knows("b", 10));
  EXPECT_FALSE(knows("a", 10) || knows("a", 20));
}

TEST_F(SecondOpinionTest, it_waits_for_a_different_member_after_all_had_the_time_to_return) {
  opinion.on_all_back(kAllBack - std::chrono::seconds(1));
  opinion.on_all_entries_of("b", 1000, known);
  opinion.on_all_back(kAllBack);
  opinion.on_all_entries_of("a", 1000, known);
  EXPECT_FALSE(knows("a", 10));
  opinion.on_all_back(kAllBack);
  opinion.on_all_entries_of("b", 1000, known);
  EXPECT_TRUE(knows("a", 10));
  EXPECT_EQ(opinion.waiting().size(), 0u);
}

TEST_F(SecondOpinionTest, the_end_of_the_wait_goes_with_the_known_writes_until_the_role_changes_again) {
  opinion.on_all_back(kAllBack);
  opinion.on_all_entries_of("b", 1000, known);
  Known copy;
  copy.merge(known.all(), UINT64_MAX);
  SecondOpinion restarted;
  restarted.set_narrowed({{"a", 7}}, kNever);
  EXPECT_FALSE(restarted.is_awaited_for("a", copy));
  restarted.set_narrowed({{"a", 8}}, kNever);
  EXPECT_TRUE(restarted.is_awaited_for("a", copy));
}

TEST_F(SecondOpinionTest, other_changes_of_the_identities_do_not_prolong_a_wait) {
  opinion.set_narrowed({{"a", 7}, {"b", 8}}, kNever);
  opinion.on_all_back(kAllBack);
  opinion.on_all_entries_of("c", 1000, known);
  EXPECT_FALSE(opinion.is_awaited_for("a", known));
  EXPECT_TRUE(opinion.is_awaited_for("b", known));
}

TEST_F(SecondOpinionTest, a_writer_cannot_end_its_own_wait_or_fill_the_memory) {
  opinion.keep_waiting({"a", 7, 1000, {}}, UINT64_MAX);
  for (std::uint32_t life = 0; life < 2 * SecondOpinion::kLivesMax; ++life)
    opinion.keep_waiting({"a", life, 5, {}}, UINT64_MAX);
  opinion.on_all_back(Time{});
  opinion.on_all_entries_of("b", 1000, known);
  EXPECT_TRUE(opinion.is_awaited_for("a", known));
  EXPECT_EQ(opinion.waiting().size(), SecondOpinion::kLivesMax);
}

}  // namespace hearsay::services::kv
