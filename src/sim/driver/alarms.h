// The time at which each node wants to be woken, and the earliest of them.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "hearsay/time.h"

namespace hearsay::sim {

// The time changes with nearly every input, so it is kept in a tournament tree: each inner entry has the earlier
// time of the two below it, and a change takes log2 N steps. Of equal times, the one of the lowest node is first.
class Alarms {
 public:
  // Adds a node that waits for nothing.
  void add() {
    if (++nodes_ <= leaves()) return;
    std::vector<Time> old = std::exchange(times_, std::vector<Time>(4 * leaves(), kNever));
    const std::size_t count = old.size() / 2;
    for (std::size_t node = 0; node < count; ++node) set(node, old[count + node]);
  }
  // kNever: it waits for nothing. REQUIRES: the node was added.
  void set(std::size_t node, Time at) {
    std::size_t place = leaves() + node;
    times_[place] = at;
    while (place > 1) {
      at = first_of(at, times_[place ^ 1]);
      place /= 2;
      times_[place] = at;
    }
  }
  // kNever if no node waits.
  Time earliest() const { return times_[1]; }
  // The node with the earliest time. REQUIRES: a node waits.
  std::size_t first() const {
    std::size_t place = 1;
    while (place < leaves()) place = 2 * place + (times_[2 * place] == times_[1] ? 0 : 1);
    return place - leaves();
  }

 private:
  std::size_t leaves() const { return times_.size() / 2; }

  std::size_t nodes_ = 0;
  // 1 is the root, 2n and 2n + 1 are below n, and the nodes are the last half.
  std::vector<Time> times_ = std::vector<Time>(2, kNever);
};

}  // namespace hearsay::sim
