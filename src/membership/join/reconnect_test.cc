#include "membership/join/reconnect.h"

#include "membership/join/pause_guard.h"
#include "support/component_fixture.h"

namespace hearsay::join {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(PauseGuard, being_a_little_late_is_no_pause) {
  const Time wanted{seconds(10)};
  EXPECT_EQ(pause_length(wanted, wanted, milliseconds(500)), Duration::zero());
  EXPECT_EQ(pause_length(wanted, wanted - seconds(5), milliseconds(500)), Duration::zero());
  EXPECT_EQ(pause_length(wanted, wanted + milliseconds(500), milliseconds(500)), Duration::zero());
  EXPECT_EQ(pause_length(wanted, wanted + milliseconds(501), milliseconds(500)), milliseconds(501));
  EXPECT_EQ(pause_length(kNever, wanted, milliseconds(500)), Duration::zero());
}

TEST(Reconnect, all_nodes_together_contact_each_failed_member_about_once) {
  EXPECT_EQ(reconnect_chance(0, 10), 0.0);
  EXPECT_EQ(reconnect_chance(1, 10), 0.1);
  EXPECT_EQ(reconnect_chance(20, 10), 1.0);
  EXPECT_EQ(reconnect_chance(1, 0), 1.0);
}

class ReconnectTest : public tests::ComponentFixture {
 protected:
  // The peers contacted in this many intervals, one text each.
  std::vector<std::string> contacted(int intervals) {
    std::vector<std::string> peers;
    auto first = context();
    reconnect.start(first);
    for (int i = 0; i < intervals; ++i) {
      steady += config.contact.reconnect_interval;
      auto now_context = context();
      reconnect.on_time(now_context);
      for (auto& join : out->take_joins()) peers.push_back(join.peers.at(0));
    }
    return peers;
  }
  struct Nobody final : component::Introduction {
    StreamId introduce(component::Context&, const Address&, std::string_view) override { return {}; }
  } nobody;
  Join joins{nobody};
  Former former{{}};
  Absentees absentees{former};
  Reconnect reconnect{base::Rng(1), joins, absentees};
};

TEST_F(ReconnectTest, failed_members_are_contacted_and_nobody_else) {
  add(2);
  add(3);
  add(4);
  submit(table::DeadClaim{"n3", {1}, "n2"});
  submit(table::DeadClaim{"n4", {1}, "n4"});
  const auto peers = contacted(30);
  EXPECT_FALSE(peers.empty());
  EXPECT_LT(peers.size(), 30u) << "one of two who are up";
  for (const auto& peer : peers) EXPECT_EQ(peer, "n3/10.0.0.3:7946") << "n4 left: it said goodbye";
}

TEST_F(ReconnectTest, the_larger_the_cluster_the_more_seldom_each_node_looks_for_a_seed) {
  EXPECT_EQ(seek_chance(0, 10), 0.0);
  EXPECT_EQ(seek_chance(1, 16), 1.0);
  EXPECT_EQ(seek_chance(1, 1600), 0.01);
}

TEST_F(ReconnectTest, seeds_that_are_missing_are_tried_in_turn) {
  add(8);
  config.contact.seeds = {"10.0.0.2", "10.0.0.3:9", "seed.example"};
  EXPECT_EQ(contacted(4), (std::vector<std::string>{"10.0.0.2", "10.0.0.3:9", "seed.example", "10.0.0.2"}));
}

TEST_F(ReconnectTest, a_member_that_is_alone_tries_all_its_seeds_at_once) {
  config.contact.seeds = {"10.0.0.2", "10.0.0.1", "seed.example"};
  auto first = context();
  reconnect.start(first);
  steady += config.contact.reconnect_interval;
  auto now_context = context();
  reconnect.on_time(now_context);
  const auto joins_made = out->take_joins();
  ASSERT_EQ(joins_made.size(), 1u);
  EXPECT_EQ(joins_made[0].peers, (std::vector<std::string>{"10.0.0.2", "seed.example"}));
}

TEST_F(ReconnectTest, a_remembered_node_is_no_seed_any_more_once_it_is_known) {
  add(8);
  config.contact.seeds = {"n2/10.0.0.9", "n3/10.0.0.3"};
  EXPECT_EQ(contacted(2), (std::vector<std::string>{"n2/10.0.0.9", "n3/10.0.0.3"}));
  add(2);
  EXPECT_EQ(contacted(2), (std::vector<std::string>{"n3/10.0.0.3", "n3/10.0.0.3"}));
}

TEST_F(ReconnectTest, a_member_that_knows_nobody_yet_tries_its_seeds_at_growing_pauses) {
  config.contact.seeds = {"10.0.0.2"};
  config.contact.reconnect_interval = seconds(30);
  auto first = context();
  reconnect.start(first);
  std::vector<Time> tried;
  const Time began = steady;
  while (steady < began + seconds(28)) {
    steady += milliseconds(100);
    auto now_context = context();
    reconnect.on_time(now_context);
    if (!out->take_joins().empty()) tried.push_back(steady);
    if (tried.size() == 7) break;
  }
  ASSERT_EQ(tried.size(), 7u);
  EXPECT_LE(tried[0] - began, milliseconds(100)) << "a seed that starts at the same moment is there by then";
  EXPECT_GE(tried[6] - tried[5], seconds(3));
  add(2);
  const Time until = began + seconds(28);
  while (steady < until) {
    steady += milliseconds(100);
    auto now_context = context();
    reconnect.on_time(now_context);
    EXPECT_TRUE(out->take_joins().empty()) << "it is not alone any more";
  }
}

TEST_F(ReconnectTest, each_seed_is_looked_for_until_a_member_is_there) {
  config.contact.seeds = {"10.0.0.2", "10.0.0.3"};
  add(2);
  EXPECT_EQ(contacted(2), (std::vector<std::string>{"10.0.0.3", "10.0.0.3"}));
  add(3);
  EXPECT_TRUE(contacted(4).empty());
}

TEST_F(ReconnectTest, after_a_restart_those_that_were_up_are_looked_for_before_the_long_gone) {
  for (std::uint8_t last = 2; last < 250; ++last) {
    const std::string name = "n" + std::to_string(last);
    table::Claim missed{alive(name, 0, last), {}, table::Claim::Kind::missed};
    missed.down_for = last == 2 ? Duration{} : std::chrono::hours(1);
    ASSERT_TRUE(table->apply(now(), missed).accepted());
  }
  EXPECT_GE(std::ranges::count(contacted(100), "n2/10.0.0.2:7946"), 10);
}

TEST_F(ReconnectTest, we_are_not_our_own_seed) {
  config.contact.seeds = {"10.0.0.1:7946"};
  EXPECT_TRUE(contacted(4).empty());
}

TEST_F(ReconnectTest, a_member_that_has_left_contacts_nobody) {
  config.contact.seeds = {"10.0.0.2"};
  const table::Claim leave{table::DeadClaim{"self", {1}, "self"}, {}, table::Claim::Kind::own};
  EXPECT_TRUE(table->apply(now(), leave).accepted());
  EXPECT_TRUE(contacted(4).empty());
}

}  // namespace
}  // namespace hearsay::join
