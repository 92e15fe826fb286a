#include "membership/swim/newcomer_check.h"

#include <gmock/gmock.h>

#include "support/component_fixture.h"

namespace hearsay::swim {
namespace {

using std::chrono::seconds;

class NewcomerCheckTest : public tests::ComponentFixture {
 protected:
  // A stranger tells of a node called "new" at 10.0.0.9, in a datagram or in a push/pull.
  void told(std::string_view name = "new", std::uint8_t at = 9, const Address& by = tests::ip(66),
            bool on_stream = false) {
    table::Claim claim{alive(name, 1, at), {}};
    claim.evidence.heard_from = by;
    claim.evidence.source = on_stream ? Evidence::Source::push_pull : Evidence::Source::gossip;
    claim.trust = table::Trust::stranger;
    auto now = context();
    now.submit(claim);
    drain([&](const auto& outcome) { check_newcomer.on_outcome(now, outcome); });
  }
  void pass(Duration duration) {
    steady += duration;
    auto now = context();
    check_newcomer.on_time(now);
    drain([&](const auto& outcome) { check_newcomer.on_outcome(now, outcome); });
  }
  bool ack(std::uint32_t seq, const Address& from) {
    auto now = context();
    const bool taken = check_newcomer.on_message(now, this->from(from), wire::Ack{{seq}, {}});
    drain([&](const auto& outcome) { check_newcomer.on_outcome(now, outcome); });
    return taken;
  }
  std::uint32_t asked() { return message<wire::Ping>(0).seq.value; }

  component::Context context() {
    component::Context now = ComponentFixture::context();
    now.admission = &admission;
    return now;
  }

