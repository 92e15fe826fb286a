// Stores the records, and finds them. records_assess.cc applies the rules to them.
#include "membership/trust/records.h"

#include <algorithm>
#include <tuple>

namespace hearsay::trust {
namespace {

// Marks a digest of all records in a request. Those without it are of the records that release 0.4 knows.
constexpr std::uint64_t kDigestOfAll = std::uint64_t{1} << 32;

// The one with the most effect; null: there is none. All nodes choose the same.
const Entry* strongest(const Entries& entries) {
  const auto rank = [](const Entry* entry) { return std::tie(entry->effect, entry->record.number, entry->hash); };
  return entries.empty() ? nullptr : *std::ranges::max_element(entries, {}, rank);
}

}  // namespace

Records::Records(const IdentityCrypto& crypto, ByteView root)
    : crypto_(&crypto), root_(to_bytes(root)), cluster_(crypto.hash(root)) {
  wire::CheckedReader in(root);
  wire::read_identity_key(in);
  while (in.left() >= sizeof(IdentityKey)) first_owners_.push_back(wire::read_identity_key(in));
  assess_owners();
}

// ---- changing them ----

Result<Entry, Refusal> Records::read(ByteView bytes) const {
  if (root_.empty()) return Failure(Refusal::unknown_issuer);
  if (bytes.size() <= sizeof(Signature)) return Failure(Refusal::malformed);
  const IdentityKey hash = crypto_->hash(bytes.first(bytes.size() - sizeof(Signature)));
  if (by_hash_.contains(hash)) return Failure(Refusal::known);
  auto record = wire::decode_record(bytes);
  if (!record) return Failure(Refusal::malformed);
  return Entry{*std::move(record), to_bytes(bytes), hash};
}

bool Records::is_first_owner(const IdentityKey& key) const { return std::ranges::count(first_owners_, key) > 0; }

std::optional<Refusal> Records::refusal_for(const Entry& entry, Source source) const {
  const Record& record = entry.record;
  const Circumstances circumstances = circumstances_of(entry);
  if (const auto refusal = refusal_of(record, circumstances, source)) return refusal;
  const IdentityKey& subject = record.subject.signing;
  if (record.kind == Record::Kind::certificate || record.kind == Record::Kind::revocation) {
    if (is_first_owner(subject)) return Refusal::subject_is_owner;
    const Holder* same_id = holder(wire::key_id(subject));
    if (same_id != nullptr && same_id->certificate.subject.signing != subject) return Refusal::id_is_taken;
  }
  const std::size_t room = can_be_retired(record) ? kCertificateBytesMax : kRecordBytesMax;
  if (circumstances.issuer != Authority::owner && bytes_ + entry.bytes.size() > room) return Refusal::no_room;
  // This comes last, because it takes the longest.
  if (!is_signed_by(*crypto_, record.issuer, Purpose::record, cluster_, entry.bytes)) return Refusal::bad_signature;
  return std::nullopt;
}

bool Records::suits_old_release(const Entry& entry) const {
  const Record& record = entry.record;
  if (record.kind > Record::Kind::requirement) return false;
  if (is_first_owner(record.issuer)) return true;
  const Holder* issuer = holder(wire::key_id(record.issuer));
  const auto appoints = [](const Entry* other) { return other->suits_old_release && other->record.admits; };
  const auto voids = [&](const Entry* revocation) {
    return revocation->suits_old_release && record.kind != Record::Kind::requirement &&
           !std::ranges::binary_search(revocation->record.kept, entry.hash);
  };
  return issuer != nullptr && std::ranges::any_of(issuer->certificates, appoints) &&
         std::ranges::none_of(revocations_of(wire::key_id(record.issuer)), voids);
}

const Entry& Records::insert(Entry next) {
  next.suits_old_release = suits_old_release(next);
  next.sequence = ++last_sequence_;
  const Entry& entry = log_.emplace(last_sequence_, std::move(next)).first->second;
  const Record& record = entry.record;
  const KeyId subject = wire::key_id(record.subject.signing);
  ++version_;
  bytes_ += entry.bytes.size();
  by_hash_[entry.hash] = &entry;
  const auto raise_number = [this](const IdentityKey& admitter, std::uint64_t number) {
    last_numbers_[admitter] = std::max(last_numbers_[admitter], number);
  };
  if (can_be_retired(record)) raise_number(record.issuer, record.number);
  switch (record.kind) {
    case Record::Kind::certificate:
      holders_[subject].certificates.push_back(&entry);
      if (record.invitation != 0) admitted_.emplace(record.invitation, &entry);
      break;
    case Record::Kind::revocation:
    case Record::Kind::owner_removed:
      revocations_.emplace(subject, &entry);
      break;
    case Record::Kind::requirement:
      requirement_ = &entry;
      break;
    case Record::Kind::invitation:
      invitations_.emplace(subject, &entry);
      break;
    case Record::Kind::retirement:
      retirements_.emplace(record.subject.signing, &entry);
      raise_number(record.subject.signing, record.retirement.until);
      has_obsolete_ = true;
      break;
    case Record::Kind::owner_added:
      additions_.emplace(record.subject.signing, &entry);
      break;
  }
  return entry;
}

Result<const Entry*, Refusal> Records::add(ByteView bytes, Source source) {
  auto next = read(bytes);
  if (!next) return Failure(next.error());
  if (const auto refusal = refusal_for(*next, source)) return Failure(*refusal);
  const Entry& entry = insert(*std::move(next));
  assess_after(entry);
  digests_.remember(entry.sequence);
  if (entry.suits_old_release) old_digests_.remember(entry.sequence);
  return &entry;
}

bool Records::load(std::span<const ByteView> records) {
  bool is_readable = true;
  for (const ByteView bytes : records) {
    auto next = read(bytes);
    if (next) {
      insert(*std::move(next));
    } else if (next.error() != Refusal::known) {
      is_readable = false;
    }
  }
  assess_all(nullptr);
  // Other members may be at any point of this log.
  digests_ = old_digests_ = {};
  for (const auto& [sequence, entry] : log_) {
    count_in_digests(entry, true);
    digests_.remember(sequence);
    if (entry.suits_old_release) old_digests_.remember(sequence);
  }
  return is_readable;
}

void Records::drop_obsolete(KeyId own) {
  has_obsolete_ = false;
  const auto is_obsolete = [own](const Entry* entry) {
    return entry->effect == Effect::none && wire::key_id(entry->record.subject.signing) != own;
  };
  const auto is_obsolete_item = [&](const auto& item) { return is_obsolete(item.second); };
  std::erase_if(by_hash_, is_obsolete_item);
  for (auto* index : {&revocations_, &invitations_, &admitted_}) std::erase_if(*index, is_obsolete_item);
  std::erase_if(retirements_, is_obsolete_item);
  // The best certificate of a holder has an effect if any has.
  std::erase_if(holders_, [&](const auto& item) { return is_obsolete(item.second.best); });
  std::erase_if(limited_, [this](KeyId key) { return !holders_.contains(key); });
  for (auto& [key, holder] : holders_) std::erase_if(holder.certificates, is_obsolete);
  std::erase_if(changes_, [this](const Change& change) { return !holders_.contains(change.key); });
  for (const auto& [sequence, entry] : log_) bytes_ -= is_obsolete(&entry) ? entry.bytes.size() : 0;
  if (std::erase_if(log_, [&](const auto& item) { return is_obsolete(&item.second); }) > 0) ++version_;
}

// ---- what they say ----

std::vector<IdentityKey> Records::owners() const {
  const auto is_removal = [](const Entry* entry) { return entry->record.kind == Record::Kind::owner_removed; };
  std::vector<IdentityKey> present;
  for (const auto& [key, appointment] : owners_) {
    if (appointment == Effect::full && std::ranges::none_of(revocations_of(wire::key_id(key)), is_removal))
      present.push_back(key);
  }
  return present;
}

const Holder* Records::holder(KeyId key) const {
  const auto found = holders_.find(key);
  return found == holders_.end() ? nullptr : &found->second;
}

const Record* Records::certificate(KeyId key) const {
  const Holder* found = holder(key);
  return found != nullptr && found->is_valid() ? &found->certificate : nullptr;
}

std::vector<KeyId> Records::keys_of(std::string_view name) const {
  std::vector<KeyId> keys;
  for (auto at = by_name_.lower_bound({name, 0}); at != by_name_.end() && at->first == name; ++at)
    keys.push_back(at->second);
  return keys;
}

Entries Records::revocations_of(KeyId subject) const { return entries_at(revocations_, subject); }

const Entry* Records::reason_against(const Record& certificate) const {
  if (const Entry* own = strongest(revocations_of(wire::key_id(certificate.subject.signing)))) return own;
  for (const Entry* retirement : entries_at(retirements_, certificate.issuer)) {
    if (retires(retirement->record.retirement, certificate)) return retirement;
  }
  const IdentityKey hash = crypto_->hash(wire::unsigned_bytes(certificate));
  for (const KeyId cause : {wire::key_id(certificate.issuer), certificate.invitation}) {
    for (const Entry* revocation : revocations_of(cause)) {
      if (!std::ranges::binary_search(revocation->record.kept, hash)) return revocation;
    }
  }
  return nullptr;
}

const Entry* Records::invitation(KeyId id) const {
  const Entry* found = strongest(entries_at(invitations_, id));
  return found != nullptr && found->effect != Effect::none ? found : nullptr;
}

std::vector<KeyId> Records::invitations() const {
  std::vector<KeyId> ids;
  for (const auto& [id, entry] : invitations_) {
    if (entry->effect != Effect::none && (ids.empty() || ids.back() != id)) ids.push_back(id);
  }
  return ids;
}

Entries Records::admitted_by(KeyId invitation) const { return entries_at(admitted_, invitation); }

const wire::Retirement* Records::retirement_of(const IdentityKey& admitter) const {
  const wire::Retirement* furthest = nullptr;
  for (auto [at, end] = retirements_.equal_range(admitter); at != end; ++at) {
    const wire::Retirement& retirement = at->second->record.retirement;
    if (furthest == nullptr || retirement.until > furthest->until) furthest = &retirement;
  }
  return furthest;
}

// A retirement counts the certificates up to its number, so that the uses do not fall when those are dropped.
std::uint32_t Records::uses_of(KeyId invitation) const {
  std::uint64_t uses = 0;
  for (auto at = retirements_.begin(); at != retirements_.end(); at = retirements_.upper_bound(at->first)) {
    for (const auto& [id, count] : retirement_of(at->first)->uses) uses += id == invitation ? count : 0;
  }
  for (const Entry* entry : admitted_by(invitation)) {
    const wire::Retirement* retirement = retirement_of(entry->record.issuer);
    if (retirement == nullptr || entry->record.number > retirement->until) ++uses;
  }
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(uses, UINT32_MAX));
}

