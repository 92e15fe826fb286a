#include "services/kv/sketch.h"

#include <algorithm>
#include <cmath>

#include "base/hash.h"

namespace hearsay::services::kv {

namespace {

std::uint32_t check_of(std::uint64_t id) {
  base::Hasher hash;
  hash.add(id);
  return static_cast<std::uint32_t>(hash.value());
}

// Calls `show` for the numbers below `end` of the symbols that contain this id.
template <class Show>
void each_symbol(std::uint64_t id, std::size_t end, Show show) {
  base::Hasher draws;
  draws.add(~id);
  std::uint64_t state = draws.value() | 1;
  for (std::uint64_t at = 0; at < end;) {
    show(static_cast<std::size_t>(at));
    state *= 0xda942042e4dd58b5u;  // a multiplicative generator (Steele and Vigna 2021), whose upper half is good
    const double share = (static_cast<double>(state >> 32) + 1) / 4294967296.0;
    const double gap = std::ceil((static_cast<double>(at) + 1.5) * (1 / std::sqrt(share) - 1));
    at += std::max<std::uint64_t>(1, static_cast<std::uint64_t>(gap));
  }
}

void apply(KvSymbol& symbol, std::uint64_t id, std::uint32_t check, std::uint32_t count) {
  symbol.sum ^= id;
  symbol.check ^= check;
  symbol.count += count;
}

}  // namespace

void Sketch::change(std::uint64_t id, std::uint32_t count) {
  symbols_.resize(kSymbols);
  const std::uint32_t check = check_of(id);
  each_symbol(id, kSymbols, [&](std::size_t at) { apply(symbols_[at], id, check, count); });
}

std::optional<Sketch::Difference> Sketch::difference(std::vector<KvSymbol> theirs) const {
  for (std::size_t i = 0; i < theirs.size() && i < symbols_.size(); ++i)
    apply(theirs[i], symbols_[i].sum, symbols_[i].check, 0 - symbols_[i].count);
  Difference found;
  std::vector<std::size_t> to_see(theirs.size());
  for (std::size_t i = 0; i < to_see.size(); ++i) to_see[i] = i;
  while (!to_see.empty()) {
    const KvSymbol symbol = theirs[to_see.back()];
    to_see.pop_back();
    const bool is_theirs = symbol.count == 1;
    if ((!is_theirs && symbol.count != UINT32_MAX) || symbol.check != check_of(symbol.sum)) continue;
    if (found.theirs.size() + found.ours.size() >= theirs.size()) return std::nullopt;  // these symbols are forged
    (is_theirs ? found.theirs : found.ours).push_back(symbol.sum);
    each_symbol(symbol.sum, theirs.size(), [&](std::size_t at) {
      apply(theirs[at], symbol.sum, symbol.check, 0 - symbol.count);
      to_see.push_back(at);
    });
  }
  for (const KvSymbol& left : theirs) {
    if (left != KvSymbol{}) return std::nullopt;
  }
  return found;
}

double Sketch::estimate(const std::vector<KvSymbol>& theirs) const {
  // Each differing entry changes the count of a symbol by 1 with the symbol's probability p. So the variance of the
  // count is p (1 - p) per entry. Symbol 0 gives the mean.
  const auto surplus = [&](std::size_t i) {
    return static_cast<double>(
        static_cast<std::int32_t>(theirs[i].count - (i < symbols_.size() ? symbols_[i].count : 0)));
  };
  double sum = 0;
  for (std::size_t i = 1; i < theirs.size(); ++i) {
    const double chance = 1 / (1 + static_cast<double>(i) / 2);
    const double off = surplus(i) - surplus(0) * chance;
    sum += off * off / (chance * (1 - chance));
  }
  return theirs.size() < 2 ? 0 : sum / static_cast<double>(theirs.size() - 1);
}

}  // namespace hearsay::services::kv
