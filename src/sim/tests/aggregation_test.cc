// Aggregates by gossip with the real nodes: every member gets the right result, within the error that it states,
// in spite of lost packets and members that come and go.
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "base/rng.h"
#include "hearsay/aggregates.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class AggregationCluster {
 public:
  AggregationCluster(Place nodes, Family family, double loss, std::uint64_t seed = 1) {
    Network::Options network;
    network.loss = loss;
    cluster_ = std::make_unique<SimulatedCluster>(SimulatedCluster::Options{seed, network});
    cluster_->on_notice = [this](Place at, const Notice& notice) {
      if (const auto* told = notice.as<Aggregate>()) heard[at].push_back(*told);
      if (const auto* done = std::get_if<CommandDone>(&notice.body); done != nullptr && done->id.value == 9)
        ends.push_back(*done);
    };
    config_ = Config::of(Profile::lan);
    config_.family = family;
    const auto known = members_of(config_, nodes);
    base::Rng rng(seed);
    for (Place place = 0; place < nodes; ++place) {
      config_.name = name_of(place);
      cluster_->add(config_, known);
      publish(place, rng.unit());
    }
    cluster_->run_for(seconds(10));  // they hear each other
  }
  void publish(Place place, double value) {
    const auto millionths = static_cast<std::uint64_t>(value * 1e6);
    values[place] = static_cast<double>(millionths) / 1e6;
    cluster_->command(
        place,
        Ask(CommandId{1}, WriteState{{{"load", "0." + std::to_string(1'000'000 + millionths).substr(1), {}, {}}}}));
  }
  void ask(Place place, Selection of = {"load"}) {
    cluster_->command(place, Ask(CommandId{9}, Tally{std::move(of)}));
  }
  void crash(Place place) {
    cluster_->crash(place);
    values.erase(place);
  }
  double truth() const {
    double sum = 0;
    for (const auto& [place, value] : values) sum += value;
    return sum / static_cast<double>(values.size());
  }
  SimulatedCluster& cluster() { return *cluster_; }

  std::map<Place, double> values;  // of the running nodes
  std::map<Place, std::vector<Aggregate>> heard;
  std::vector<CommandDone> ends;

 private:
  std::unique_ptr<SimulatedCluster> cluster_;
  Config config_;
};

class GossipAggregationOf : public testing::TestWithParam<Family> {};

TEST_P(GossipAggregationOf, a_small_cluster_counts_exactly_whatever_is_lost) {
  AggregationCluster cluster(20, GetParam(), 0.1);
  cluster.ask(3);
  cluster.cluster().run_for(seconds(10));
  ASSERT_EQ(cluster.heard.size(), 20u) << "every member hears the answer";
  for (const auto& [place, answers] : cluster.heard) {
    ASSERT_EQ(answers.size(), 1u);
    EXPECT_EQ(answers[0].count.value, 20);
    EXPECT_NEAR(answers[0].avg.value, cluster.truth(), 1e-9);
    EXPECT_EQ(answers[0].avg.error, 0);
    EXPECT_EQ(answers[0].left_out_count, 0u);
  }
  ASSERT_EQ(cluster.ends.size(), 1u);
  EXPECT_FALSE(cluster.ends[0].error);
}

TEST_P(GossipAggregationOf, a_large_one_comes_to_the_truth_with_loss_and_churn) {
  AggregationCluster cluster(80, GetParam(), 0.1);
  cluster.ask(3);
  cluster.cluster().run_for(milliseconds(1500));
  for (Place place = 10; place < 80; place += 10) cluster.crash(place);
  cluster.cluster().run_for(seconds(8));
  EXPECT_EQ(cluster.heard.size(), 73u);
  const double truth = cluster.truth();
  for (const auto& [place, answers] : cluster.heard) {
    EXPECT_LE(std::abs(answers.at(0).avg.value - truth), answers[0].avg.error) << place;
    EXPECT_LT(answers[0].avg.error, 0.07);
  }
  cluster.heard.clear();
  cluster.ask(4);
  cluster.cluster().run_for(seconds(8));
  ASSERT_EQ(cluster.heard.size(), 73u);
  for (const auto& [place, answers] : cluster.heard) {
    EXPECT_EQ(answers.at(0).count.value, 73) << "the next one begins anew";
    EXPECT_LE(std::abs(answers[0].avg.value - truth), answers[0].avg.error);
  }
}

INSTANTIATE_TEST_SUITE_P(both, GossipAggregationOf, testing::Values(Family::swim, Family::heartbeat),
                         [](const auto& family) { return std::string(name_of(family.param)); });

TEST(GossipAggregation, few_numbers_in_a_large_cluster_are_counted_exactly) {
  AggregationCluster cluster(70, Family::swim, 0.1);
  for (const Place place : {Place{5}, Place{50}, Place{65}})
    cluster.cluster().command(place, Ask(CommandId{1}, WriteState{{{"queue", std::to_string(place), {}, {}}}}));
  cluster.ask(3, {"queue"});
  cluster.cluster().run_for(seconds(10));
  ASSERT_EQ(cluster.heard.size(), 70u);
  for (const auto& [place, answers] : cluster.heard) {
    EXPECT_EQ(answers.at(0).sum.value, 120);
    EXPECT_EQ(answers[0].max.member, name_of(65));
  }
}

}  // namespace
}  // namespace hearsay::sim