std::uint64_t Records::last_number_of(const IdentityKey& admitter) const {
  const auto found = last_numbers_.find(admitter);
  return found == last_numbers_.end() ? 0 : found->second;
}

// ---- passing them on ----

const Entry* Records::find(std::uint64_t id) const {
  IdentityKey least{};
  base::store_big(id, 8, least.data());
  const auto found = by_hash_.lower_bound(least);
  return found != by_hash_.end() && wire::key_id(found->first) == id ? found->second : nullptr;
}

const Entry* Records::appointment_record(const IdentityKey& issuer) const {
  if (is_first_owner(issuer)) return nullptr;
  if (was_owner(issuer)) return strongest(entries_at(additions_, issuer));
  const Holder* admitter = holder(wire::key_id(issuer));
  Entries appointments = admitter == nullptr ? Entries() : admitter->certificates;
  std::erase_if(appointments, [](const Entry* entry) { return !entry->record.admits; });
  return strongest(appointments);
}

void Records::add_proofs(const Entry& entry, std::set<IdentityKey>& seen, std::vector<ByteView>& out) const {
  if (!seen.insert(entry.hash).second) return;
  const Record& record = entry.record;
  const Entry* basis = nullptr;
  if (record.kind == Record::Kind::certificate) {
    Entries first = holders_.at(wire::key_id(record.subject.signing)).certificates;
    std::erase_if(first, [](const Entry* other) { return other->record.serial != 0; });
    basis = record.serial != 0 ? strongest(first) : invitation(record.invitation);
  }
  for (const Entry* proof : {basis, appointment_record(record.issuer)}) {
    if (proof != nullptr) add_proofs(*proof, seen, out);
  }
  out.emplace_back(entry.bytes);
}

