#include "services/kv/proof.h"

#include <algorithm>

namespace hearsay::services::kv {

namespace {

using wire::KvProof;

// The first byte of what is hashed, so that no inner node passes for an entry.
enum class Hashed : std::uint8_t { value, deletion, inner_node };

// `content`: none for a deletion.
IdentityKey leaf_of(const IdentityCrypto& crypto, const wire::KvRecord& record,
                    const std::optional<KvProof::Expiry>& content) {
  Bytes bytes;
  base::ByteWriter out(bytes);
  out.u8(static_cast<std::uint8_t>(content ? Hashed::value : Hashed::deletion));
  out.u8(record.together ? 1 : 0);
  if (content) {
    out.u64(content->ends_ms);
    out.raw(content->value_hash);
  }
  out.raw(record.key);
  return crypto.hash(bytes);
}

std::optional<KvProof::Expiry> content_of(const IdentityCrypto& crypto, const wire::KvRecord& record) {
  if (record.deleted) return std::nullopt;
  return KvProof::Expiry{record.ends_ms, crypto.hash(as_bytes(record.value))};
}

IdentityKey inner_node_of(const IdentityCrypto& crypto, const IdentityKey& left, const IdentityKey& right) {
  Bytes bytes;
  base::ByteWriter out(bytes);
  out.u8(static_cast<std::uint8_t>(Hashed::inner_node));
  out.raw(left);
  out.raw(right);
  return crypto.hash(bytes);
}

// The last node of a level has no neighbour if their number is odd. Then it moves up unchanged.
bool has_neighbour(std::size_t index, std::size_t count) { return (index ^ 1) < count; }

std::vector<IdentityKey> level_above(const IdentityCrypto& crypto, const std::vector<IdentityKey>& level) {
  std::vector<IdentityKey> above;
  for (std::size_t left = 0; left < level.size(); left += 2)
    above.push_back(has_neighbour(left, level.size()) ? inner_node_of(crypto, level[left], level[left + 1])
                                                      : level[left]);
  return above;
}

Bytes text_with_root(const wire::KvRecord& record, const KvProof& proof, const IdentityKey& root) {
  Bytes text;
  base::ByteWriter out(text);
  out.u8(proof.is_countersigned ? 1 : 0);
  wire::write_name(out, record.writer);
  out.u32(record.life);
  out.u64(record.time);
  out.u64(proof.before);
  out.u16(proof.count);
  out.raw(root);
  return text;
}

}  // namespace

WriteToSign::WriteToSign(const IdentityCrypto& crypto, Records write, std::uint64_t before, bool is_countersigned) {
  std::vector<IdentityKey> level;
  for (const wire::KvRecord& record : write) {
    const auto content = content_of(crypto, record);
    KvProof& proof = unsigned_.emplace_back();
    proof.is_countersigned = is_countersigned;
    proof.before = before;
    proof.index = static_cast<std::uint16_t>(level.size());
    if (content && content->ends_ms != 0) proof.expiry = content;
    level.push_back(leaf_of(crypto, record, content));
  }
  // A leaf that fits no entry stands for the missing ones, so that nobody takes these for the whole write.
  if (std::ranges::any_of(write, &wire::KvRecord::is_partial)) level.emplace_back();
  for (KvProof& proof : unsigned_) proof.count = static_cast<std::uint16_t>(level.size());
  for (unsigned height = 0; level.size() > 1; ++height, level = level_above(crypto, level)) {
    for (KvProof& proof : unsigned_) {
      const std::size_t index = std::size_t{proof.index} >> height;
      if (has_neighbour(index, level.size())) proof.path.push_back(level[index ^ 1]);
    }
  }
  text_ = text_with_root(write.front(), unsigned_.front(), level.front());
}

std::vector<std::string> WriteToSign::proofs(ByteView signature) const {
  std::vector<std::string> proofs;
  for (KvProof proof : unsigned_) {
    proof.signer = base::load_big<wire::KeyId>(signature.data());
    std::ranges::copy(signature.last(sizeof(Signature)), proof.signature.begin());
    proofs.push_back(encode(proof));
  }
  return proofs;
}

std::optional<Bytes> signed_text_of(const IdentityCrypto& crypto, const wire::KvRecord& record,
                                    const KvProof& proof) {
  const auto content = record.deleted ? proof.expiry : content_of(crypto, record);
  // Otherwise the proof would no longer fit when the value expires.
  const KvProof::Expiry told = proof.expiry.value_or(KvProof::Expiry{});
  if (content && (told.ends_ms != content->ends_ms || (proof.expiry && told.value_hash != content->value_hash)))
    return std::nullopt;
  IdentityKey node = leaf_of(crypto, record, content);
  auto neighbour = proof.path.begin();
  for (std::size_t index = proof.index, count = proof.count; count > 1; index /= 2, count = (count + 1) / 2) {
    if (!has_neighbour(index, count)) continue;
    if (neighbour == proof.path.end()) return std::nullopt;
    node = index % 2 == 0 ? inner_node_of(crypto, node, *neighbour) : inner_node_of(crypto, *neighbour, node);
    ++neighbour;
  }
  if (neighbour != proof.path.end()) return std::nullopt;
  return text_with_root(record, proof, node);
}

std::optional<std::uint64_t> before_if_whole(Records write) {
  if (write.front().proof.empty()) return std::nullopt;
  const auto first = wire::decode_kv_proof(write.front().proof);
  if (!first || first->count != write.size() || first->before >= write.front().time) return std::nullopt;
  const bool has_one_signature = std::ranges::all_of(write.subspan(1), [&](const wire::KvRecord& record) {
    const auto proof = wire::decode_kv_proof(record.proof);
    return proof && proof->signature == first->signature;
  });
  return has_one_signature ? std::optional(first->before) : std::nullopt;
}

}  // namespace hearsay::services::kv
