// A member that is away during a force-leave learns of it afterwards, and does not bring the gone member back.
#include <gtest/gtest.h>

#include <tuple>

#include "hearsay/node.h"
#include "support/link.h"

namespace hearsay::engine {
namespace {

using std::chrono::seconds;

enum class Layout : std::uint8_t { flat, heartbeat, same_zone, other_zone };

// n1 gets the command, n3 is gone, and n4 is away. With zones, n5 shares the zone of n4.
class PrunesTest : public testing::TestWithParam<std::tuple<Layout, bool>> {
 protected:
  PrunesTest() {
    for (std::uint8_t last = 1; last <= 5; ++last) link_.join(link_.add(config_of(last), last), 1);
    link_.pass(seconds(20));
  }
  static bool prunes() { return std::get<1>(GetParam()); }
  static Config config_of(std::size_t last) {
    const Layout layout = std::get<0>(GetParam());
    Config config = Config::of(Profile::local);
    config.first_incarnation = Incarnation{1};
    if (layout == Layout::heartbeat) config.family = Family::heartbeat;
    if (layout == Layout::same_zone) config.zone = last == 2 ? "b" : "a";
    if (layout == Layout::other_zone) config.zone = last >= 4 ? "b" : "a";
    return config;
  }
  void kill_n3() {
    link_.kill(2);
    link_.pass(seconds(40));
    ASSERT_EQ(link_.status(0, "n3"), "failed");
  }
  void force_n3(bool prune = prunes()) {
    link_.command(0, ForceLeave{CommandId{2}, "n3", prune});
    link_.pass(seconds(60));
    link_.notices(0).clear();
  }
  void expect_n3_gone() {
    link_.pass(seconds(150));
    for (const std::size_t number : {0u, 1u, 3u, 4u}) {
      const std::string status = link_.status(number, "n3");
      EXPECT_TRUE(status == "unknown" || (status == "left" && !prunes())) << "n" << number + 1 << ": " << status;
      EXPECT_EQ(link_.status(number, "n4"), "alive");
    }
    for (const Notice& notice : link_.notices(0)) {
      const auto* change = notice.as<MemberChange>();
      EXPECT_FALSE(change != nullptr && change->member.name == "n3") << "it came back";
    }
  }
  // It stays a member, and its next failure is one like any other.
  void expect_n3_back() {
    link_.pass(seconds(120));
    for (std::size_t number = 0; number < 5; ++number) EXPECT_EQ(link_.status(number, "n3"), "alive") << number;
    kill_n3();
    link_.pass(seconds(60));
    for (const std::size_t number : {0u, 1u, 3u, 4u}) EXPECT_EQ(link_.status(number, "n3"), "failed") << number;
  }

  tests::Link link_;
};

TEST_P(PrunesTest, a_member_that_was_cut_off_learns_of_it) {
  kill_n3();
  link_.cut(3);
  force_n3();
  link_.mend(3);
  expect_n3_gone();
}

TEST_P(PrunesTest, a_member_that_knew_of_an_earlier_force_leave_learns_of_it) {
  kill_n3();
  force_n3(false);
  link_.cut(3);
  force_n3();
  link_.mend(3);
  expect_n3_gone();
}

TEST_P(PrunesTest, members_that_missed_the_failure_too_do_not_bring_it_back) {
  link_.cut(3);
  const bool whole_zone = std::get<0>(GetParam()) == Layout::other_zone;
  if (whole_zone) link_.cut(4);
  kill_n3();
  force_n3();
  link_.mend(3);
  link_.mend(4);
  expect_n3_gone();
}

TEST_P(PrunesTest, a_member_that_was_down_does_not_miss_it) {
  std::vector<FormerMember> former;
  for (const Member& member : link_.node(3).members()) {
    if (member.name == "n4") continue;
    former.push_back({member.name, member.address});
    if (member.zone != config_of(4).zone) former.back().meta = member.meta;
  }
  link_.kill(3);
  kill_n3();
  force_n3();
  Config config = config_of(4);
  config.first_incarnation = Incarnation{20};
  Resources resources;
  resources.former = former;
  link_.revive(3, config, resources);
  link_.pass(seconds(40));  // it has given up on the others by now
  link_.join(3, 1);
  expect_n3_gone();
}

TEST_P(PrunesTest, the_member_joins_again_without_its_data) {
  kill_n3();
  force_n3();
  link_.revive(2, config_of(3));
  link_.join(2, 1);
  expect_n3_back();
}

TEST_P(PrunesTest, a_member_that_was_only_cut_off_returns) {
  link_.cut(2);
  link_.pass(seconds(60));
  force_n3();
  link_.mend(2);
  expect_n3_back();
}

TEST(PrunedZones, zones_that_have_pruned_each_other_meet_again) {
  tests::Link link;
  Config config = Config::of(Profile::local);
  config.contact.seeds = {"10.0.0.1", "10.0.0.2"};
  for (std::uint8_t last = 1; last <= 4; ++last) {
    config.zone = last == 1 ? "a" : "b";
    link.join(link.add(config, last), 1);
  }
  link.pass(seconds(20));
  link.cut(0);
  link.pass(seconds(40));
  for (const char* name : {"n2", "n3", "n4"}) link.command(0, ForceLeave{CommandId{2}, name, true});
  link.command(1, ForceLeave{CommandId{2}, "n1", true});
  link.pass(seconds(10));
  ASSERT_EQ(link.status(0, "n4"), "unknown");
  ASSERT_EQ(link.status(3, "n1"), "unknown");
  link.mend(0);
  link.join(0, 2);
  for (const int wait : {3, 100}) {
    link.pass(seconds(wait));
    for (std::size_t number = 0; number < 4; ++number) {
      for (const char* name : {"n1", "n2", "n3", "n4"})
        EXPECT_EQ(link.status(number, name), "alive") << name << " on " << number << " after " << wait;
    }
  }
}

TEST(PrunedZones, a_member_without_a_zone_can_force_the_last_one_of_a_zone_to_leave) {
  tests::Link link;
  Config config = Config::of(Profile::local);
  std::uint8_t last = 0;
  for (const char* zone : {"", "a", "b"}) {
    config.zone = zone;
    link.join(link.add(config, ++last), 1);
  }
  link.pass(seconds(20));
  link.kill(2);
  link.pass(seconds(60));
  ASSERT_EQ(link.status(0, "n3"), "failed");
  link.command(0, ForceLeave{CommandId{2}, "n3", false});
  link.pass(seconds(30));
  EXPECT_EQ(link.status(1, "n3"), "left");
}

INSTANTIATE_TEST_SUITE_P(Layouts, PrunesTest,
                         testing::Combine(testing::Values(Layout::flat, Layout::heartbeat, Layout::same_zone,
                                                          Layout::other_zone),
                                          testing::Bool()));

}  // namespace
}  // namespace hearsay::engine
