// Limits how much each source address may cause, so that one that floods us cannot crowd out the others.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>

#include "base/hash.h"
#include "hearsay/address.h"
#include "hearsay/time.h"

namespace hearsay::component {

class SourceBudget {
 public:
  // Sources share this many budgets, by a hash of their address.
  static constexpr std::size_t kBudgets = 64;

  // `burst`: at once; `rate`: in each second afterwards.
  constexpr SourceBudget(unsigned burst, unsigned rate) : burst_(burst), rate_(rate) {}

  // False: this source has used up its budget.
  bool spend(Time now, const Address& source) {
    base::Hasher hash;
    hash.add(as_text(source.ip_view()));
    Budget& budget = budgets_[hash.value() % kBudgets];
    const auto earned =
        static_cast<std::uint64_t>((now - budget.since) / (Duration(std::chrono::seconds(1)) / rate_));
    if (earned > 0) {
      budget.spent -= static_cast<unsigned>(std::min<std::uint64_t>(budget.spent, earned));
      budget.since = now;
    }
    if (budget.spent == burst_) return false;
    ++budget.spent;
    return true;
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(budgets_);
  }

 private:
  struct Budget {
    unsigned spent = 0;
    Time since{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(spent, since);
    }
  };
  unsigned burst_;
  unsigned rate_;
  std::array<Budget, kBudgets> budgets_{};
};

}  // namespace hearsay::component
