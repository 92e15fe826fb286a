// How the services that keep the cluster's data report on a new member's first copy of it (services/readiness).
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "hearsay/address.h"

namespace hearsay::services {

enum class Copy : std::uint8_t {
  running,
  failed,   // the peer has not answered, or was not trusted yet
  refused,  // some of its data could not be accepted, which may change within moments
  partial,  // all that the peer has, but it may lack something itself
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
    return result_ == Copy::failed || result_ == Copy::refused ? std::exchange(result_, std::nullopt) : result_;
  }

 private:
  Address from_;
  std::optional<Copy> result_;
};

}  // namespace hearsay::services
