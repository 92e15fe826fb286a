// The known writes are exactly those that were added, in any order. A write that was never added must not count as
// known, or it would be refused for ever.
#include "services/kv/known.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace hearsay::services::kv {
namespace {

class ToldWrites {
 public:
  explicit ToldWrites(std::uint64_t seed) : rng_(seed) {
    std::uint64_t time = 0;
    for (int i = 0; i < 60; ++i) times_.push_back(time += 1 + (rng_.chance(0.3) ? 0 : rng_.bounded(1000)));
  }
  // Adds some of them in random order, with or without the previous write.
  void tell(Known& known, std::set<std::uint64_t>& told) {
    for (int i = 0; i < 40; ++i) {
      const std::size_t which = rng_.bounded(times_.size());
      const Known::Writer writer = known.writer("n1", 7);
      if (rng_.chance(0.7)) {
        known.add(writer, times_[which], which == 0 ? 0 : times_[which - 1]);
      } else {
        known.add(writer, times_[which]);
      }
      told.insert(times_[which]);
    }
  }
  void compare(const Known& known, const std::set<std::uint64_t>& told) {
    const Known::Writer writer = known.find("n1", 7);
    for (const std::uint64_t time : times_) ASSERT_EQ(known.has(writer, time), told.contains(time)) << time;
  }

 private:
  base::Rng rng_;
  std::vector<std::uint64_t> times_;
};

TEST(KnownWrites, are_those_that_were_told_and_merge_in_any_order) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    ToldWrites writes(seed);
    Known first, other;
    std::set<std::uint64_t> to_one, to_other;
    writes.tell(first, to_one);
    writes.tell(other, to_other);
    writes.compare(first, to_one);
    writes.compare(other, to_other);
    const std::vector<KnownKv> before = first.all();
    first.merge(other.all(), UINT64_MAX);
    other.merge(before, UINT64_MAX);
    to_one.merge(to_other);
    writes.compare(first, to_one);
    writes.compare(other, to_one);
    EXPECT_EQ(first.hash(), other.hash());
    const std::uint64_t hash = first.hash();
    first.merge(other.all(), UINT64_MAX);
    EXPECT_EQ(first.hash(), hash);
  }
}

TEST(KnownWrites, told_in_full_are_one_number) {
  Known known;
  const Known::Writer writer = known.writer("n1", 7);
  for (std::uint64_t time = 100; time > 0; --time) known.add(writer, 10 * time, 10 * (time - 1));
  EXPECT_EQ(known.row(writer).until, 1000u);
  EXPECT_TRUE(known.row(writer).later.empty());
}

TEST(KnownWrites, of_somebody_whose_clock_is_far_ahead_are_not_believed) {
  Known known, theirs;
  theirs.add(theirs.writer("n1", 7), 5000, 0);
  theirs.add(theirs.writer("n2", 7), 50, 0);
  known.merge(theirs.all(), 1000);
  EXPECT_EQ(known.find("n1", 7), Known::kNobody);
  EXPECT_TRUE(known.has(known.find("n2", 7), 50));
}

TEST(KnownWrites, with_gaps_are_bounded) {
  Known known;
  const Known::Writer writer = known.writer("n1", 7);
  for (std::uint64_t i = 1; i <= kLaterMax + 10; ++i) known.add(writer, 10 * i);
  EXPECT_EQ(known.row(writer).later.size(), kLaterMax);
  EXPECT_FALSE(known.has(writer, 10));
  EXPECT_TRUE(known.has(writer, 10 * (kLaterMax + 10)));
}

}  // namespace
}  // namespace hearsay::services::kv
