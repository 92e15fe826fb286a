// A new member is ready only when it has the cluster's keys, published values and leaders.
#include "hearsay/readiness.h"

#include "hearsay/kv.h"
#include "hearsay/leader.h"
#include "hearsay/state.h"
#include "services/copying.h"
#include "support/link.h"

namespace hearsay::services {
namespace {

class FirstCopy : public testing::TestWithParam<Family> {
 protected:
  // Node 0 has one of each kind of data.
  FirstCopy() {
    start("");
    link.command(0, Ask(CommandId{}, WriteKv{{{"limit", std::string(5000, 'x')}}}));
    link.command(0, Ask(CommandId{}, WriteState{{{"role", "db"}}}));
    link.command(0, Ask(CommandId{}, TakeLead{"jobs", 1, "10.0.0.1:80"}));
    link.pass(std::chrono::seconds(30));
  }
  std::size_t start(const std::string& seed, bool is_ephemeral = false) {
    Config config;
    config.ephemeral = is_ephemeral;
    config.family = GetParam();
    if (!seed.empty()) config.contact.seeds = {seed};
    const std::size_t number = link.add(config, ++nodes_);
    link.command(number, Ask(CommandId{9}, AwaitReady{}));
    if (!seed.empty()) link.command(number, hearsay::Join{CommandId{1}, {seed}});
    return number;
  }
  bool has_ended(std::size_t number) {
    return std::ranges::any_of(link.notices(number), [](const Notice& notice) {
      return notice.as<CommandDone>() != nullptr && notice.as<CommandDone>()->id == CommandId{9};
    });
  }
  CopyState state_of(std::size_t number) { return link.node(number).read(ReadCopyState{}); }
  bool is_ready(std::size_t number) { return has_ended(number) && state_of(number) == CopyState::complete; }
  bool has_all(std::size_t number) {
    const Node& node = link.node(number);
    const auto state = node.read(ReadState{"n1"});
    return node.read(ReadKv{"limit"}) && node.read(ReadLeader{"jobs"}) && state && !state->items.empty();
  }
  // Whether the nodes from `first` on become ready, and each only when it has everything.
  testing::AssertionResult become_ready_with_all(std::size_t first) {
    for (int step = 0; step < 1000; ++step) {
      bool are_ready = true;
      for (std::size_t number = first; number < nodes_; ++number) {
        if (is_ready(number) && !has_all(number))
          return testing::AssertionFailure() << number << " is ready too early, at step " << step;
        are_ready = are_ready && is_ready(number);
      }
      if (are_ready) return testing::AssertionSuccess();
      link.pass(std::chrono::milliseconds(10));
    }
    return testing::AssertionFailure() << "some are not ready";
  }

