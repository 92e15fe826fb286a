// With known latencies, every node soon knows the distance between any two nodes.
#include "hearsay/coordinates.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>

#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Place kAll = 12;

// Two sites, 30 ms apart. Within each, it takes 2 ms from node to node.
Network::Options two_places() {
  Network::Options options;
  options.latency = milliseconds(2);
  Path far;
  far.latency = milliseconds(30);
  far.loss = 0.02;
  constexpr Place kHalf = kAll / 2;
  options.special = {{0, kHalf - 1, kHalf, kAll - 1, far}, {kHalf, kAll - 1, 0, kHalf - 1, far}};
  return options;
}

std::unique_ptr<SimulatedCluster> run_apart(Config config, Duration after) {
  auto cluster = std::make_unique<SimulatedCluster>(SimulatedCluster::Options{1, two_places()});
  const auto known = members_of(config, kAll);
  for (Place place = 0; place < kAll; ++place) {
    config.name = name_of(place);
    cluster->add(config, known);
  }
  cluster->run_for(after);
  return cluster;
}

TEST(Coordinates, estimates_come_near_the_truth) {
  const auto cluster = run_apart(Config::of(Profile::lan), std::chrono::minutes(10));
  for (const Place at : {Place{0}, kAll - 1}) {
    double wrong = 0;
    int pairs = 0;
    for (Place a = 0; a < kAll; ++a) {
      for (Place b = a + 1; b < kAll; ++b) {
        const double truth = (a < kAll / 2) == (b < kAll / 2) ? 4 : 60;
        const auto said = cluster->node(at).read(ReadRoundTrip{name_of(a), name_of(b)});
        ASSERT_TRUE(said) << name_of(a) << " " << name_of(b);
        wrong += std::abs(static_cast<double>(said->count()) / 1e6 - truth) / truth;
        ++pairs;
      }
    }
    EXPECT_LT(wrong / pairs, 0.05) << "as " << name_of(at) << " sees it";
    const auto nearest = cluster->node(at).read(ReadNearest{});
    ASSERT_EQ(nearest.size(), kAll - 1);
    EXPECT_LT(nearest[kAll / 2 - 2].round_trip, milliseconds(10)) << "those of our own place come first";
    EXPECT_GT(nearest[kAll / 2 - 1].round_trip, milliseconds(50));
  }
}

TEST(Coordinates, an_ack_between_hearsay_nodes_is_short) {
  const auto cluster = run_apart(Config::of(Profile::lan), seconds(20));
  std::size_t largest = 0;
  cluster->on_sent = [&](Place, Place, ByteView bytes, bool) { largest = std::max(largest, bytes.size()); };
  cluster->run_for(seconds(5));
  EXPECT_GT(largest, 45u);
  EXPECT_LT(largest, 130u);
}

TEST(Coordinates, switched_off_nothing_is_known_nor_told) {
  for (const bool by_family : {false, true}) {
    Config config = Config::of(Profile::lan);
    config.coordinates = by_family;
    if (by_family) config.family = Family::heartbeat;
    const auto cluster = run_apart(config, seconds(20));
    EXPECT_FALSE(cluster->node(0).read(ReadCoordinate{}).has_value());
    EXPECT_EQ(cluster->node(0).counters()[Count::dropped_coordinates], 0u);
  }
}

}  // namespace
}  // namespace hearsay::sim
