// Makes and reads the proofs of entries (docs/decisions/0076). Who may sign is decided in authors.h.
//
// The entries of a write are the leaves of a hash tree (Merkle 1987), and one signature covers its root. Each entry
// keeps that signature and its own path. So it stays provable when the other entries have been replaced.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "hearsay/identity_driver.h"
#include "membership/trust/keys.h"
#include "wire/kv.h"
#include "wire/kv_proof.h"

namespace hearsay::services::kv {

using Records = std::span<const wire::KvRecord>;

// Entries with the same version, ready to be signed.
class WriteToSign {
 public:
  // `before`: the time of the writer's previous write. REQUIRES: `write` is not empty.
  WriteToSign(const IdentityCrypto& crypto, Records write, std::uint64_t before, bool is_countersigned = false);

  const Bytes& text() const { return text_; }
  // One for each entry. `signature`: of text(), as from trust::Keys::prove.
  std::vector<std::string> proofs(ByteView signature) const;
  std::vector<std::string> sign(const trust::Keys& keys) const {
    return proofs(keys.prove(trust::Purpose::kv_write, text_));
  }

 private:
  std::vector<wire::KvProof> unsigned_;
  Bytes text_;
};

// What the signer must have signed, if this proof is for this entry. None: it cannot be.
std::optional<Bytes> signed_text_of(const IdentityCrypto& crypto, const wire::KvRecord& record,
                                    const wire::KvProof& proof);

// If the proofs show that these are all entries of their write: the time of the writer's previous write. REQUIRES:
// the proofs were verified, and the keys differ.
std::optional<std::uint64_t> before_if_whole(Records write);

}  // namespace hearsay::services::kv
