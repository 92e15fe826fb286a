// Whole nodes under virtual time: how much faster than real time a cluster at rest runs, the cost of a node, and
// how many messages one core delivers while there are many rumors.
#include <benchmark/benchmark.h>

#include <string>

#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// All nodes know each other, and have done the first push/pulls, which cost more than later ones.
void begin_joined(SimulatedCluster& cluster, std::vector<Member>& known, Place nodes) {
  Config config = Config::of(Profile::lan);
  known = members_of(config, nodes);
  for (Place place = 0; place < nodes; ++place) {
    config.name = name_of(place);
    cluster.add(config, known);
  }
  cluster.run_for(seconds(300));
}

std::uint64_t messages_of(const SimulatedCluster& cluster) {
  std::uint64_t sum = 0;
  for (Place place = 0; place < cluster.size(); ++place) sum += cluster.node(place).counters()[Count::messages_in];
  return sum;
}

// One iteration is ten virtual seconds.
void cluster_at_rest(benchmark::State& state) {
  SimulatedCluster cluster({});
  std::vector<Member> known;
  const auto size = static_cast<Place>(state.range(0));
  begin_joined(cluster, known, size);
  const std::uint64_t before = cluster.network().datagrams();
  double virtual_seconds = 0;
  for (auto _ : state) {
    cluster.run_for(seconds(10));
    virtual_seconds += 10;
  }
  const auto datagrams = static_cast<double>(cluster.network().datagrams() - before);
  state.counters["speedup"] = benchmark::Counter(virtual_seconds, benchmark::Counter::kIsRate);
  state.counters["datagrams_per_s"] = benchmark::Counter(datagrams, benchmark::Counter::kIsRate);
  state.counters["datagrams_per_node_s"] = datagrams / virtual_seconds / static_cast<double>(size);
}
BENCHMARK(cluster_at_rest)->Arg(10)->Arg(100)->Arg(1000)->Unit(benchmark::kMillisecond);

// A hundred nodes. One of them changes a tag every 10 ms, so that packets are full of rumors. One iteration is a
// virtual second. Counts decoded messages: each part of a packet, but not the packet.
void cluster_with_news(benchmark::State& state) {
  SimulatedCluster cluster({});
  std::vector<Member> known;
  begin_joined(cluster, known, 100);
  std::uint64_t commands = 0;
  const std::uint64_t before = messages_of(cluster);
  const std::uint64_t datagrams_before = cluster.network().datagrams();
  for (auto _ : state) {
    for (int turn = 0; turn < 100; ++turn) {
      ++commands;
      cluster.command(commands % 100, SetTags{CommandId{commands}, {{"version", std::to_string(commands)}}});
      cluster.run_for(milliseconds(10));
    }
  }
  const auto messages = static_cast<double>(messages_of(cluster) - before);
  const auto datagrams = static_cast<double>(cluster.network().datagrams() - datagrams_before);
  state.counters["messages_per_s"] = benchmark::Counter(messages, benchmark::Counter::kIsRate);
  state.counters["messages_per_datagram"] = messages / datagrams;
}
BENCHMARK(cluster_with_news)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace hearsay::sim
