// Averages by gossip: push-sum (Kempe, Dobra, Gehrke 2003).
//
// Every node starts with the weight 1 and its value. In each round it divides both into equal shares, keeps one
// and sends the others to random peers. The totals do not change, so value / weight approaches the average of all
// values at every node. A lost share takes weight and value with it, so the average stays close; how close depends
// on whose values were lost.
#pragma once

#include <cmath>

namespace hearsay::base {

struct PushSum {
  double weight = 0;
  double count = 0;  // the part of the weight whose owners have a value
  double sum = 0;    // of the values

  // Keeps one of this many equal shares, and returns another one.
  PushSum cut(unsigned shares) {
    weight /= shares;
    count /= shares;
    sum /= shares;
    return *this;
  }
  void add(const PushSum& share) {
    weight += share.weight;
    count += share.count;
    sum += share.sum;
  }
  // Could honest nodes have produced this, with values from 0 to `value_max`?
  bool can_be(double value_max) const {
    // In a cluster of a million, no node or message ever holds more than a third of this.
    constexpr double kWeightMax = 16;
    constexpr double kRounding = 1 + 1e-9;
    constexpr double kTiny = 1e-200;  // the smallest numbers are rounded by more
    return std::isfinite(sum) && weight >= 0 && weight <= kWeightMax && count >= 0 && count <= weight && sum >= 0 &&
           sum <= count * value_max * kRounding + kTiny;
  }
};

}  // namespace hearsay::base
