#include "wire/leader.h"

#include <gtest/gtest.h>

#include "hearsay/leader.h"

namespace hearsay::wire {
namespace {

constexpr Lead kLead{.epoch = 7, .version = 2, .address = "10.0.0.5:9000", .member = "n5", .name = "db"};

Bytes body_of(const Lead& lead) {
  Bytes out;
  base::ByteWriter writer(out);
  encode(writer, LeaderNews{{lead}});
  return to_bytes(ByteView(out).subspan(3));
}

TEST(LeaderWire, what_is_written_is_read) {
  Lead over = kLead;
  over.resigned = true;
  over.state = Lead::State::lapsed;
  for (const Lead& lead : {kLead, over}) {
    const Bytes bytes = body_of(lead);
    EXPECT_EQ(decode_leader_news(bytes).value().leads, std::vector{lead});
    for (std::size_t length = 0; length < bytes.size(); ++length)
      EXPECT_EQ(decode_leader_news(ByteView(bytes).first(length)).error(), DecodeError::truncated) << length;
  }
}

TEST(LeaderWire, what_cannot_be_is_refused) {
  const auto with = [](auto change) {
    Lead lead = kLead;
    change(lead);
    const Bytes bytes = body_of(lead);
    const auto read = decode_leader_news(bytes);
    return !read && read.error() == DecodeError::malformed;
  };
  EXPECT_TRUE(with([](Lead& lead) { lead.epoch = 0; }));
  EXPECT_TRUE(with([](Lead& lead) { lead.epoch = kEpochMax + 1; }));
  EXPECT_TRUE(with([](Lead& lead) { lead.name = "a b"; }));
  EXPECT_TRUE(with([](Lead& lead) { lead.address = "a\n"; }));
  EXPECT_TRUE(with([](Lead& lead) { lead.address = ""; }));
}

TEST(LeaderWire, of_two_the_newer_one_is_greater) {
  // Each is newer than the one before.
  Lead moved = kLead, lapsed = kLead, later = kLead, over = kLead, next = kLead;
  moved.address = "20.0.0.5:9000";
  lapsed.state = Lead::State::lapsed;
  later.version = 3;
  over.resigned = true;
  over.version = 0;
  next.epoch = 8;
  next.version = 0;
  const std::vector<Lead> rising{kLead, moved, lapsed, later, over, next};
  for (std::size_t i = 1; i < rising.size(); ++i) EXPECT_LT(rising[i - 1], rising[i]) << i;
}

}  // namespace
}  // namespace hearsay::wire
