#include "services/identity/signing.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/base64.h"
#include "base/listed.h"
#include "base/words.h"
#include "services/identity/invitations.h"

namespace hearsay::services::identity {
namespace {

using trust::Records;

Result<IdentityKey> read_owner(std::string_view text) {
  IdentityKey key{};
  const auto bytes = base::from_base64(base::unquote(text));
  if (!bytes || bytes->size() != key.size())
    return fail(Errc::invalid_argument, "an owner's public key is not 32 bytes in base64",
                "`hearsay kv sign --public --key FILE` prints it");
  std::ranges::copy(*bytes, key.begin());
  return key;
}

Result<Signed> sign_as_owner(Records& records, wire::Record record, const OwnerSignature& owner) {
  const auto key = read_owner(owner.key);
  if (!key) return Failure(key.error());
  if (std::ranges::count(records.owners(), *key) == 0)
    return fail(Errc::refused, "this key is not that of an owner of this cluster",
                "`hearsay identity list` shows their public keys");
  record.issuer = *key;
  Bytes bytes = wire::unsigned_bytes(record);
  if (owner.signature.empty())
    return Signed{nullptr, trust::text_for(trust::Purpose::record, records.cluster(), bytes)};
  base::ByteWriter(bytes).raw(owner.signature);
  if (records.add(bytes) == Records::Added::added) return Signed{&records.log().back()};
  return fail(Errc::refused, "the owner's signature does not fit, or the identities have changed meanwhile",
              "try again");
}

Result<Signed> sign_record(trust::Keys& keys, wire::Record record, const OwnerSignature& owner) {
  if (!owner.key.empty() && keys.own_certificate() != nullptr)
    return sign_as_owner(keys.records, std::move(record), owner);
  if (auto fault = fault_as_admitter(keys))
    return fail(
        fault->code, fault->cause,
        (keys.own_certificate() != nullptr ? "give an owner's key with --key FILE, or " : "") + fault->cure);
  const auto* entry = keys.issue(std::move(record));
  if (entry == nullptr) return Failure(no_room_for_records());
  return Signed{entry};
}

// A name stands for its valid key, or else for the last one that it had. A key comes first, because a member could
// name itself after it.
Result<const wire::Record*> find_member(const trust::Keys& keys, const std::string& member) {
  const Records& records = keys.records;
  if (records.root().empty()) return Failure(*fault_as_admitter(keys));
  const std::string as_key = base::lower_case(member);
  for (const auto& [key, holder] : records.holders()) {
    if (wire::id_text(key) == as_key) return &holder.best->record;
  }
  const auto valid = records.keys_of(member);
  if (valid.size() == 1) return records.certificate(valid.front());
  std::vector<std::string> texts;
  for (const wire::KeyId key : valid) texts.push_back(wire::id_text(key));
  if (!valid.empty())
    return fail(Errc::invalid_argument, "several keys have the name " + member + ": " + base::listed(texts),
                "give the key in place of the name");
  for (auto at = records.log().rbegin(); at != records.log().rend() && !member.empty(); ++at) {
    if (at->record.name == member) return &at->record;
  }
  return fail(Errc::not_found, "no identity has the name or key \"" + member + "\"",
              "`hearsay identity list` shows them");
}

}  // namespace

Result<Signed> sign(trust::Keys& keys, const std::string& self, const InitIdentities& init) {
  if (keys.is_required())
    return fail(Errc::wrong_state, "this cluster requires identities already",
                "`hearsay identity list` shows its owners and admitters");
  std::set<IdentityKey> owners;
  std::vector<std::string> texts = init.other_owners;
  texts.push_back(init.owner.key);
  for (const std::string& text : texts) {
    const auto key = read_owner(text);
    if (!key) return Failure(key.error());
    owners.insert(*key);
  }
  if (owners.size() > kOwnersMax)
    return fail(Errc::invalid_argument, "these are too many owners", "name at most " + std::to_string(kOwnersMax));
  if (keys.own_id() == 0) keys.make_own();
  Bytes root = to_bytes(keys.own().signing);
  for (const IdentityKey& owner : owners) base::ByteWriter(root).raw(owner);
  Records trial(keys.crypto, root);
  auto made = sign_as_owner(trial, {.subject = keys.own(), .name = self, .admits = true}, init.owner);
  if (!made || made->entry == nullptr) return made;
  keys.set_root(root);
  keys.records.add(made->entry->bytes);
  return Signed{&keys.records.log().front()};
}

Result<Signed> sign(trust::Keys& keys, const std::string& /*self*/, const Certify& certify) {
  if (auto fault = hearsay::fault_of(certify.role)) return Failure(*std::move(fault));
  const auto found = find_member(keys, certify.member);
  if (!found) return Failure(found.error());
  wire::Record record = **found;
  if (keys.records.certificate(wire::key_id(record.subject.signing)) == nullptr)
    return fail(Errc::wrong_state, record.name + " is revoked", "invite it again");
  if (record.admits ? !certify.admitter : certify.admitter && certify.role != MemberRole{})
    return fail(Errc::invalid_argument, "an admitter has all permissions, because it can invite with any role",
                "to limit an admitter, revoke it and invite it again");
  if (certify.admitter && certify.owner.key.empty())
    return fail(Errc::invalid_argument, "only an owner can make an admitter",
                "give an owner's key with --key FILE");
  record.role = certify.admitter ? MemberRole{} : certify.role;
  record.admits = certify.admitter;
  record.invitation = 0;
  if (++record.serial == 0)
    return fail(Errc::wrong_state, "the certificate of " + record.name + " cannot be replaced", "revoke it");
  return sign_record(keys, std::move(record), certify.owner);
}

Result<Signed> sign(trust::Keys& keys, const std::string& self, const Revoke& revoke) {
  const auto found = find_member(keys, revoke.member);
  if (!found) return Failure(found.error());
  if (!keys.is_required())
    return fail(Errc::wrong_state, "this cluster still uses its shared key, so a revocation would shut nobody out",
                "run `hearsay identity require` first");
  const IdentityKey& key = (*found)->subject.signing;
  if (key == keys.own().signing)
    return fail(Errc::invalid_argument, self + " cannot revoke itself",
                "do it on another admitter, or on any other member with an owner's key");
  if (const auto* earlier = keys.records.revocation(key)) return Signed{earlier};
  return sign_record(keys, keys.records.revocation_for(key), revoke.owner);
}

}  // namespace hearsay::services::identity
