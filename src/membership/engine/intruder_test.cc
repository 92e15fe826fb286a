// An intruder that can send packets, and is believed as far as strangers are. It cannot raise numbers that only
// grow so far that their owner cannot refute any more.
#include "membership/component/admission.h"
#include "membership/component/lamport_clock.h"
#include "membership/table/precedence.h"
#include "support/component_fixture.h"
#include "support/encoded.h"
#include "support/link.h"
#include "wire/memberlist.h"
#include "wire/serf.h"

namespace hearsay {
namespace {

using std::chrono::seconds;

using tests::encoded;

class IntruderTest : public testing::TestWithParam<Family> {
 protected:
  IntruderTest() {
    for (std::uint8_t last = 1; last <= 3; ++last) link.add(config(), last);
    link.join(1, 1);
    link.join(2, 1);
    link.pass(seconds(5));
  }
  static Config config() {
    Config config;
    config.family = GetParam();
    return config;
  }
  template <class Message>
  void send(std::size_t to, const Message& message) {
    const Bytes bytes = encoded(message);
    link.feed(to, [&](Node& node) { node.on_datagram(link.now(), stranger, bytes); });
  }
  template <class Intent>
  void send_intent(std::size_t to, const Intent& intent) {
    const Bytes payload = encoded(intent);
    send(to, wire::User{payload});
  }
  std::uint32_t incarnation(std::size_t of, std::string_view name) {
    for (const Member& member : link.node(of).members()) {
      if (member.name == name) return member.incarnation.value;
    }
    return 0;
  }
  void expect_all_alive() {
    for (std::size_t node = 0; node < 3; ++node) {
      for (const char* name : {"n1", "n2", "n3"}) EXPECT_EQ(link.status(node, name), "alive") << node << name;
    }
  }

