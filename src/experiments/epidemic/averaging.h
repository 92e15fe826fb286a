// How fast averages converge by gossip: push-sum (base/push_sum.h) in synchronous rounds, and nothing else.
//
// The error is the distance of the nodes' sums from the average times their weights, as a root mean square,
// relative to its initial value. Its expected value is known exactly (Kempe, Dobra and Gehrke 2003 for fanout 1
// without loss: it shrinks by the square root of 2 in each round).
#pragma once

#include <array>
#include <cstdint>
#include <vector>

namespace hearsay::epidemic {

inline constexpr std::uint32_t kAveragedNodesMax = 1'000'000;

struct Averaging {
  std::uint32_t nodes = 1000;  // 2 .. kAveragedNodesMax
  std::uint32_t fanout = 1;    // peers that get a share in each round; 1 .. min(kFanoutMax, nodes - 1)
  double loss = 0;             // of shares; 0 .. kLossMax
  bool peak = false;           // one node has everything; otherwise the values are uniform, from 0 to 1
  std::uint64_t seed = 1;
};

// How close to the true average all nodes must come, relative to it.
inline constexpr std::array kNearness{0.1, 0.01, 0.001};

struct AveragingTrial {
  std::vector<double> squares;                    // of the error: at the start, and after each round
  std::array<double, kNearness.size()> rounds{};  // until all nodes are this close; 0: never in these rounds
};

// As many rounds as all nodes need without loss.
std::uint32_t rounds_of(const Averaging& averaging);
AveragingTrial run_averaging(const Averaging& averaging, std::uint64_t number);
// The expected value of `squares`.
std::vector<double> expected_squares(const Averaging& averaging);

}  // namespace hearsay::epidemic
