#include "experiments/epidemic/averaging.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "base/math.h"
#include "base/push_sum.h"
#include "experiments/epidemic/draw.h"
#include "experiments/epidemic/settings.h"

namespace hearsay::epidemic {

namespace {

// The average share of the total weight that is left after a round.
double kept_of(const Averaging& a) { return (1 + a.fanout * (1 - a.loss)) / (1 + a.fanout); }

}  // namespace

std::uint32_t rounds_of(const Averaging& a) {
  const double size = base::natural_log(a.nodes) * (a.peak ? 2 : 1);
  return 8 + static_cast<std::uint32_t>((size + base::natural_log(1e6)) / base::natural_log(1 + a.fanout));
}

AveragingTrial run_averaging(const Averaging& a, std::uint64_t number) {
  base::Rng rng = base::Rng(a.seed).fork("averaging " + std::to_string(number));
  std::vector<base::PushSum> nodes(a.nodes);
  double truth = 0;
  for (base::PushSum& node : nodes) {
    node = {1, 1, a.peak ? (&node == nodes.data() ? 1.0 : 0.0) : rng.unit()};
    truth += node.sum / a.nodes;
  }
  Draw draw(rng);
  const auto lost = loss_threshold(a.loss);
  AveragingTrial trial;
  double weight = 1;  // expected of a node
  const auto look = [&](std::uint32_t round) {
    double squares = 0;
    double worst = 0;
    for (const base::PushSum& node : nodes) {
      const double off = node.sum - truth * node.weight;
      squares += off * off;
      worst = std::max(worst, std::abs(off) / (node.weight * truth));
    }
    trial.squares.push_back(squares / (weight * weight));
    for (std::size_t i = 0; i < kNearness.size(); ++i) {
      if (trial.rounds[i] == 0 && worst <= kNearness[i]) trial.rounds[i] = round;
    }
  };
  look(0);
  std::vector<base::PushSum> heard(a.nodes);
  std::array<std::uint32_t, kFanoutMax> targets{};
  for (std::uint32_t round = 1; round <= rounds_of(a); ++round) {
    std::ranges::fill(heard, base::PushSum{});
    for (std::uint32_t i = 0; i < a.nodes; ++i) {
      const base::PushSum share = nodes[i].cut(a.fanout + 1);
      draw.others_than(i, a.nodes, a.fanout, targets.data());
      for (std::uint32_t k = 0; k < a.fanout; ++k) {
        if (draw.arrives(lost)) heard[targets[k]].add(share);
      }
    }
    for (std::uint32_t i = 0; i < a.nodes; ++i) nodes[i].add(heard[i]);
    weight *= kept_of(a);
    look(round);
  }
  for (std::size_t i = trial.squares.size(); i-- > 0;) trial.squares[i] /= trial.squares[0];
  return trial;
}

// Let d be the error of a node, A the mean of the sum of all d squared, and B that of the square of their sum,
// which is 0 without loss. Each node keeps a share of d, and hears from any other with the same probability r.
std::vector<double> expected_squares(const Averaging& a) {
  const double n = a.nodes;
  const double heard = a.fanout * (1 - a.loss);
  const double r = heard / (n - 1);
  const double share = 1.0 / (1 + a.fanout);
  double each = 1;  // A
  double all = 0;   // B
  double weight = 1;
  std::vector<double> squares{1};
  for (std::uint32_t round = 1; round <= rounds_of(a); ++round) {
    const double apart = all - each;  // products of different nodes
    const double next = share * share * (each * (1 + heard) + apart * r * (2 + r * (n - 2)));
    all = share * share * ((1 + heard) * (1 + heard) * all + heard * a.loss * each);
    each = next;
    weight *= kept_of(a);
    squares.push_back(each / (weight * weight));
  }
  return squares;
}

}  // namespace hearsay::epidemic