std::vector<ByteView> Records::with_proofs(const Entry& entry, std::size_t most) const {
  std::set<IdentityKey> seen;
  std::vector<ByteView> records;
  add_proofs(entry, seen, records);
  // Release 0.4 reads only the last two.
  const Entry* appointment = appointment_record(entry.record.issuer);
  if (appointment != nullptr && records.size() > 1 && !same_bytes(records[records.size() - 2], appointment->bytes))
    records.emplace(records.end() - 1, appointment->bytes);
  if (records.size() > most) records.erase(records.begin(), records.end() - static_cast<std::ptrdiff_t>(most));
  return records;
}

bool Records::has_had(std::uint32_t digest) const {
  return digest == digests_.present() || digests_.sequence_of(digest) || old_digests_.sequence_of(digest);
}

std::vector<std::uint64_t> Records::some_digests() const {
  std::vector<std::uint64_t> some{kDigestOfAll};  // that of no records, so that one has the mark
  for (const std::uint32_t digest : digests_.sample()) some.push_back(kDigestOfAll | digest);
  for (const std::uint32_t digest : old_digests_.sample()) some.push_back(digest);
  return some;
}

std::vector<ByteView> Records::since(std::span<const std::uint64_t> digests) const {
  const auto is_of_all = [](std::uint64_t digest) { return digest >= kDigestOfAll; };
  const bool is_old_release = std::ranges::none_of(digests, is_of_all);
  const Digests& ours = is_old_release ? old_digests_ : digests_;
  std::uint64_t shared = 0;
  for (const std::uint64_t digest : digests) {
    if (is_old_release || is_of_all(digest))
      shared = std::max(shared, ours.sequence_of(static_cast<std::uint32_t>(digest)).value_or(0));
  }
  return passed_on_after(shared, is_old_release);
}

std::vector<ByteView> Records::passed_on_after(std::uint64_t sequence, bool for_old_release) const {
  std::vector<ByteView> records;
  for (auto at = log_.upper_bound(sequence); at != log_.end(); ++at) {
    const Entry& entry = at->second;
    if (is_passed_on(entry.effect) && (entry.suits_old_release || !for_old_release))
      records.emplace_back(entry.bytes);
  }
  return records;
}

}  // namespace hearsay::trust
