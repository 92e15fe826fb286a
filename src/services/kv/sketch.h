// A summary of a node's entries in a few kilobytes: coded symbols of a rateless IBLT (Yang, Gilad, Alizadeh,
// SIGCOMM 2024). A node with almost the same entries can find the differences in it.
//
// Each entry is part of symbol 0, and of symbol j with the probability 1 / (1 + j/2). If the symbols of two nodes
// are subtracted, common entries cancel out. About 1.4 symbols per differing entry are enough to find all their
// ids, however many entries both nodes share.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "wire/kv.h"

namespace hearsay::services::kv {

using wire::KvSymbol;

class Sketch {
 public:
  // Enough for about 2,900 differences. The tree finds more differences faster.
  static constexpr std::size_t kSymbols = wire::kKvSymbolsMax;

  void add(std::uint64_t id) { change(id, 1); }
  void remove(std::uint64_t id) { change(id, UINT32_MAX); }
  // Empty if there has never been an entry.
  const std::vector<KvSymbol>& symbols() const { return symbols_; }

  struct Difference {
    std::vector<std::uint64_t> theirs, ours;  // ids that only the other node has, and ids that only we have
  };
  // The differences, found with as many symbols of the other node as we have; none: they are not enough. REQUIRES:
  // at most kSymbols.
  std::optional<Difference> difference(std::vector<KvSymbol> theirs) const;
  // Estimates how many entries differ. A few dozen symbols are enough for that, even if they cannot find the ids.
  double estimate(const std::vector<KvSymbol>& theirs) const;

 private:
  void change(std::uint64_t id, std::uint32_t count);
  std::vector<KvSymbol> symbols_;
};

}  // namespace hearsay::services::kv
