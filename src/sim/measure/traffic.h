// What all nodes sent, over time and by type of message, taken from the nodes' counters.
#pragma once

#include <optional>
#include <vector>

#include "sim/driver/simulated_cluster.h"
#include "sim/measure/report.h"

namespace hearsay::sim {

class TrafficMeter {
 public:
  // With more samples than this, every two become one.
  static constexpr std::size_t kSamplesMax = 7200;

  // All reported values count from here, except `messages` and `datagrams`, which count from the start.
  void begin(const SimulatedCluster& cluster);
  // The times between which the counters and messages of `end` count; by default from `begin` to `end`.
  void count_from(const SimulatedCluster& cluster);
  void count_until(const SimulatedCluster& cluster);
  // A sample ends now, `clock` after the beginning.
  void sample(const SimulatedCluster& cluster, Duration clock);
  // Call it just before a process ends: keeps its counters.
  void take(const SimulatedCluster& cluster, Place place);
  void end(const SimulatedCluster& cluster, ClusterReport& report);

 private:
  struct Counted {
    Counters counters;
    Sent sent;
  };
  static void add(Counted& sum, const Counters& counters, const Sent& sent);
  static void add(Counted& sum, const Node& node) { add(sum, node.counters(), node.sent()); }
  // Adds only what samples need: they are taken each second, and a cluster has many nodes.
  static void add_sampled(Counted& sum, const Node& node);
  static void subtract(Counted& sum, const Counted& less);
  // Of all nodes, since `begin`. `add_one` adds a node.
  Counted sum(const SimulatedCluster& cluster, void (*add_one)(Counted&, const Node&) = add) const;

  std::vector<Counted> before_;  // by place: values at the beginning; none for a later run
  Counted before_all_;           // their sum
  Counted gone_;                 // of processes that have ended, since `begin`
  std::uint64_t gone_messages_ = 0;
  Counted last_;  // the sum at the previous sample
  Counted from_;  // the sums when the counting began and ended
  std::optional<Counted> until_;
  std::vector<TrafficSample> samples_;
  std::size_t merged_ = 1;   // intervals in a sample
  std::size_t in_last_ = 0;  // intervals in the last sample
};

}  // namespace hearsay::sim
