// Members from before a restart: one that does not return has failed, unless the cluster went on and knows better.
#include <gmock/gmock.h>

#include "hearsay/node.h"
#include "support/link.h"

namespace hearsay::engine {
namespace {

using std::chrono::seconds;
using tests::Link;

class FormerTest : public testing::TestWithParam<Family> {
 protected:
  FormerTest() {
    config_ = Config::of(Profile::local);
    config_.family = GetParam();
    config_.first_incarnation = Incarnation{1};
    for (std::uint8_t last = 1; last <= 3; ++last) link_.add(config_, last);
    link_.join(1, 1);
    link_.join(2, 1);
    link_.pass(seconds(5));
  }
  static std::vector<FormerMember> former(std::initializer_list<const char*> numbers) {
    std::vector<FormerMember> all;
    for (const std::string number : numbers)
      all.push_back({"n" + number, parse_address("10.0.0." + number, 7946).value()});
    return all;
  }
  void kill_all() {
    for (std::size_t number = 0; number < 3; ++number) link_.kill(number);
  }
  // Restarts a node that kept these members.
  void revive(std::size_t number, const std::vector<FormerMember>& kept) {
    Config config = config_;
    config.first_incarnation = Incarnation{20 * ++lives_};  // its disk remembers the last one
    Resources resources;
    resources.former = kept;
    link_.revive(number, config, resources);
  }
  std::string failures_told(std::size_t number) {
    std::string all;
    for (const Notice& notice : link_.notices(number)) {
      const auto* change = notice.as<MemberChange>();
      if (change != nullptr && change->evidence.source == Evidence::Source::missed)
        all += std::string(name_of(change->what)) + " " + change->member.name + ";";
    }
    return all;
  }

