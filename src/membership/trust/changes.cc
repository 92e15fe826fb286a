#include "membership/trust/changes.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/base64.h"
#include "base/listed.h"
#include "base/words.h"
#include "membership/trust/permissions.h"

namespace hearsay::trust {
namespace {

Record ending(Record::Kind kind, const IdentityKey& subject, const Entries& kept) {
  Record record{.kind = kind, .subject = {subject}};
  for (const Entry* entry : kept) {
    if (is_passed_on(entry->effect)) record.kept.push_back(entry->hash);
  }
  std::ranges::sort(record.kept);
  return record;
}

Entries signed_by(const Records& records, const IdentityKey& issuer) {
  Entries entries;
  for (const auto& [sequence, entry] : records.log()) {
    if (entry.record.issuer == issuer) entries.push_back(&entry);
  }
  return entries;
}

// `issued`: the admitter's invitations and first certificates.
wire::Retirement retirement_for(const Records& records, const IdentityKey& admitter, const Entries& issued,
                                const std::set<KeyId>& subjects) {
  const auto subject_of = [](const Entry* entry) { return wire::key_id(entry->record.subject.signing); };
  const wire::Retirement* earlier = records.retirement_of(admitter);
  wire::Retirement next;
  std::map<KeyId, std::uint32_t> uses;
  if (earlier != nullptr) {
    next.until = earlier->until;
    uses.insert(earlier->uses.begin(), earlier->uses.end());
  }
  for (const Entry* entry : issued) {
    if (subjects.contains(subject_of(entry))) next.until = std::max(next.until, entry->record.number);
  }
  for (const Entry* entry : issued) {
    const Record& record = entry->record;
    if (record.number > next.until) continue;
    if (entry->effect != Effect::none && !subjects.contains(subject_of(entry)))
      next.kept.emplace_back(record.number, subject_of(entry));
    if (earlier == nullptr || record.number > earlier->until) ++uses[record.invitation];
  }
  std::ranges::sort(next.kept);
  for (const auto& [invitation, count] : uses) {
    if (records.invitation(invitation) != nullptr && !subjects.contains(invitation))
      next.uses.emplace_back(invitation, count);
  }
  return next;
}

}  // namespace

Result<IdentityKey> read_owner_key(std::string_view base64) {
  IdentityKey key{};
  const auto bytes = base::from_base64(base::unquote(base64));
  if (!bytes || bytes->size() != key.size())
    return fail(Errc::invalid_argument, "an owner's public key is not 32 bytes in base64",
                "`hearsay identity keygen --key FILE` prints it");
  std::ranges::copy(*bytes, key.begin());
  return key;
}

Result<Bytes> root_for(const IdentityKey& first_admitter, const InitIdentities& init) {
  std::set<IdentityKey> owners;
  std::vector<std::string> texts = init.other_owners;
  texts.push_back(init.owner.key);
  for (const std::string& text : texts) {
    const auto key = read_owner_key(text);
    if (!key) return Failure(key.error());
    owners.insert(*key);
  }
  if (owners.size() > kOwnersMax)
    return fail(Errc::invalid_argument, "these are too many owners", "name at most " + std::to_string(kOwnersMax));
  Bytes root = to_bytes(first_admitter);
  for (const IdentityKey& owner : owners) base::ByteWriter(root).raw(owner);
  return root;
}

// A name stands for its valid key, or else for the last one that it had. A key comes first, because a member could
// name itself after it.
Result<const Holder*> find_member(const Records& records, const std::string& member) {
  const std::string as_key = base::lower_case(member);
  const Holder* last = nullptr;
  for (const auto& [key, holder] : records.holders()) {
    if (wire::id_text(key) == as_key) return &holder;
    if (holder.certificate.name == member && (last == nullptr || holder.best->sequence > last->best->sequence))
      last = &holder;
  }
  const auto valid = records.keys_of(member);
  if (valid.size() == 1) return records.holder(valid.front());
  std::vector<std::string> texts;
  for (const KeyId key : valid) texts.push_back(wire::id_text(key));
  if (!valid.empty())
    return fail(Errc::invalid_argument, "several keys have the name " + member + ": " + base::listed(texts),
                "give the key in place of the name");
  if (last != nullptr) return last;
  return fail(Errc::not_found, "no identity has the name or key \"" + member + "\"",
              "`hearsay identity list` shows them");
}

Result<Record> record_for(const Records& records, const Certify& certify) {
  const MemberRole role = with_prefixes(certify.role);
  if (auto error = hearsay::fault_of(role)) return Failure(*std::move(error));
  const auto found = find_member(records, certify.member);
  if (!found) return Failure(found.error());
  const Holder& holder = **found;
  const Record& present = holder.certificate;
  if (!holder.is_valid()) return fail(Errc::wrong_state, present.name + " is revoked", "invite it again");
  const bool limits_admitter =
      certify.admitter ? !present.admits && role != MemberRole{} : holder.appointment.has_value();
  if (limits_admitter)
    return fail(Errc::invalid_argument, "an admitter has all permissions, because it can invite with any role",
                "to limit an admitter, revoke it and invite it again");
  if (certify.admitter && certify.owner.key.empty())
    return fail(Errc::invalid_argument, "only an owner can make an admitter",
                "give an owner's key with --key FILE");
  Record record{.subject = present.subject,
                .name = present.name,
                .role = certify.admitter ? MemberRole{} : role,
                .admits = certify.admitter,
                .number = certify.nonce};
  for (const Entry* entry : holder.certificates) {
    if (entry->effect != Effect::none) record.serial = std::max(record.serial, entry->record.serial);
  }
  if (++record.serial == 0)
    return fail(Errc::wrong_state, "the certificate of " + record.name + " cannot be replaced", "revoke it");
  for (const Entry* entry : current_certificates(holder.certificates)) record.replaces.push_back(entry->hash);
  std::ranges::sort(record.replaces);
  return record;
}

Result<Record> record_for(const Records& records, const Revoke& revoke) {
  const auto found = find_member(records, revoke.member);
  if (!found) return Failure(found.error());
  if (records.requirement() == nullptr)
    return fail(Errc::wrong_state, "this cluster still uses its shared key, so a revocation would shut nobody out",
                "run `hearsay identity require` first");
  Record record = revocation_for(records, (*found)->certificate.subject.signing);
  record.is_stolen = revoke.is_stolen;
  record.keeps_writes = !revoke.is_stolen;
  return record;
}

Result<Record> record_for(const Records& records, const ChangeOwner& change) {
  const auto key = read_owner_key(change.key);
  if (!key) return Failure(key.error());
  const auto signer = read_owner_key(change.owner.key);
  if (!signer)
    return fail(Errc::invalid_argument, "only an owner can change the owners",
                "give an owner's key with --key FILE");
  if (records.requirement() == nullptr)
    return fail(Errc::wrong_state, "this cluster still uses its shared key",
                "name all owners with `hearsay identity init --replace --owner KEY`");
  if (change.action == ChangeOwner::Action::remove) {
    if (!records.was_owner(*key))
      return fail(Errc::not_found, "this key is not that of an owner", "`hearsay identity list` shows them");
    // So one owner always remains, whose key is known to work.
    if (*key == *signer)
      return fail(Errc::invalid_argument, "an owner cannot remove its own key",
                  "add the new owner first, and sign the removal with that key");
    Record record = ending(Record::Kind::owner_removed, *key, signed_by(records, *key));
    record.is_stolen = change.is_stolen;
    return record;
  }
  if (change.is_stolen) return fail(Errc::invalid_argument, "a stolen key cannot be added", "remove it instead");
  const auto owners = records.owners();
  if (std::ranges::count(owners, *key) > 0)
    return fail(Errc::outdated, "this key is that of an owner already", "`hearsay identity list` shows them");
  if (!records.revocations_of(wire::key_id(*key)).empty() || records.holder(wire::key_id(*key)) != nullptr)
    return fail(Errc::invalid_argument, "this key was removed before, or is that of a member",
                "make a new one with `hearsay identity keygen`");
  if (owners.size() >= kOwnersMax)
    return fail(Errc::too_large, "the cluster has " + std::to_string(kOwnersMax) + " owners", "remove one first");
  return Record{.kind = Record::Kind::owner_added, .subject = {*key}};
}

Record revocation_for(const Records& records, const IdentityKey& member) {
  const Holder* holder = records.holder(wire::key_id(member));
  const bool may_have_signed = holder != nullptr && holder->appointment;
  Record record =
      ending(Record::Kind::revocation, member, may_have_signed ? signed_by(records, member) : Entries());
  record.keeps_writes = true;
  return record;
}

Record cancellation_for(const Records& records, const Record& invitation) {
  const IdentityKey& subject = invitation.subject.signing;
  return ending(Record::Kind::revocation, subject, records.admitted_by(wire::key_id(subject)));
}

std::vector<Record> retirements_for(const Records& records, const std::set<KeyId>& subjects) {
  std::map<IdentityKey, Entries> issued;
  std::set<IdentityKey> concerned;
  for (const auto& [sequence, entry] : records.log()) {
    if (!can_be_retired(entry.record)) continue;
    issued[entry.record.issuer].push_back(&entry);
    if (subjects.contains(wire::key_id(entry.record.subject.signing))) concerned.insert(entry.record.issuer);
  }
  std::vector<Record> retirements;
  for (const IdentityKey& admitter : concerned)
    retirements.push_back({.kind = Record::Kind::retirement,
                           .subject = {admitter},
                           .retirement = retirement_for(records, admitter, issued[admitter], subjects)});
  return retirements;
}

}  // namespace hearsay::trust