  tests::Link link;
  std::uint8_t nodes_ = 0;
};

TEST_P(FirstCopy, the_first_member_is_ready_at_once_and_stays_so) {
  start("10.0.0.1");
  EXPECT_TRUE(is_ready(0));
}

TEST_P(FirstCopy, a_new_member_has_everything_when_it_is_ready) {
  EXPECT_TRUE(become_ready_with_all(start("10.0.0.1")));
}

TEST_P(FirstCopy, new_members_do_not_take_each_others_empty_copies_for_the_whole) {
  for (int i = 1; i <= 4; ++i) start("10.0.0." + std::to_string(i));
  EXPECT_TRUE(become_ready_with_all(1));
}

TEST_P(FirstCopy, a_new_member_does_not_wait_until_it_happens_to_probe_its_seed) {
  for (int i = 0; i < 20; ++i) start("10.0.0.1");
  link.pass(std::chrono::seconds(30));
  const std::size_t last = start("10.0.0.1");
  link.pass(std::chrono::milliseconds(200));
  EXPECT_TRUE(is_ready(last));
}

TEST_P(FirstCopy, a_new_member_does_not_try_one_after_another_of_those_that_have_just_shut_down) {
  constexpr std::size_t kOld = 30;
  Config config;
  config.family = GetParam();
  config.contact.seeds = {"10.0.0.1"};
  while (nodes_ < kOld) {
    start("10.0.0.1");
    config.contact.seeds.push_back("10.0.0." + std::to_string(nodes_));
  }
  link.pass(std::chrono::seconds(30));
  for (std::size_t number = 1; number < kOld; ++number) {
    link.command(number, Goodbye{CommandId{2}});
    link.silence(number);
  }
  const std::size_t number = link.add(config, ++nodes_);
  link.command(number, Ask(CommandId{9}, AwaitReady{}));
  link.join(number, 1);
  link.pass(std::chrono::seconds(2));
  EXPECT_TRUE(is_ready(number) && has_all(number));
}

TEST_P(FirstCopy, a_crowd_of_new_members_finds_the_one_that_has_everything) {
  for (int i = 1; i <= 60; ++i) start("10.0.0." + std::to_string(std::min(i, 2)));
  EXPECT_TRUE(become_ready_with_all(1));
}

TEST_P(FirstCopy, new_members_wait_while_one_of_them_tries_its_seed_again) {
  link.cut(0);
  for (int i = 1; i <= 3; ++i) start("10.0.0." + std::to_string(i));
  link.pass(std::chrono::milliseconds(900));
  link.mend(0);
  EXPECT_TRUE(become_ready_with_all(1));
}

TEST_P(FirstCopy, new_members_are_no_new_cluster_while_one_of_them_has_reached_no_seed) {
  link.cut(0);
  for (int i = 1; i <= 3; ++i) start("10.0.0." + std::to_string(i));
  link.pass(std::chrono::seconds(30));
  for (std::size_t number = 1; number <= 3; ++number) {
    EXPECT_TRUE(has_ended(number));
    EXPECT_EQ(state_of(number), CopyState::failing) << number;
  }
  link.mend(0);
  link.join(1, 1);
  EXPECT_TRUE(become_ready_with_all(1));
}

TEST_P(FirstCopy, a_crowd_is_no_new_cluster_while_the_member_that_it_joined_has_reached_no_seed) {
  link.cut(0);
  for (int i = 1; i <= 14; ++i) start("10.0.0." + std::to_string(std::min(i, 2)));
  link.pass(std::chrono::seconds(30));
  for (std::size_t number = 1; number <= 14; ++number) EXPECT_FALSE(is_ready(number)) << number;
  link.mend(0);
  link.join(1, 1);
  EXPECT_TRUE(become_ready_with_all(1));
}

TEST_P(FirstCopy, new_members_that_are_each_others_seeds_are_a_new_cluster) {
  start("10.0.0.3");
  start("10.0.0.2");
  link.pass(std::chrono::seconds(10));
  EXPECT_TRUE(is_ready(1));
  EXPECT_TRUE(is_ready(2));
}

TEST_P(FirstCopy, a_member_whose_seed_is_down_stops_waiting_and_catches_up_when_it_is_back) {
  link.cut(0);
  start("10.0.0.1");
  EXPECT_FALSE(has_ended(1));
  link.pass(std::chrono::seconds(5));
  EXPECT_TRUE(has_ended(1));
  EXPECT_EQ(state_of(1), CopyState::no_peer);
  link.mend(0);
  link.join(1, 1);
  EXPECT_TRUE(become_ready_with_all(1));
}

TEST_P(FirstCopy, a_member_whose_peer_falls_silent_before_the_copy_says_so_and_goes_on_trying) {
  start("10.0.0.1");
  while (state_of(1) == CopyState::no_peer) link.pass(std::chrono::milliseconds(1));
  ASSERT_FALSE(has_all(1));
  link.cut(0);
  link.pass(std::chrono::seconds(20));
  EXPECT_TRUE(has_ended(1));
  EXPECT_EQ(state_of(1), CopyState::failing);
  link.mend(0);
  link.join(1, 1);
  EXPECT_TRUE(become_ready_with_all(1));
}

TEST_P(FirstCopy, new_ephemeral_members_that_reach_only_each_other_are_not_complete) {
  link.cut(0);
  start("10.0.0.1", true);
  start("10.0.0.2", true);
  link.pass(std::chrono::minutes(3));
  EXPECT_EQ(state_of(1), CopyState::failing);
  EXPECT_EQ(state_of(2), CopyState::failing);
  link.mend(0);
  link.join(1, 1);
  EXPECT_TRUE(become_ready_with_all(1));
}

TEST_P(FirstCopy, a_member_without_seeds_that_has_joined_gives_no_complete_copy_before_it_has_one) {
  const std::size_t founder = start("");
  link.command(founder, hearsay::Join{CommandId{1}, {"10.0.0.1"}});
  while (link.node(founder).members().size() == 1) link.pass(std::chrono::milliseconds(1));
  ASSERT_FALSE(has_all(founder));
  link.cut(0);
  const std::size_t newcomer = start("10.0.0.2");
  link.pass(std::chrono::seconds(2));
  EXPECT_TRUE(is_ready(founder)) << "its application does not wait";
  EXPECT_FALSE(is_ready(newcomer));
  link.mend(0);
  EXPECT_TRUE(become_ready_with_all(newcomer));
}

TEST_P(FirstCopy, a_member_without_seeds_can_bring_in_one_whose_seed_is_down) {
  const std::size_t stranded = start("10.0.0.99");
  link.pass(std::chrono::seconds(1));
  link.join(0, 2);
  link.pass(std::chrono::seconds(1));
  EXPECT_TRUE(is_ready(stranded));
  EXPECT_TRUE(has_all(stranded));
}

TEST(SkippedOwners, only_those_of_the_first_transfer_are_waited_for) {
  SkippedOwners skipped;
  skipped.add(1);
  EXPECT_EQ(skipped.end_transfer(), Copy::refused);
  skipped.add(1);
  skipped.add(2);
  EXPECT_EQ(skipped.end_transfer(), Copy::refused);
  skipped.add(2);
  EXPECT_EQ(skipped.end_transfer(), Copy::complete);
}

INSTANTIATE_TEST_SUITE_P(Protocols, FirstCopy, testing::Values(Family::swim, Family::heartbeat));

}  // namespace
}  // namespace hearsay::services
