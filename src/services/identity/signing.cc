#include "services/identity/signing.h"

#include <algorithm>
#include <array>

#include "base/listed.h"
#include "membership/trust/changes.h"

namespace hearsay::services::identity {
namespace {

using trust::Records;
using trust::Refusal;

Error error_of(Refusal refusal) {
  if (refusal == Refusal::no_room || refusal == Refusal::malformed)
    return {Errc::too_large, std::string("the record is refused: ") + name_of(refusal),
            "see the limits in docs/identity.md"};
  return {Errc::refused, std::string("the record is refused: ") + name_of(refusal),
          "`hearsay identity list` shows the present state"};
}

Result<Signed> sign_as_owner(Records& records, wire::Record record, const OwnerSignature& owner) {
  const auto key = trust::read_owner_key(owner.key);
  if (!key) return Failure(key.error());
  if (std::ranges::count(records.owners(), *key) == 0)
    return fail(Errc::refused, "this key is not that of an owner of this cluster",
                "`hearsay identity list` shows their public keys");
  record.issuer = *key;
  Bytes bytes = wire::unsigned_bytes(record);
  if (owner.signature.empty())
    return Signed{nullptr, trust::text_for(trust::Purpose::record, records.cluster(), bytes)};
  const bool is_signature = owner.signature.size() == sizeof(Signature);
  base::ByteWriter(bytes).raw(owner.signature);
  const auto added = is_signature ? records.add(bytes, trust::Source::stranger)
                                  : Result<const trust::Entry*, Refusal>(Failure(Refusal::bad_signature));
  if (added) return Signed{*added};
  if (added.error() != Refusal::bad_signature) return Failure(error_of(added.error()));
  return fail(Errc::refused, "the owner's signature does not fit, or the identities have changed meanwhile",
              "unless `hearsay identity list` shows the change, begin again; both requests need the same fields, "
              "apart from the signature");
}

Result<Signed> sign_record(trust::Keys& keys, Result<wire::Record> record, const OwnerSignature& owner) {
  if (keys.records.root().empty()) return Failure(*validate_admitter(keys));
  if (!record) return Failure(record.error());
  if (!owner.key.empty() && keys.own_certificate() != nullptr)
    return sign_as_owner(keys.records, *std::move(record), owner);
  if (auto error = validate_admitter(keys))
    return fail(
        error->code, error->cause,
        (keys.own_certificate() != nullptr ? "give an owner's key with --key FILE, or " : "") + error->cure);
  const auto entry = issue(keys, *std::move(record));
  if (!entry) return Failure(entry.error());
  return Signed{*entry};
}

template <class Command>
Result<Bytes> text_for_owner(trust::Keys& keys, const Command& command) {
  auto made = sign_record(keys, trust::record_for(keys.records, command), {command.owner.key});
  if (!made) return Failure(made.error());
  return std::move(made->to_sign);
}

// A record that all members accept, and that says as much as this revocation or removal. Null: there is none.
const trust::Entry* earlier_ending(const Records& records, const wire::Record& ending) {
  for (const trust::Entry* entry : records.revocations_of(wire::key_id(ending.subject.signing))) {
    if (entry->effect == trust::Effect::full && entry->record.kind == ending.kind &&
        (entry->record.is_stolen || !ending.is_stolen))
      return entry;
  }
  return nullptr;
}

}  // namespace

std::optional<Error> validate_admitter(const trust::Keys& keys) {
  if (keys.records.root().empty())
    return Error{Errc::wrong_state, "this member has no identity",
                 "begin with `hearsay identity init`, or use the member where that was done"};
  const wire::Record* own = keys.own_certificate();
  if (own != nullptr && own->admits) return std::nullopt;
  std::vector<std::string> admitters;
  for (const auto& [key, holder] : keys.records.holders()) {
    if (holder.is_valid() && holder.certificate.admits) admitters.push_back(holder.certificate.name);
  }
  return Error{
      Errc::wrong_state, own == nullptr ? "this member has no valid identity" : own->name + " is not an admitter",
      (admitters.empty() ? ""
                         : "do this on one of the admitters (" + base::listed(admitters) + ") that is up, or ") +
          "make an admitter with `hearsay identity certify NAME --admitter --key FILE`"};
}

Result<const trust::Entry*> issue(trust::Keys& keys, wire::Record record) {
  const auto entry = keys.issue(std::move(record));
  if (!entry) return Failure(validate_admitter(keys).value_or(error_of(entry.error())));
  return *entry;
}

Result<Signed> sign(trust::Keys& keys, const std::string& self, const InitIdentities& init) {
  if (keys.is_required())
    return fail(Errc::wrong_state, "this cluster requires identities already",
                "`hearsay identity list` shows its owners and admitters");
  if (const auto root = trust::root_for({}, init); !root) return Failure(root.error());
  if (keys.own_id() == 0) keys.make_own();
  const Bytes root = trust::root_for(keys.own().signing, init).value();
  Records trial(keys.crypto, root);
  auto made = sign_as_owner(trial, {.subject = keys.own(), .name = self, .admits = true}, init.owner);
  if (!made || made->entry == nullptr) return made;
  keys.set_root(root);
  keys.records.add(made->entry->bytes, trust::Source::stranger);
  return Signed{&keys.records.log().begin()->second};
}

// It comes from the source of keys, because the node's own generator repeats itself in a resumed snapshot.
std::uint64_t random_nonce(trust::Keys& keys) {
  std::array<std::uint8_t, sizeof(std::uint64_t)> bytes{};
  keys.random.fill(bytes);
  return base::ByteReader(bytes).u64().value_or(0) | 1;  // 0 stands for none
}

// A member that is behind, or was restored, could make the very certificate that a wider one has already replaced.
// The restriction would end as soon as that one arrives. A nonce tells the two apart.
Result<Signed> sign(trust::Keys& keys, const Certify& certify) {
  auto record = trust::record_for(keys.records, certify);
  if (record && certify.nonce == 0 && certify.owner.key.empty()) record->number = random_nonce(keys);
  return sign_record(keys, std::move(record), certify.owner);
}

Result<Bytes> text_to_sign(trust::Keys& keys, const Certify& certify) { return text_for_owner(keys, certify); }
Result<Bytes> text_to_sign(trust::Keys& keys, const Revoke& revoke) { return text_for_owner(keys, revoke); }

Result<Signed> sign(trust::Keys& keys, const std::string& self, const Revoke& revoke) {
  auto record = trust::record_for(keys.records, revoke);
  if (record && record->subject.signing == keys.own().signing)
    return fail(Errc::invalid_argument, self + " cannot revoke itself",
                "do it on another admitter, or on any other member with an owner's key");
  if (const auto* earlier = record ? earlier_ending(keys.records, *record) : nullptr) return Signed{earlier};
  return sign_record(keys, std::move(record), revoke.owner);
}

Result<Signed> sign(trust::Keys& keys, const ChangeOwner& change) {
  auto record = trust::record_for(keys.records, change);
  if (const auto* earlier = record ? earlier_ending(keys.records, *record) : nullptr) return Signed{earlier};
  return sign_record(keys, std::move(record), change.owner);
}

}  // namespace hearsay::services::identity
