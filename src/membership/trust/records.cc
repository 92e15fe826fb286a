#include "membership/trust/records.h"

#include <algorithm>
#include <tuple>

namespace hearsay::trust {
namespace {

std::uint32_t share_of(const Records::Entry& entry) { return base::load_big<std::uint32_t>(entry.hash.data()); }

// A cluster never stops requiring identities, and its first admitter may be long gone.
bool keeps(const Record& revocation, const Records::Entry& entry) {
  return entry.record.kind == Record::Kind::requirement || std::ranges::binary_search(revocation.kept, entry.hash);
}

}  // namespace

Bytes text_for(Purpose purpose, const IdentityKey& cluster, ByteView bytes) {
  Bytes text = to_bytes(as_bytes(kIdentityTextMark));
  base::ByteWriter out(text);
  out.u8(static_cast<std::uint8_t>(purpose));
  out.raw(cluster);
  out.raw(bytes);
  return text;
}

Records::Records(const IdentityCrypto& crypto, ByteView root)
    : crypto_(&crypto), root_(to_bytes(root)), cluster_(crypto.hash(root)) {
  wire::CheckedReader in(root);
  wire::read_identity_key(in);
  while (in.left() >= sizeof(IdentityKey)) owners_.push_back(wire::read_identity_key(in));
}

bool Records::may_sign(const Entry& entry) const {
  const Record& record = entry.record;
  if (std::ranges::count(owners_, record.issuer) > 0) return true;
  const auto issuer = holders_.find(wire::key_id(record.issuer));
  if (issuer == holders_.end() || record.admits) return false;
  const Record& its = issuer->second.best->record;
  const auto [first, last] = revocations_.equal_range(record.issuer);
  return its.admits && its.subject.signing == record.issuer &&
         bytes_ + entry.bytes.size() <=
             (record.kind == Record::Kind::certificate ? kCertificateBytesMax : kRecordBytesMax) &&
         std::all_of(first, last, [&](const auto& one) { return keeps(one.second->record, entry); });
}

Records::Added Records::add(ByteView bytes, bool is_verified) {
  if (root_.empty() || bytes.size() <= sizeof(Signature)) return Added::refused;
  const ByteView body = bytes.first(bytes.size() - sizeof(Signature));
  const IdentityKey hash = crypto_->hash(body);
  if (by_hash_.contains(hash)) return Added::known;
  auto record = wire::decode_record(bytes);
  if (!record) return Added::refused;
  Entry next{*std::move(record), to_bytes(bytes), hash};
  const IdentityKey& subject = next.record.subject.signing;
  const auto same_id = holders_.find(wire::key_id(subject));
  if (!may_sign(next) || std::ranges::count(owners_, subject) > 0 ||
      (same_id != holders_.end() && same_id->second.best->record.subject.signing != subject))
    return Added::refused;
  if (!is_verified && !crypto_->verify(next.record.issuer, text_for(Purpose::record, cluster_, body),
                                       bytes.last(sizeof(Signature))))
    return Added::refused;

  by_hash_[hash] = log_.size();
  bytes_ += bytes.size();
  const Entry& entry = log_.emplace_back(std::move(next));
  digests_.push_back(digest() + share_of(entry));
  if (entry.record.kind == Record::Kind::certificate) certify(entry);
  if (entry.record.kind == Record::Kind::revocation) revoke(entry);
  if (entry.record.kind == Record::Kind::requirement) requirement_ = &entry;
  sizes_[digest()] = log_.size();
  return Added::added;
}

void Records::certify(const Entry& entry) {
  const KeyId key = wire::key_id(entry.record.subject.signing);
  holders_[key].certificates.push_back(&entry);
  ++uses_[entry.record.invitation];
  choose_best(key);
}

void Records::revoke(const Entry& entry) {
  const IdentityKey& key = entry.record.subject.signing;
  revocations_.emplace(key, &entry);
  const auto holder = holders_.find(wire::key_id(key));
  if (holder == holders_.end()) return;
  choose_best(holder->first);
  if (!holder->second.best->record.admits) return;
  for (Entry& one : log_) {
    if (one.is_void || one.record.issuer != key || keeps(entry.record, one)) continue;
    one.is_void = true;
    digests_.back() -= share_of(one);
    if (one.record.kind == Record::Kind::certificate) choose_best(wire::key_id(one.record.subject.signing));
  }
}

void Records::choose_best(KeyId key) {
  Holder& holder = holders_.at(key);
  if (holder.best != nullptr) by_name_.erase({holder.best->record.name, key});
  holder.best = *std::ranges::max_element(holder.certificates, {}, [](const Entry* one) {
    return std::tuple(!one->is_void, one->record.admits, one->record.serial, one->hash);
  });
  holder.is_revoked = revocations_.contains(holder.best->record.subject.signing);
  if (holder.is_valid()) by_name_.emplace(holder.best->record.name, key);
}

const Record* Records::certificate(KeyId key) const {
  const auto found = holders_.find(key);
  return found != holders_.end() && found->second.is_valid() ? &found->second.best->record : nullptr;
}

std::vector<KeyId> Records::keys_of(std::string_view name) const {
  std::vector<KeyId> keys;
  for (auto at = by_name_.lower_bound({name, 0}); at != by_name_.end() && at->first == name; ++at)
    keys.push_back(at->second);
  return keys;
}

const Records::Entry* Records::revocation(const IdentityKey& key) const {
  const auto [first, last] = revocations_.equal_range(key);
  const auto found = std::find_if(first, last, [](const auto& one) { return !one.second->is_void; });
  return found == last ? nullptr : found->second;
}

std::optional<std::size_t> Records::find(std::uint64_t id) const {
  IdentityKey least{};
  base::store_big(id, 8, least.data());
  const auto found = by_hash_.lower_bound(least);
  return found != by_hash_.end() && wire::key_id(found->first) == id ? std::optional(found->second) : std::nullopt;
}

std::uint32_t Records::uses_of(std::uint64_t invitation) const {
  const auto found = uses_.find(invitation);
  return found == uses_.end() ? 0 : found->second;
}

std::vector<ByteView> Records::chain(const Entry& entry) const {
  std::vector<ByteView> records;
  if (const auto issuer = holders_.find(wire::key_id(entry.record.issuer)); issuer != holders_.end())
    records.emplace_back(issuer->second.best->bytes);
  records.emplace_back(entry.bytes);
  return records;
}

Record Records::revocation_for(const IdentityKey& key) const {
  Record record{.kind = Record::Kind::revocation, .subject = {key}};
  for (const auto& [hash, place] : by_hash_) {
    if (log_[place].record.issuer == key && !log_[place].is_void) record.kept.push_back(hash);
  }
  return record;
}

std::vector<std::uint64_t> Records::some_digests() const {
  std::vector<std::uint64_t> some;
  for (std::size_t back = 1; back < digests_.size(); back += 1 + back / 2)
    some.push_back(digests_[digests_.size() - back]);
  return some;
}

std::vector<ByteView> Records::since(std::span<const std::uint64_t> digests) const {
  std::size_t first = 0;
  for (const std::uint64_t one : digests) {
    if (const auto found = sizes_.find(one); found != sizes_.end()) first = std::max(first, found->second);
  }
  std::vector<ByteView> records;
  for (; first < log_.size(); ++first) {
    if (!log_[first].is_void) records.emplace_back(log_[first].bytes);
  }
  return records;
}

}  // namespace hearsay::trust
