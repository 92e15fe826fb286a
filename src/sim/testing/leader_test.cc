// Who leads, as seen by all members: after partitions and crashes, and by newcomers.
#include "hearsay/leader.h"

#include <gtest/gtest.h>

#include <set>

#include "hearsay/testing.h"

namespace hearsay {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

const std::vector<std::string> kNames{"n1", "n2", "n3", "n4", "n5", "n6"};

class Leading : public testing::TestWithParam<Family> {
 protected:
  // After a while, the nodes know which others run hearsay.
  Leading() { cluster.run_for(seconds(10)); }
  static Config config() {
    Config config = Config::of(Profile::local);
    config.family = GetParam();
    config.serf.forget_after = minutes(2);
    return config;
  }
  std::string seen_by(const std::string& member) {
    const auto leader = cluster[member].read(ReadLeader{"db"});
    return leader ? leader->address + " " + name_of(leader->state) : "-";
  }
  using Views = std::set<std::string>;
  Views seen(const std::vector<std::string>& members = kNames) {
    Views views;
    for (const std::string& member : members) views.insert(seen_by(member));
    return views;
  }
  void lead(const std::string& member, std::uint64_t epoch) {
    cluster[member].ask(TakeLead{"db", epoch, member + ":1"});
  }
  VirtualCluster cluster{kNames, config()};
};

TEST_P(Leading, all_know_who_leads_and_that_nobody_does) {
  lead("n1", 7);
  cluster.run_for(seconds(30));
  EXPECT_EQ(seen(), Views{"n1:1 leads"});
  cluster.crash("n1");
  cluster.run_for(minutes(1));
  EXPECT_EQ(seen({"n2", "n3", "n4", "n5", "n6"}), Views{"n1:1 gone"});
}

TEST_P(Leading, the_side_with_the_older_epoch_gives_way_when_a_partition_heals) {
  lead("n1", 7);
  cluster.run_for(seconds(10));
  cluster.cut({"n1", "n2", "n3"});
  cluster.run_for(minutes(1));
  lead("n5", 9);
  cluster.run_for(seconds(5));
  EXPECT_EQ(seen({"n1", "n2", "n3"}), Views{"n1:1 leads"});
  EXPECT_EQ(seen({"n4", "n5", "n6"}), Views{"n5:1 leads"});
  cluster.crash("n5");
  cluster.run_for(minutes(1));
  cluster.heal();
  cluster.run_for(minutes(1));
  EXPECT_EQ(seen({"n1", "n2", "n3", "n4", "n6"}), Views{"n5:1 gone"}) << "an old leader does not come back";
}

TEST_P(Leading, a_newcomer_learns_who_led_though_that_member_is_forgotten) {
  lead("n1", 7);
  cluster.run_for(seconds(10));
  cluster.crash("n1");
  cluster.run_for(minutes(10));
  ASSERT_EQ(cluster["n2"].members().size(), 5u);
  cluster.start("late");
  cluster.run_for(seconds(15));
  EXPECT_EQ(seen_by("late"), "n1:1 gone");
  cluster["late"].ask(TakeLead{"db", 6, "late:1"});
  cluster.run_for(seconds(15));
  EXPECT_EQ(seen({"n2", "n3", "late"}), Views{"n1:1 gone"});
}

TEST_P(Leading, a_leader_that_restarts_does_not_lead_until_it_says_so) {
  lead("n1", 7);
  cluster.run_for(seconds(10));
  cluster.crash("n1");
  cluster.run_for(std::chrono::milliseconds(200));
  cluster.start("n1");
  cluster.run_for(seconds(15));
  EXPECT_EQ(seen(), Views{"n1:1 lapsed"});
}

INSTANTIATE_TEST_SUITE_P(Families, Leading, testing::Values(Family::swim, Family::heartbeat),
                         [](const auto& family) {
                           return std::string(family.param == Family::swim ? "swim" : "heartbeat");
                         });

}  // namespace
}  // namespace hearsay
