// Compares ways to bring news to all nodes: directly, through a hub, along a tree, by gossip. The news is one
// update, or one period in which all must hear of all (heartbeats), with different kinds of faults.
//
// The model has rounds. A message takes one round, and so does a call with its answer. Lost messages are not sent
// again, and no node knows yet who has died. This is the critical moment: a pattern that must be rebuilt first has
// already missed the news. Dead nodes are dead before the news begins, and are never its source.
//
//   direct       the source sends to all others
//                heartbeats: all nodes to all others
//   hub          the source sends to node 0, which sends to all
//                heartbeats: all nodes to the hub, and the hub sends its list to all
//   tree         the parent of node i > 0 is node (i - 1) / degree; news goes along all links
//                heartbeats: up, then down
//   tree-repair  like tree, and each node announces the news to kLazyLinks others; a node that has heard of it and
//                lacks it for kPatience rounds asks for it (Plumtree: Leitao, Pereira, Rodrigues 2007).
//                updates only
//   push         each node that knows it tells `fanout` others in each round, until its copies are used up
//                (memberlist's rule)
//   pull         all nodes ask `fanout` others in each round
//   push-pull    all nodes call `fanout` others in each round, and news goes both ways
//
// pull, push-pull and gossiped heartbeats do not end by themselves. They count until all living nodes know it.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "experiments/epidemic/settings.h"
#include "hearsay/result.h"

namespace hearsay::epidemic {

enum class Pattern : std::uint8_t { direct, hub, tree, tree_repair, push, pull, push_pull };
enum class Job : std::uint8_t { update, heartbeats };
enum class Fault : std::uint8_t {
  none,
  loss,  // of each message, with Comparison::loss
  key,   // the hub, or the root of the tree, is dead; in other patterns, any one node
  one,   // a random node is dead
  one_in_100,
  one_in_20,
  one_in_10,
};

inline constexpr std::array kPatterns{Pattern::direct, Pattern::hub,  Pattern::tree,     Pattern::tree_repair,
                                      Pattern::push,   Pattern::pull, Pattern::push_pull};
inline constexpr std::array kFaults{Fault::none,       Fault::loss,      Fault::key,      Fault::one,
                                    Fault::one_in_100, Fault::one_in_20, Fault::one_in_10};

inline constexpr std::uint32_t kHeaderBytes = 28;  // IP and UDP, of each message
inline constexpr std::uint32_t kEntryBytes = 16;   // a heartbeat, a question, an announcement: a name and a version
inline constexpr std::uint32_t kLazyLinks = 3;     // chosen by each node; they work in both directions
inline constexpr std::uint32_t kPatience = 3;
inline constexpr std::uint32_t kComparedNodesMax = 1'000'000;
inline constexpr std::uint32_t kHeartbeatNodesMax = 5'000;  // each node has a list of all

struct Comparison {
  std::uint32_t nodes = 1000;  // 2 .. kComparedNodesMax; heartbeats up to kHeartbeatNodesMax
  std::uint32_t fanout = 1;    // of gossip
  std::uint32_t degree = 4;    // of the tree; 1 .. kFanoutMax
  std::uint32_t bytes = 100;   // of the update, without kHeaderBytes; 1 .. 65,000
  std::uint32_t copies = 16;   // that a node sends with `push`
  double loss = 0.05;          // of Fault::loss
  std::uint64_t seed = 1;
};

std::string_view name_of(Pattern pattern);
std::string_view name_of(Job job);
std::string_view name_of(Fault fault);
bool has_key(Pattern pattern);
bool does(Pattern pattern, Job job);

// All errors at once; empty when the comparison is sound.
std::vector<Error> validate(const Comparison& comparison);

struct PatternTrial {
  std::uint64_t messages = 0;  // sent
  std::uint64_t bytes = 0;
  std::uint64_t busiest_messages = 0;  // sent and received by the busiest node
  std::uint64_t busiest_bytes = 0;
  double rounds = 0;  // until the last node that hears it has heard it
  double share = 0;   // of the living nodes, those that know it; heartbeats: of the pairs of living nodes, those in
                      // which one knows of the other
};

// REQUIRES: validate(comparison) found nothing; does(pattern, job); heartbeats: at most kHeartbeatNodesMax nodes.
PatternTrial run_pattern(const Comparison& comparison, Job job, Pattern pattern, Fault fault, std::uint64_t number);

}  // namespace hearsay::epidemic
