#include "services/kv/sketch.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/rng.h"

namespace hearsay::services::kv {
namespace {

// Two sketches that share 1,000 ids. Each has half of the others.
struct Pair {
  Pair(std::size_t differences, std::uint64_t seed) : rng(seed) {
    for (int i = 0; i < 1000; ++i) {
      const std::uint64_t id = rng.next();
      ours.add(id);
      theirs.add(id);
    }
    for (std::size_t i = 0; i < differences; ++i) {
      only[i % 2].push_back(rng.next());
      (i % 2 == 0 ? ours : theirs).add(only[i % 2].back());
    }
  }
  // How many symbols are needed to find all differences.
  std::size_t needed() const {
    std::vector<KvSymbol> symbols;
    do {
      symbols.push_back(theirs.symbols()[symbols.size()]);
    } while (!ours.difference(symbols));
    return symbols.size();
  }
  base::Rng rng;
  Sketch ours, theirs;
  std::vector<std::uint64_t> only[2];
};

TEST(Sketch, as_many_symbols_as_the_paper_says_name_all_differences) {
  // The means from Yang, Gilad and Alizadeh 2024: symbols per difference.
  for (const auto& [differences, each] : {std::pair{10u, 1.722}, std::pair{100u, 1.4545}}) {
    double sum = 0;
    constexpr int kRuns = 60;
    for (int run = 0; run < kRuns; ++run)
      sum += static_cast<double>(Pair(differences, static_cast<std::uint64_t>(run)).needed());
    EXPECT_NEAR(sum / kRuns / differences, each, 0.12 * each);
  }
}

TEST(Sketch, names_who_has_what_and_estimates_what_it_cannot_name) {
  Pair pair(300, 7);
  auto symbols = pair.theirs.symbols();
  symbols.resize(64);
  EXPECT_FALSE(pair.ours.difference(symbols));
  EXPECT_NEAR(pair.ours.estimate(symbols), 300, 150);
  auto found = pair.ours.difference(pair.theirs.symbols());
  ASSERT_TRUE(found);
  std::ranges::sort(found->ours);
  std::ranges::sort(found->theirs);
  std::ranges::sort(pair.only[0]);
  std::ranges::sort(pair.only[1]);
  EXPECT_EQ(found->ours, pair.only[0]);
  EXPECT_EQ(found->theirs, pair.only[1]);
  for (const std::uint64_t id : pair.only[0]) pair.ours.remove(id);
  for (const std::uint64_t id : pair.only[1]) pair.theirs.remove(id);
  EXPECT_EQ(pair.ours.symbols(), pair.theirs.symbols());
}

TEST(Sketch, symbols_that_nobody_made_end) {
  base::Rng rng(3);
  const Sketch empty;
  for (int run = 0; run < 50; ++run) {
    std::vector<KvSymbol> symbols(200);
    for (KvSymbol& symbol : symbols) symbol = {rng.next(), static_cast<std::uint32_t>(rng.next()), 1};
    EXPECT_FALSE(empty.difference(symbols));
  }
}

}  // namespace
}  // namespace hearsay::services::kv