  component::Admission admission;
  NewcomerCheck check_newcomer{base::Rng(1)};
};

TEST_F(NewcomerCheckTest, a_newcomer_that_a_stranger_tells_of_is_asked_and_is_no_member_yet) {
  told();
  ASSERT_EQ(out->items().size(), 1u);
  EXPECT_EQ(message<wire::Ping>(0).node, "new");
  EXPECT_EQ(std::get<component::Outbox::Datagram>(out->items()[0]).peer.to, tests::ip(9));
  EXPECT_FALSE(std::get<component::Outbox::Datagram>(out->items()[0]).rumors);
  EXPECT_FALSE(id("new").valid());
  EXPECT_TRUE(rumors->empty());
}

TEST_F(NewcomerCheckTest, it_becomes_a_member_with_its_answer) {
  told();
  const std::uint32_t seq = asked();
  EXPECT_FALSE(ack(seq + 1, tests::ip(9)));
  EXPECT_FALSE(ack(seq, tests::ip(66))) << "not with somebody else's answer";
  EXPECT_FALSE(id("new").valid());
  EXPECT_TRUE(ack(seq, tests::ip(9)));
  ASSERT_TRUE(id("new").valid());
  EXPECT_EQ(table->row(id("new")).last_contact, steady);
  EXPECT_EQ(check_newcomer.waiting(), 0u);
  EXPECT_EQ(check_newcomer.next_deadline(), kNever);
  EXPECT_FALSE(ack(seq, tests::ip(9)));
}

TEST_F(NewcomerCheckTest, it_is_asked_twice_and_then_given_up_and_counted) {
  told();
  EXPECT_EQ(sent().size(), 1u);
  pass(config.swim.probe_timeout);
  EXPECT_EQ(sent().size(), 1u);
  EXPECT_EQ(counters[Count::dropped_newcomers], 0u);
  pass(config.swim.probe_timeout);
  EXPECT_EQ(counters[Count::dropped_newcomers], 1u);
  EXPECT_EQ(check_newcomer.waiting(), 0u);
  told();
  EXPECT_EQ(sent().size(), 1u) << "it may come again";
}

TEST_F(NewcomerCheckTest, a_member_that_wants_to_join_from_behind_nat_and_is_not_reached_is_told) {
  told("new", 9, tests::ip(8, 33333), true);
  pass(config.swim.probe_timeout);
  sent();
  pass(config.swim.probe_timeout);
  const auto told_us = sent();
  ASSERT_EQ(told_us.size(), 1u);
  EXPECT_THAT(told_us[0], testing::HasSubstr("new at 10.0.0.9:7946: it wants to join but does not answer there; "
                                             "what it sends comes from 10.0.0.8:"));
  const auto refusals = admission.latest();
  ASSERT_EQ(refusals.size(), 1u);
  EXPECT_EQ(refusals[0].name, "new");
}

TEST_F(NewcomerCheckTest, a_member_that_dialled_us_itself_is_asked_over_tcp_too_and_its_failure_is_told) {
  told("new", 9, tests::ip(9, 33333), true);
  sent();
  pass(config.swim.probe_timeout);
  const auto asked_again = sent();
  ASSERT_EQ(asked_again.size(), 2u);
  EXPECT_THAT(asked_again[1], testing::StartsWith("request 10.0.0.9:7946 ping"));
  pass(config.swim.probe_timeout);
  EXPECT_EQ(check_newcomer.waiting(), 1u) << "the stream decides";
  auto now = context();
  check_newcomer.on_stream_end(now, StreamId{2});
  EXPECT_EQ(check_newcomer.waiting(), 0u);
  const auto told_us = sent();
  ASSERT_EQ(told_us.size(), 1u);
  EXPECT_THAT(told_us[0], testing::HasSubstr("new at 10.0.0.9:7946: it wants to join but does not answer there:"));
}

TEST_F(NewcomerCheckTest, an_answer_over_tcp_is_enough) {
  told("new", 9, tests::ip(9, 33333), true);
  pass(config.swim.probe_timeout);
  const auto& ping = message<wire::Ping>(0);
  auto now = context();
  EXPECT_TRUE(check_newcomer.on_message(now, on_stream(tests::ip(9), 2), wire::Ack{ping.seq, {}}));
  EXPECT_TRUE(id("new").valid());
}

TEST_F(NewcomerCheckTest, a_flood_of_one_source_is_bounded_and_leaves_room_for_others) {
  for (unsigned i = 0; i < 3 * kNewcomerCheckBurst; ++i) told("invented" + std::to_string(i), 8);
  EXPECT_EQ(out->items().size(), kNewcomerCheckBurst) << "so many pings, and no more";
  EXPECT_LE(check_newcomer.waiting(), kNewcomersMax);
  EXPECT_EQ(counters[Count::dropped_newcomers], 2 * kNewcomerCheckBurst);
  told("new", 9, tests::ip(9));
  EXPECT_EQ(out->items().size(), kNewcomerCheckBurst + 1);
  sent();
  pass(seconds(1));
  sent();
  for (unsigned i = 0; i < 100; ++i) told("more" + std::to_string(i), 8);
  EXPECT_EQ(sent().size(), kNewcomerCheckRate);
}

TEST_F(NewcomerCheckTest, whom_a_member_vouches_for_meanwhile_is_forgotten_here) {
  told();
  auto now = context();
  now.submit({alive("new", 1, 9), {}});
  drain([&](const auto& outcome) { check_newcomer.on_outcome(now, outcome); });
  EXPECT_TRUE(id("new").valid());
  EXPECT_EQ(check_newcomer.waiting(), 0u);
}

TEST_F(NewcomerCheckTest, newcomers_are_vouched_for_by_members_by_the_key_and_by_whom_we_asked) {
  add(2);
  const auto now = context();
  EXPECT_TRUE(component::vouches(now, from(tests::ip(2))));
  EXPECT_FALSE(component::vouches(now, from(tests::ip(2, 7947)))) << "another program on a member's machine";
  EXPECT_FALSE(component::vouches(now, from(tests::ip(3))));
  EXPECT_TRUE(component::vouches(now, on_stream(tests::ip(2, 50'000), 3))) << "streams have a port of their own";
  EXPECT_FALSE(component::vouches(now, on_stream(tests::ip(3, 50'000), 3)));
  EXPECT_TRUE(component::vouches(now, on_stream(tests::ip(3, 7946), 2))) << "we dialled it";
  EXPECT_TRUE(component::vouches(now, {tests::ip(3), {}, true, {}})) << "it has the key";
  table->apply(this->now(), table::Claim{table::ForgetClaim{"n2"}, {}});
  EXPECT_FALSE(component::vouches(now, from(tests::ip(2))));
}

}  // namespace
}  // namespace hearsay::swim
