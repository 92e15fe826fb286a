#include "services/kv/hash_tree.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/hash.h"

namespace hearsay::services::kv {

namespace {

// If leaves hold more than this on average, a level is added.
constexpr std::size_t kLeafMax = 16;
constexpr unsigned kDepthMax = 5;

auto order(const HashTree::Item& item) { return std::tuple(item.position, item.id); }

}  // namespace

std::uint64_t HashTree::share_of(std::uint64_t id) {
  base::Hasher hash;
  hash.add(id);
  return hash.value();
}

void HashTree::add(const Item& item, std::uint64_t hash, std::uint32_t count) {
  for (unsigned level = 0; level < levels_.size(); ++level) {
    Sum& sum = levels_[level][level == 0 ? 0 : static_cast<std::size_t>(item.position >> (64 - kBits * level))];
    sum.hash += hash;
    sum.count += count;
  }
}

void HashTree::place(const Item& item) {
  Leaf& leaf = leaves_[leaf_of(item.position)];
  leaf.insert(std::ranges::upper_bound(leaf, order(item), {}, order), item);
}

void HashTree::insert(const Item& item) {
  if (all().count >= (kLeafMax << kBits * depth()) && depth() < kDepthMax) grow();
  place(item);
  add(item, share_of(item.id), 1);
}

void HashTree::grow() {
  const std::vector<Leaf> before = std::exchange(leaves_, {});
  levels_.emplace_back(std::size_t{1} << kBits * levels_.size());
  leaves_.resize(levels_.back().size());
  for (const Leaf& leaf : before) {
    for (const Item& item : leaf) {
      place(item);
      Sum& sum = levels_.back()[leaf_of(item.position)];
      sum.hash += share_of(item.id);
      ++sum.count;
    }
  }
}

void HashTree::erase(std::uint64_t position, std::uint64_t id) {
  Leaf& leaf = leaves_[leaf_of(position)];
  const Item gone{position, id, nullptr};
  leaf.erase(std::ranges::lower_bound(leaf, order(gone), {}, order));
  add(gone, 0 - share_of(id), UINT32_MAX);
}

HashTree::Sum HashTree::sum(std::uint64_t first, unsigned level) const {
  if (level <= depth())
    return levels_[level][level == 0 ? 0 : static_cast<std::size_t>(first >> (64 - kBits * level))];
  Sum sum;
  each(first, first + reach(level), [&](const Item& item) {
    sum.hash += share_of(item.id);
    ++sum.count;
    return true;
  });
  return sum;
}

const HashTree::Item* HashTree::find(std::uint64_t id) const {
  const Item* found = nullptr;
  each(id & ~kTail, id | kTail, [&](const Item& item) {
    if (item.id == id) found = &item;
    return found == nullptr;
  });
  return found;
}

}  // namespace hearsay::services::kv
