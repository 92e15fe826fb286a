// How the services that keep the cluster's data report on a new member's first copy of it (services/readiness).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "hearsay/address.h"

namespace hearsay::services {

enum class Copy : std::uint8_t {
  running,
  failed,      // the peer has not answered, or was not trusted yet
  lacks_seed,  // the peer is new, and has yet to reach the cluster that its seeds lead to
  refused,     // some of its data could not be accepted, which may change within moments
  partial,     // all that the peer has, but it may lack something itself
  complete,
};

// The result of a service's latest transfer.
class LastCopy {
 public:
  void set(const Address& from, Copy result) { from_ = from, result_ = result; }
  // None: a transfer from this peer is still to be made. A failure is reported once, so that the next call tries
  // again.
  std::optional<Copy> take(const Address& peer) {
    if (!same_place(from_, peer)) return std::nullopt;
    return result_ == Copy::partial || result_ == Copy::complete ? result_ : std::exchange(result_, std::nullopt);
  }

 private:
  Address from_;
  std::optional<Copy> result_;
};

// Members whose values a first copy could not accept yet. Where members come all the time, every transfer has some
// that are too new to be known. So only those of the first transfer are waited for.
class SkippedOwners {
 public:
  void add(std::uint64_t owner) {
    if (!awaited_ || awaited_->contains(owner)) present_.insert(owner);
  }
  Copy end_transfer() {
    awaited_ = std::exchange(present_, {});
    if (!awaited_->empty()) return Copy::refused;
    awaited_.reset();
    return Copy::complete;
  }

 private:
  std::optional<std::set<std::uint64_t>> awaited_;  // none: this is the first transfer
  std::set<std::uint64_t> present_;
};

}  // namespace hearsay::services
