#include "membership/zones/line_check.h"

#include <gtest/gtest.h>

namespace hearsay::zones {
namespace {

using namespace std::chrono_literals;

struct LineCheckTest : testing::Test {
  using LineError = ZoneInfo::Fault;
  // Lets seconds pass, and calls `each` in every one. Returns the error after the last.
  template <class Each>
  LineError after(int seconds, Each each) {
    for (int i = 0; i < seconds; ++i) {
      now += 1s;
      each();
    }
    return line.error(now, config);
  }
  void ack() { line.on_ack(now, gateway, config); }
  void stream(bool answered) { line.on_stream(now, gateway, answered, config); }

  const MemberId gateway{1, 0};
  const ZonesConfig config{};
  Time now = Time{} + 1h;
  LineCheck line;
};

TEST_F(LineCheckTest, a_plain_cut_and_its_end_are_no_error) {
  ack();
  stream(true);
  EXPECT_EQ(after(60, [&] { stream(false); }), LineError::none);
  stream(true);
  EXPECT_EQ(after(4, [&] { line.on_ping(now, config); }), LineError::none);
  ack();
  stream(false);  // opened during the cut
  EXPECT_EQ(after(20, [&] { ack(); }), LineError::none);
}

TEST_F(LineCheckTest, streams_without_acks_mean_no_udp_until_they_fail_too) {
  stream(true);
  EXPECT_EQ(after(8, [] {}), LineError::no_udp);
  EXPECT_EQ(after(1, [&] { stream(false); }), LineError::none);
}

TEST_F(LineCheckTest, acks_without_streams_mean_no_tcp_until_one_is_answered) {
  const auto ack_only = [&] {
    ack();
    stream(false);
  };
  EXPECT_EQ(after(3, ack_only), LineError::no_tcp);
  int retries = 0;
  after(20, [&] {
    ack();
    retries += line.take_retry(now) ? 1 : 0;
  });
  EXPECT_EQ(retries, 1);
  EXPECT_EQ(after(1, [&] { stream(true); }), LineError::none);
}

TEST_F(LineCheckTest, pings_without_acks_mean_one_way_until_they_stop) {
  EXPECT_EQ(after(9, [&] { line.on_ping(now, config); }), LineError::one_way);
  EXPECT_EQ(after(4, [] {}), LineError::none);
}

}  // namespace
}  // namespace hearsay::zones
