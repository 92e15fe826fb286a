// In a cluster with identities, the last entry of a member's values is its signature of all others. Members that
// pass the values on can then merge deltas, but can neither change nor leave out an entry.
#pragma once

#include "membership/trust/keys.h"
#include "services/state/owner_state.h"

namespace hearsay::state {

// The hash of the living entries before this version. Tombstones are left out, because nodes forget them at
// different times.
inline IdentityKey signed_part(const trust::Keys& keys, const OwnerState& state, std::uint64_t version) {
  Bytes bytes;
  bytes.reserve(state.bytes());
  base::ByteWriter out(bytes);
  out.u32(state.epoch().generation);
  out.u32(state.epoch().life);
  out.u64(version);
  for (const auto& [number, entry] : state.entries()) {
    if (entry.deleted || entry.key == kProofKey) continue;
    out.u64(number);
    out.u8(entry.expires == kNever ? 0 : 1);
    wire::write_name(out, entry.key);
    wire::write_block(out, as_bytes(entry.value));
  }
  return keys.crypto.hash(bytes);
}

// Whether the owner has signed what this delta makes of the known values.
inline bool is_proven(trust::Keys& keys, Time now, OwnerState known, const wire::StateDelta& delta) {
  std::vector<std::string> changed;
  known.apply(now, delta, changed);
  return keys.author(trust::Purpose::state, signed_part(keys, known, known.version()), known.proof(),
                     delta.owner) != nullptr;
}

}  // namespace hearsay::state