  tests::Link link;
  const Address stranger = *parse_address("10.0.0.66", 7946);
};

class SwimIntruderTest : public IntruderTest {};

TEST_P(SwimIntruderTest, accusations_at_high_incarnations_take_no_member_out) {
  for (int i = 0; i < 200; ++i)
    send(1, wire::Suspect{{incarnation(1, "n2") + table::kIncarnationStep}, "n2", "n1"});
  send(0, wire::Dead{{incarnation(0, "n2")}, "n2", "n3"});
  link.pass(seconds(40));
  expect_all_alive();
}

TEST_P(SwimIntruderTest, an_incarnation_that_was_driven_up_during_a_partition_is_believed_after_it) {
  link.cut(2);
  for (int second = 0; second < 60; ++second) {
    for (int i = 0; i < 5; ++i) send(1, wire::Suspect{{incarnation(1, "n2") + 100}, "n2", "n1"});
    link.pass(seconds(1));
  }
  EXPECT_GT(incarnation(1, "n2"), 5 * table::kIncarnationStep);
  link.mend(2);
  link.pass(seconds(90));
  expect_all_alive();
  EXPECT_EQ(incarnation(2, "n2"), incarnation(1, "n2"));
}

TEST_P(SwimIntruderTest, an_incarnation_that_was_claimed_before_its_owner_came_keeps_nobody_out) {
  const std::uint8_t there[] = {10, 0, 0, 4};
  for (const std::uint32_t incarnation : {table::kIncarnationMax - 1, table::kIncarnationClimb}) {
    const Bytes bytes = encoded(wire::Alive{{incarnation}, "n4", there, 7946, {}, tests::kSerfVersions});
    link.feed(0, [&](Node& node) { node.on_datagram(link.now(), *parse_address("10.0.0.2", 7946), bytes); });
  }
  link.pass(seconds(20));
  link.add(config(), 4);
  link.join(3, 1);
  link.pass(seconds(20));
  for (std::size_t node = 0; node < 4; ++node) EXPECT_EQ(link.status(node, "n4"), "alive") << node;
}

TEST_P(SwimIntruderTest, intents_far_ahead_silence_nobody) {
  for (int i = 0; i < 200; ++i) {
    const std::uint64_t ahead = link.node(0).info().lamport.value + component::kLamportPerSecond;
    send_intent(0, wire::JoinIntent{{ahead}, "nobody"});
  }
  send_intent(1, wire::LeaveIntent{{5000}, "n1", false});
  link.pass(seconds(10));
  expect_all_alive();
}

TEST_P(SwimIntruderTest, members_that_do_not_exist_hide_no_crash) {
  link.add(config(), 4);
  link.join(3, 1);
  link.pass(seconds(20));
  for (std::uint32_t i = 0; i < 5000; ++i) {
    const std::uint8_t there[] = {10, 9, static_cast<std::uint8_t>(i >> 8), static_cast<std::uint8_t>(i)};
    const std::string name = "ghost" + std::to_string(i);
    const Bytes bytes = encoded(wire::Alive{{1}, name, there, 7946, {}, tests::kSerfVersions});
    for (std::size_t to : {0u, 2u, 3u})
      link.feed(to, [&](Node& node) { node.on_datagram(link.now(), *parse_address("10.0.0.2", 7946), bytes); });
  }
  EXPECT_LE(link.node(0).members().size(), 4 + 3 * component::kNewcomersBurst);
  link.cut(2);
  link.pass(seconds(45));
  EXPECT_EQ(link.status(0, "n3"), "failed");
  EXPECT_EQ(link.status(0, "n4"), "alive");
}

// The intruder claims that a member left, and that it has this name now.
TEST_P(IntruderTest, nobody_takes_a_healthy_members_name) {
  Config imposter = config();
  imposter.name = "n2";
  link.add(imposter, 66);
  const std::uint8_t there[] = {10, 0, 0, 66};
  const Address guest = *parse_address("10.0.0.3", 7946);
  for (int i = 0; i < 3; ++i) {
    for (const Bytes& bytes :
         {encoded(wire::Dead{{incarnation(0, "n2")}, "n2", "n2"}),
          encoded(wire::Alive{{incarnation(0, "n2") + 1}, "n2", there, 7946, {}, tests::kSerfVersions})})
      link.feed(0, [&](Node& node) { node.on_datagram(link.now(), guest, bytes); });
  }
  link.pass(seconds(20));
  for (std::size_t node = 0; node < 3; ++node) EXPECT_EQ(link.address(node, "n2"), "10.0.0.2:7946") << node;
  expect_all_alive();
}

TEST_P(IntruderTest, clusters_with_names_are_not_joined_by_a_node_without_one) {
  tests::Link both;
  for (std::uint8_t last = 1; last <= 5; ++last) {
    Config own_config = config();
    if (last != 5) own_config.cluster = last <= 2 ? "red" : "blue";
    both.add(own_config, last);
  }
  both.join(1, 1);
  both.join(3, 3);
  both.join(4, 1);
  both.join(4, 3);
  both.pass(seconds(60));
  for (const auto& [node, other] : {std::pair{0, "n3"}, {1, "n4"}, {2, "n1"}, {3, "n2"}})
    EXPECT_EQ(both.status(static_cast<std::size_t>(node), other), "unknown") << node;
  for (const auto& [node, own] : {std::pair{0, "n2"}, {1, "n5"}, {2, "n4"}, {3, "n5"}})
    EXPECT_EQ(both.status(static_cast<std::size_t>(node), own), "alive") << node;
}

// As behind NAT, or with the address of a bridge of containers.
TEST_P(IntruderTest, a_member_that_wants_to_join_but_is_not_reached_is_named_by_the_one_that_it_asked) {
  link.add(config(), 4);
  link.command(3, ChangeAddress{CommandId{1}, *parse_address("10.0.0.99", 7946), {}});
  link.join(3, 1);
  link.pass(seconds(20));
  EXPECT_EQ(link.status(0, "n4"), "unknown");
  const auto refusals = link.node(0).info().refusals;
  ASSERT_EQ(refusals.size(), 1u);
  EXPECT_EQ(refusals[0].name, "n4");
  EXPECT_EQ(to_string(refusals[0].address), "10.0.0.99:7946");
  EXPECT_NE(refusals[0].reason.find("does not answer there; what it sends comes from 10.0.0.4"), std::string::npos)
      << refusals[0].reason;
}

INSTANTIATE_TEST_SUITE_P(Both, IntruderTest, testing::Values(Family::swim, Family::heartbeat));
INSTANTIATE_TEST_SUITE_P(Families, SwimIntruderTest, testing::Values(Family::swim));

}  // namespace
}  // namespace hearsay
