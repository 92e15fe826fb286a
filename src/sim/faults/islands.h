// Which nodes can ever meet again. Nodes that are connected by contacts, directly or through others, are on one
// island. If no running node remembers a contact, nobody can heal the partition.
#pragma once

#include <cstddef>
#include <vector>

#include "sim/driver/network.h"

namespace hearsay::sim {

class Islands {
 public:
  // One node can contact the other. One direction is enough, because the contacted node learns of the other.
  void meet(Place first, Place second);
  bool share(Place first, Place second) const { return root(first) == root(second); }
  bool are_one(std::size_t places) const;

 private:
  Place root(Place place) const;
  std::vector<Place> above_;  // parent in the tree of its island; the root is its own
};

}  // namespace hearsay::sim
