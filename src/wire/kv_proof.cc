#include "wire/kv_proof.h"

#include <algorithm>

namespace hearsay::wire {
namespace {

constexpr std::uint8_t kProofIsCountersigned = 1;
constexpr std::uint8_t kProofExpires = 2;
constexpr std::size_t kProofPathMax = 16;  // enough for every count

}  // namespace

std::string encode(const KvProof& proof) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8((proof.is_countersigned ? kProofIsCountersigned : 0) | (proof.expiry ? kProofExpires : 0));
  out.u64(proof.signer);
  out.raw(proof.signature);
  out.u64(proof.before);
  out.u16(proof.index);
  out.u16(proof.count);
  if (proof.expiry) {
    out.u64(proof.expiry->ends_ms);
    out.raw(proof.expiry->value_hash);
  }
  for (const IdentityKey& hash : proof.path) out.raw(hash);
  return std::string(as_text(bytes));
}

Decoded<KvProof> decode_kv_proof(std::string_view bytes) {
  CheckedReader in(as_bytes(bytes));
  KvProof proof;
  const std::uint8_t flags = in.u8();
  proof.is_countersigned = (flags & kProofIsCountersigned) != 0;
  proof.signer = in.u64();
  std::ranges::copy(in.raw(sizeof(Signature)), proof.signature.begin());
  proof.before = in.u64();
  proof.index = in.u16();
  proof.count = in.u16();
  if ((flags & kProofExpires) != 0) proof.expiry = KvProof::Expiry{in.u64(), read_identity_key(in)};
  in.require(proof.index < proof.count && (!proof.expiry || proof.expiry->ends_ms != 0) &&
                 in.left() <= kProofPathMax * sizeof(IdentityKey),
             DecodeError::malformed);
  while (in.good() && in.left() > 0) proof.path.push_back(read_identity_key(in));
  return in.result(std::move(proof));
}

KeyId signer_of_kv_proof(std::string_view bytes) {
  CheckedReader in(as_bytes(bytes));
  in.u8();
  return in.u64();
}

bool is_kv_proof_of_writer(std::string_view bytes) {
  return !bytes.empty() && (as_bytes(bytes).front() & kProofIsCountersigned) == 0;
}

}  // namespace hearsay::wire
