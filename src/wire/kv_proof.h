// The proof that an entry of the shared configuration keeps in a cluster with identities (services/kv/proof.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/identity.h"

namespace hearsay::wire {

// Flags u8 (1: countersigned, 2: it expires), the signer's ID u64, signature (64 bytes), before u64, index u16,
// count u16; if it expires, ms since 1970 u64 and the hash of the value; then the hashes of the path.
struct KvProof {
  // With this, the proof of a value is also that of its expiry, when the value is gone.
  struct Expiry {
    std::uint64_t ends_ms = 0;
    IdentityKey value_hash{};
  };
  bool is_countersigned = false;  // the signer is not the writer, but a member that may write every key
  KeyId signer = 0;
  Signature signature{};
  std::uint64_t before = 0;  // the time of the writer's previous write
  std::uint16_t index = 0;   // of this entry
  std::uint16_t count = 0;   // of the entries that were signed together
  std::optional<Expiry> expiry{};
  std::vector<IdentityKey> path{};  // from the entry to the root
};

std::string encode(const KvProof& proof);
Decoded<KvProof> decode_kv_proof(std::string_view bytes);

// These two read only the beginning, and take "" for no proof.
KeyId signer_of_kv_proof(std::string_view bytes);
bool is_kv_proof_of_writer(std::string_view bytes);

}  // namespace hearsay::wire
