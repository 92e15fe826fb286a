// Hashes of ranges of entries, updated with every change: a Merkle tree whose inner hashes are sums, so that a
// change costs one addition per level.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace hearsay::services::kv {

class HashTree {
 public:
  // An entry, sorted by the hash of its key. `id` is a hash of everything that identifies the entry, its version
  // included. It begins with the first bits of the position, so that the entry can be found by its id.
  struct Item {
    std::uint64_t position = 0;
    std::uint64_t id = 0;
    const std::string* key = nullptr;  // must live as long as the item is in the tree
  };
  struct Sum {
    std::uint64_t hash = 0;
    std::uint32_t count = 0;
  };
  static constexpr unsigned kBits = 4;                      // bits of a position per level
  static constexpr std::uint64_t kTail = UINT64_MAX >> 24;  // the bits of an id that are not part of the position
  // The width of a range of this level, minus one; level 0 has one range with everything.
  static constexpr std::uint64_t reach(unsigned level) {
    return level == 0 ? UINT64_MAX : level > 15 ? 0 : UINT64_MAX >> kBits * level;
  }

  // What an entry adds to the hashes of its ranges. Ids in one range begin with the same bits, so they are hashed
  // before they are added up.
  static std::uint64_t share_of(std::uint64_t id);

  HashTree() : levels_{{Sum{}}}, leaves_(1) {}
  void insert(const Item& item);
  // REQUIRES: it is in the tree.
  void erase(std::uint64_t position, std::uint64_t id);
  // The sum of the range of this level that begins at `first`. REQUIRES: level <= 15, and a range begins there.
  Sum sum(std::uint64_t first, unsigned level) const;
  Sum all() const { return levels_[0][0]; }
  // Null if there is no such id.
  const Item* find(std::uint64_t id) const;
  // Calls `show` for the items from `first` to `last` in order, until it returns false.
  template <class Show>
  void each(std::uint64_t first, std::uint64_t last, Show show) const {
    for (std::size_t leaf = leaf_of(first); leaf <= leaf_of(last); ++leaf) {
      for (const Item& item : leaves_[leaf]) {
        if (item.position >= first && item.position <= last && !show(item)) return;
      }
    }
  }

 private:
  using Leaf = std::vector<Item>;  // sorted by position and id
  unsigned depth() const { return static_cast<unsigned>(levels_.size()) - 1; }
  std::size_t leaf_of(std::uint64_t position) const {
    return depth() == 0 ? 0 : static_cast<std::size_t>(position >> (64 - kBits * depth()));
  }
  void add(const Item& item, std::uint64_t hash, std::uint32_t count);
  void place(const Item& item);
  void grow();

  std::vector<std::vector<Sum>> levels_;  // the last level has the sums of the leaves
  std::vector<Leaf> leaves_;
};

}  // namespace hearsay::services::kv
