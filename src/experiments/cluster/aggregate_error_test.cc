// Measures with real nodes how often an aggregate by gossip is within the error that it states
// (docs/aggregates.md).
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/aggregates.h"
#include "hearsay/state.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::experiments {
namespace {

struct AggregateTrial {
  std::optional<Aggregate> answer;
  std::vector<double> values;  // of the members that survive, sorted
};

// Of 100 members, 80 publish a number. A tenth of the packets are lost, and a tenth of the members crash meanwhile.
AggregateTrial run_aggregate_trial(std::uint64_t seed) {
  constexpr sim::Place kMembers = 100;
  AggregateTrial trial;
  sim::Network::Options network;
  network.loss = 0.1;
  sim::SimulatedCluster cluster(sim::SimulatedCluster::Options{seed, network});
  cluster.on_notice = [&](sim::Place place, const Notice& notice) {
    if (const auto* answer = notice.as<Aggregate>(); answer != nullptr && place == 0) trial.answer = *answer;
  };
  Config config = Config::of(Profile::lan);
  const auto known = sim::members_of(config, kMembers);
  base::Rng rng(seed);
  for (sim::Place place = 0; place < kMembers; ++place) {
    config.name = sim::name_of(place);
    cluster.add(config, known);
    if (place >= 80) continue;
    const auto value = rng.bounded(1000);
    cluster.command(place, Ask(CommandId{1}, WriteState{{{"load", std::to_string(value), {}, {}}}}));
    if (place % 10 != 9) trial.values.push_back(static_cast<double>(value));
  }
  std::ranges::sort(trial.values);
  cluster.run_for(std::chrono::seconds(10));
  cluster.command(0, Ask(CommandId{2}, Tally{{"load"}}));
  cluster.run_for(std::chrono::milliseconds(rng.bounded(6000)));
  for (sim::Place place = 9; place < kMembers; place += 10) cluster.crash(place);
  for (int second = 0; second < 20 && !trial.answer; ++second) cluster.run_for(std::chrono::seconds(1));
  return trial;
}

TEST(AggregateError, the_truth_is_within_the_stated_error_in_95_of_100_cases) {
  std::map<std::string, int> hits;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const auto [answer, values] = run_aggregate_trial(seed);
    ASSERT_TRUE(answer && answer->sampled) << "seed " << seed;
    const auto check = [&hits](const char* name, const Figure& figure, double truth) {
      hits[name] += std::abs(figure.value - truth) <= figure.error ? 1 : 0;
    };
    const auto count = static_cast<double>(values.size());
    const double sum = std::accumulate(values.begin(), values.end(), 0.0);
    check("count", answer->count, count);
    check("sum", answer->sum, sum);
    check("avg", answer->avg, sum / count);
    check("median", answer->quantile(0.5).value(), values[(values.size() - 1) / 2]);
  }
  for (const auto& [name, count] : hits) EXPECT_GE(count, 95) << name;
}

}  // namespace
}  // namespace hearsay::experiments
