#include "sim/faults/islands.h"

#include <algorithm>

namespace hearsay::sim {

void Islands::meet(Place first, Place second) {
  while (above_.size() <= std::max(first, second)) above_.push_back(above_.size());
  const Place left = root(first);
  const Place right = root(second);
  above_[std::max(left, right)] = std::min(left, right);
  above_[first] = above_[second] = std::min(left, right);
}

bool Islands::are_one(std::size_t places) const {
  for (Place place = 1; place < places; ++place) {
    if (!share(0, place)) return false;
  }
  return true;
}

Place Islands::root(Place place) const {
  while (place < above_.size() && above_[place] != place) place = above_[place];
  return place;
}

}  // namespace hearsay::sim
