// Heartbeat protocol, digest mode, with a table that does not fit into one exchange. A node that was away for long
// has news of all members after one round. Slices alone take two rounds with this many members, and more with more
// (11 with 400 after a partition; 4 with the whole table).
#include <gtest/gtest.h>

#include <vector>

#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::seconds;

constexpr Place kNodes = 120;

class CatchUpTest : public testing::Test {
 protected:
  CatchUpTest() {
    cluster_.on_notice = [this](Place at, const Notice& notice) {
      if (const auto* why = std::get_if<Explanation>(&notice.body)) heard_ = why->heartbeat->heartbeat;
      const auto* catch_up = std::get_if<CatchUp>(&notice.body);
      if (catch_up != nullptr) told_.emplace_back(at, *catch_up);
    };
    Config config = Config::of(Profile::lan);
    config.family = Family::heartbeat;
    config.heartbeat.mode = ExchangeMode::digest;
    const auto known = members_of(config, kNodes);
    for (Place place = 0; place < kNodes; ++place) {
      config.name = name_of(place);
      cluster_.add(config, known);
    }
    cluster_.run_for(seconds(30));
    EXPECT_TRUE(told_.empty()) << "a cluster that is well has nothing to catch up with";
  }
  void cut_off() {
    for (Place other = 1; other < kNodes; ++other) {
      cluster_.network().block(0, other);
      cluster_.network().block(other, 0);
    }
  }
  // Seconds until the first node shows all members as up, with news as recent as that of the others.
  int until_it_knows_all() {
    const std::uint64_t usual = 20;
    std::vector<std::uint64_t> now;
    for (Place place = 0; place < kNodes; ++place) now.push_back(cluster_.node(place).info().heartbeat->heartbeat);
    int rounds = 0;
    for (; rounds < 60; ++rounds) {
      Place news = 0;
      for (Place place = 1; place < kNodes; ++place) {
        cluster_.command(0, Why{CommandId{1}, cluster_.config(place).name});
        if (heard_ + usual >= now[place]) ++news;
      }
      if (news + 1 == kNodes && cluster_.node(0).info().members[0] == kNodes) break;
      cluster_.run_for(seconds(1));
    }
    return rounds;
  }
  // What the first node reported about it.
  void expect_told(std::uint32_t least) {
    cluster_.run_for(seconds(10));
    ASSERT_EQ(told_.size(), 2u) << "one node, a beginning and an end";
    EXPECT_EQ(told_[0].first, 0u);
    EXPECT_EQ(told_[0].second.stage, CatchUp::Stage::running);
    EXPECT_EQ(told_[1].second.stage, CatchUp::Stage::ended);
    EXPECT_EQ(told_[1].second.members, told_[1].second.members_total);
    EXPECT_GE(told_[1].second.members_total, least);
    EXPECT_EQ(cluster_.node(0).counters()[Count::catch_ups], 1u);
    EXPECT_TRUE(cluster_.node(0).info().catch_ups.empty());
  }

  SimulatedCluster cluster_{SimulatedCluster::Options{}};
  std::uint64_t heard_ = 0;
  std::vector<std::pair<Place, CatchUp>> told_;
};

TEST_F(CatchUpTest, after_a_long_pause_everybody_is_heard_of_within_few_rounds) {
  cut_off();  // a suspended machine receives nothing
  cluster_.pause(0);
  cluster_.run_for(seconds(120));
  cluster_.network().heal();
  cluster_.resume(0);
  EXPECT_LE(until_it_knows_all(), 1);
  expect_told(kNodes - 1);
}

TEST_F(CatchUpTest, after_a_long_partition_everybody_is_heard_of_within_few_rounds) {
  cut_off();
  cluster_.run_for(seconds(180));
  EXPECT_EQ(cluster_.node(0).info().members[0], 1u) << "alone";
  cluster_.network().heal();
  EXPECT_LE(until_it_knows_all(), 4) << "most call each other up by echoes before the whole table is there";
}

}  // namespace
}  // namespace hearsay::sim
