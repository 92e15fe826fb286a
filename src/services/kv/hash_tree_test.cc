// Compares the tree with a model that adds up everything again.
#include "services/kv/hash_tree.h"

#include <gtest/gtest.h>

#include <map>

#include "base/rng.h"

namespace hearsay::services::kv {
namespace {

class PlainSums {
 public:
  explicit PlainSums(std::uint64_t seed) : rng_(seed) {}

  void insert() {
    // Some positions are close together, and some at the ends.
    std::uint64_t position = rng_.next();
    if (rng_.chance(0.2)) position >>= 40;
    if (rng_.chance(0.1)) position = UINT64_MAX - (position >> 50);
    const std::uint64_t id = rng_.next();
    if (items_.emplace(std::pair(position, id), true).second) tree.insert({position, id, nullptr});
  }
  void erase() {
    auto gone = items_.lower_bound({rng_.next(), 0});
    if (gone == items_.end()) gone = items_.begin();
    if (gone == items_.end()) return;
    tree.erase(gone->first.first, gone->first.second);
    items_.erase(gone);
  }
  void compare() {
    ASSERT_EQ(tree.all().count, items_.size());
    for (unsigned level = 0; level <= 15; ++level) {
      std::uint64_t somewhere = rng_.next();
      if (rng_.chance(0.3) && !items_.empty()) somewhere = items_.begin()->first.first;
      const std::uint64_t first = somewhere & ~HashTree::reach(level);
      const std::uint64_t last = first + HashTree::reach(level);
      HashTree::Sum sum;
      std::vector<std::uint64_t> ids;
      for (auto item = items_.lower_bound({first, 0}); item != items_.end() && item->first.first <= last; ++item) {
        sum.hash += HashTree::share_of(item->first.second);
        ++sum.count;
        ids.push_back(item->first.second);
      }
      ASSERT_EQ(tree.sum(first, level).hash, sum.hash) << level;
      ASSERT_EQ(tree.sum(first, level).count, sum.count) << level;
      std::vector<std::uint64_t> shown;
      tree.each(first, last, [&](const HashTree::Item& item) {
        shown.push_back(item.id);
        return true;
      });
      ASSERT_EQ(shown, ids) << level;
    }
  }

  HashTree tree;

 private:
  base::Rng rng_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, bool> items_;
};

TEST(HashTree, sums_are_those_of_the_entries_while_it_grows_and_shrinks) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    SCOPED_TRACE(seed);
    PlainSums model(seed);
    for (int i = 0; i < 6000; ++i) {
      i % 4 == 3 ? model.erase() : model.insert();
      if (i % 100 == 0) model.compare();
    }
    for (int i = 0; i < 3000; ++i) model.erase();
    model.compare();
    EXPECT_EQ(model.tree.all().hash, 0u);
  }
}

}  // namespace
}  // namespace hearsay::services::kv
