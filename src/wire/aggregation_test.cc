#include "wire/aggregation.h"

#include <gtest/gtest.h>

#include <limits>

#include "support/encoded.h"
#include "wire/describe.h"

namespace hearsay::wire {
namespace {

constexpr std::size_t kAggregationHead = 3;

using tests::encoded;

AggregationShare some_share() {
  return {"n1", 7, 1500, "load", {{"dc", "eu*"}}, {0.5, 0.25, 1.5}, {{"n2", 700'000}, {"n3", kSaysNothing}}};
}

TEST(Tally, what_is_written_is_read_and_has_the_size_that_is_said) {
  const AggregationShare share = some_share();
  const Bytes bytes = encoded(share);
  std::size_t size = encoded_bytes(share);
  for (const auto& entry : share.entries) size += encoded_bytes(entry);
  EXPECT_EQ(bytes.size(), size);
  const auto read = decode_aggregation(ByteView(bytes).subspan(kAggregationHead)).value();
  EXPECT_EQ(read.sender, "n1");
  EXPECT_EQ(read.id, 7u);
  EXPECT_EQ(read.left_ms, 1500u);
  EXPECT_EQ(read.key, "load");
  EXPECT_EQ(read.where, share.where);
  EXPECT_EQ(read.push_sum.sum, 1.5);
  ASSERT_EQ(read.entries.size(), 2u);
  EXPECT_EQ(read.entries[1].said, kSaysNothing);
  EXPECT_EQ(describe_message(bytes), "tally n1 of=load ms=1500 entries=2");
}

TEST(Tally, every_truncation_is_refused) {
  const Bytes bytes = encoded(some_share());
  for (std::size_t size = 0; size < bytes.size() - kAggregationHead; ++size)
    EXPECT_FALSE(decode_aggregation(ByteView(bytes).subspan(kAggregationHead, size))) << size;
}

TEST(Tally, masses_and_numbers_that_cannot_be_are_refused) {
  const double infinite = std::numeric_limits<double>::infinity();
  const double none = std::numeric_limits<double>::quiet_NaN();
  for (const base::PushSum wrong : {base::PushSum{none, 0, 0},
                                    {1, none, 0},
                                    {1, 1, none},
                                    {1, 1, infinite},
                                    {infinite, 1, 1},
                                    {-1, 0, 0},
                                    {1, -1, 0},
                                    {1, 1, -1},
                                    {17, 1, 1},
                                    {1, 2, 1},
                                    {1, 0, 1},
                                    {1, 0.5, 0.6e9}}) {
    AggregationShare share = some_share();
    share.push_sum = wrong;
    EXPECT_FALSE(decode_aggregation(ByteView(encoded(share)).subspan(kAggregationHead)))
        << wrong.weight << " " << wrong.count << " " << wrong.sum;
  }
  AggregationShare share = some_share();
  share.entries[0].said = kMillionthsMax + 1;
  EXPECT_FALSE(decode_aggregation(ByteView(encoded(share)).subspan(kAggregationHead)));
}

}  // namespace
}  // namespace hearsay::wire