  Config config_;
  Link link_;
  std::uint32_t lives_ = 0;
};

TEST_P(FormerTest, after_a_power_cut_those_who_do_not_return_have_failed) {
  kill_all();
  revive(0, former({"2", "3"}));
  EXPECT_EQ(link_.status(0, "n3"), "unknown") << "it may still be booting";
  link_.pass(config_.crash.pause_max / 2);
  revive(1, former({"1", "3"}));
  link_.join(1, 1);
  link_.pass(config_.crash.pause_max / 2 + seconds(1));
  EXPECT_EQ(link_.status(0, "n2"), "alive");
  EXPECT_EQ(link_.status(0, "n3"), "failed");
  EXPECT_EQ(failures_told(0), "failed n3;");
  EXPECT_EQ(link_.node(0).info().members[static_cast<int>(Status::failed)], 1u);
  EXPECT_EQ(link_.status(1, "n3"), "unknown") << "it is each node's own opinion";
  link_.pass(config_.crash.pause_max);
  EXPECT_EQ(link_.status(1, "n3"), "failed");

  revive(2, {});
  link_.join(2, 1);
  link_.pass(seconds(5));
  EXPECT_EQ(link_.status(0, "n3"), "alive");
  EXPECT_EQ(link_.status(1, "n3"), "alive");
}

TEST_P(FormerTest, a_member_that_the_running_cluster_no_longer_knows_is_not_missed) {
  link_.kill(1);
  revive(1, former({"1", "3", "7"}));  // n7 was pruned, or left, meanwhile
  link_.join(1, 1);
  link_.pass(config_.crash.pause_max + seconds(5));
  EXPECT_EQ(link_.status(1, "n3"), "alive");
  EXPECT_EQ(link_.status(1, "n7"), "unknown");
  EXPECT_EQ(failures_told(1), "");
}

// n4 joins while n3 is down, and then all members that n3 knows go away.
class AbsenteesTest : public FormerTest {
 protected:
  void add_newcomer(std::uint8_t last, std::uint8_t seed) {
    link_.add(config_, last);
    link_.join(last - 1U, seed);
    link_.pass(seconds(2));
  }
  void let_n3_fail() {
    link_.kill(2);
    link_.pass(seconds(20));
    ASSERT_EQ(link_.status(0, "n3"), "failed");
  }
  void return_after_the_old_members_have_gone() {
    link_.kill(0);
    link_.kill(1);
    revive(2, former({"1", "2"}));
    link_.pass(10 * config_.contact.reconnect_interval);
  }
};

TEST_P(AbsenteesTest, a_newcomer_finds_a_member_that_had_failed_before_it_joined) {
  let_n3_fail();
  add_newcomer(4, 1);
  EXPECT_EQ(link_.status(3, "n3"), "unknown");
  return_after_the_old_members_have_gone();
  EXPECT_EQ(link_.status(3, "n3"), "alive");
  EXPECT_EQ(link_.status(2, "n4"), "alive");
}

TEST_P(AbsenteesTest, a_newcomer_finds_a_member_that_its_seed_has_missed_since_a_restart) {
  kill_all();
  revive(0, former({"3"}));
  add_newcomer(4, 1);
  link_.kill(0);
  revive(2, former({"1"}));
  link_.pass(10 * config_.contact.reconnect_interval);
  EXPECT_EQ(link_.status(2, "n4"), "alive");
}

TEST_P(AbsenteesTest, newcomers_pass_the_name_on) {
  let_n3_fail();
  add_newcomer(4, 1);
  add_newcomer(5, 4);
  link_.kill(3);
  return_after_the_old_members_have_gone();
  EXPECT_EQ(link_.status(2, "n5"), "alive");
}

TEST_P(AbsenteesTest, a_member_that_was_forced_to_leave_is_not_sought) {
  let_n3_fail();
  add_newcomer(4, 1);
  link_.command(0, ForceLeave{CommandId{7}, "n3"});
  link_.pass(seconds(5));
  return_after_the_old_members_have_gone();
  EXPECT_EQ(link_.status(2, "n4"), "unknown");
}

TEST_P(AbsenteesTest, a_member_is_sought_only_until_the_old_members_would_forget_it) {
  config_.serf.forget_after = std::chrono::minutes(5);
  let_n3_fail();
  add_newcomer(4, 1);
  link_.pass(config_.serf.forget_after);
  return_after_the_old_members_have_gone();
  EXPECT_EQ(link_.status(2, "n4"), "unknown");
}

TEST_P(AbsenteesTest, ephemeral_members_find_each_other_after_a_cut_although_their_seed_is_gone) {
  config_.ephemeral = true;
  add_newcomer(4, 1);
  add_newcomer(5, 1);
  link_.pass(seconds(5));
  for (std::size_t number = 0; number < 3; ++number) link_.kill(number);
  link_.cut(4);
  link_.pass(seconds(120));
  ASSERT_EQ(link_.status(3, "n5"), "unknown");
  ASSERT_EQ(link_.status(4, "n4"), "unknown");
  link_.mend(4);
  link_.pass(10 * config_.contact.reconnect_interval);
  EXPECT_EQ(link_.status(3, "n5"), "alive");
  EXPECT_EQ(link_.status(4, "n4"), "alive");
}

INSTANTIATE_TEST_SUITE_P(Families, AbsenteesTest, testing::Values(Family::swim, Family::heartbeat));

// Only for swim, because in the heartbeat protocol nobody tells of failed members.
class FormerInSwimTest : public FormerTest {};

TEST_P(FormerInSwimTest, a_failed_member_stays_so_for_those_who_restart_one_after_the_other) {
  link_.kill(2);
  link_.pass(seconds(20));
  ASSERT_EQ(link_.status(0, "n3"), "failed");
  link_.kill(0);
  revive(0, former({"2", "3"}));
  link_.join(0, 2);
  link_.pass(seconds(2));
  EXPECT_EQ(link_.status(0, "n3"), "failed") << "a peer that was up knows it";
  link_.kill(1);
  revive(1, former({"1", "3"}));
  link_.join(1, 1);
  link_.pass(config_.crash.pause_max + seconds(2));
  EXPECT_EQ(link_.status(0, "n3"), "failed");
  EXPECT_EQ(link_.status(1, "n3"), "failed");
}

TEST_P(FormerInSwimTest, a_node_that_returns_finds_the_members_that_probe_it) {
  link_.kill(2);
  revive(2, former({"7"}));
  link_.pass(6 * config_.swim.probe_interval);
  EXPECT_EQ(link_.status(2, "n1"), "alive");
  EXPECT_EQ(link_.status(2, "n2"), "alive");
}

TEST_P(FormerInSwimTest, two_restarted_nodes_still_find_a_third_one_failed) {
  kill_all();
  revive(0, former({"2", "3"}));
  revive(1, former({"1", "3"}));
  link_.join(1, 1);
  link_.pass(seconds(2));
  link_.kill(1);  // once more: now the first one remembers it
  revive(1, former({"1", "3"}));
  link_.join(1, 1);
  link_.pass(config_.crash.pause_max + seconds(2));
  EXPECT_EQ(link_.status(0, "n3"), "failed");
  EXPECT_EQ(link_.status(1, "n3"), "failed");
}

INSTANTIATE_TEST_SUITE_P(Swim, FormerInSwimTest, testing::Values(Family::swim),
                         [](const auto& tested) { return std::string(name_of(tested.param)); });

TEST_P(FormerTest, a_member_that_did_not_return_can_be_forced_to_leave) {
  kill_all();
  revive(0, former({"2", "3"}));
  link_.pass(config_.crash.pause_max + seconds(1));
  link_.command(0, ForceLeave{CommandId{7}, "n2", false});
  link_.command(0, ForceLeave{CommandId{8}, "n3", true});
  EXPECT_EQ(link_.status(0, "n2"), "left");
  EXPECT_EQ(link_.status(0, "n3"), "unknown");
}

TEST_P(FormerTest, a_node_that_is_back_alone_looks_for_its_cluster_no_longer_than_a_moment) {
  kill_all();
  config_.contact.seeds = {"10.0.0.2"};
  revive(0, former({"2", "3"}));
  EXPECT_TRUE(link_.node(0).info().is_seeking);
  link_.pass(seconds(6));
  EXPECT_FALSE(link_.node(0).info().is_seeking) << "its peers are down, and not it";
  revive(1, {});
  link_.pass(seconds(6));
  EXPECT_TRUE(link_.node(1).info().is_seeking || link_.status(1, "n1") == "alive")
      << "it has never been in a cluster";
}

INSTANTIATE_TEST_SUITE_P(Families, FormerTest, testing::Values(Family::swim, Family::heartbeat),
                         [](const auto& tested) { return std::string(name_of(tested.param)); });

}  // namespace
}  // namespace hearsay::engine
