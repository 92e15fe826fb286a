#include "wire/rollouts.h"

#include <gtest/gtest.h>

#include "wire/encoded.h"

namespace hearsay::wire {
namespace {

TEST(RolloutsWire, a_hand_over_is_read_as_written_and_refused_if_it_is_cut_or_has_unknown_flags) {
  const std::string longest_prefix = std::string(255, 'a') + "/";
  Bytes bytes =
      encoded(RolloutHandOver{"n1", true, {{{"n2", 5}}}, {{longest_prefix, {{"n3", 7, 9, true, false}}, 4}}});
  const ByteView body = ByteView(bytes).subspan(3);
  const RolloutHandOver read = decode_rollout_hand_over(body).value();
  EXPECT_EQ(read.prefixes.at(0).prefix, longest_prefix);
  EXPECT_EQ(read.prefixes.at(0).failed_run, 4U);
  EXPECT_EQ(encoded(read), bytes);
  for (std::size_t length = 0; length < body.size(); ++length)
    EXPECT_EQ(decode_rollout_hand_over(body.first(length)).error(), DecodeError::truncated) << length;
  bytes.back() = 0x96;
  EXPECT_EQ(decode_rollout_hand_over(body).error(), DecodeError::malformed);
}

TEST(RolloutsWire, an_end_may_name_the_run_before) {
  const Bytes bytes = encoded(RolloutEnds{"key", {{"n2", 7, 9, false, true, 6, true}, {"n3", 8}}});
  const RolloutEnds read = decode_rollout_ends(ByteView(bytes).subspan(3)).value();
  EXPECT_EQ(read.members.at(0).run_before, 6U);
  EXPECT_EQ(read.members.at(1).run_before, 0U);
  EXPECT_EQ(read.members.at(1).run, 8U);
  EXPECT_TRUE(read.members.at(0).was_trying);
  EXPECT_FALSE(read.members.at(1).was_trying);
}

}  // namespace
}  // namespace hearsay::wire
