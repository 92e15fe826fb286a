// The commands that make one record, signed by this admitter or by an owner.
#pragma once

#include "hearsay/identity.h"
#include "membership/trust/keys.h"

namespace hearsay::services::identity {

// Why this member cannot sign records; none: it can.
std::optional<Error> validate_admitter(const trust::Keys& keys);
// Signs the record as an admitter, and adds it.
Result<const trust::Entry*> issue(trust::Keys& keys, wire::Record record);

// What a command has led to: a record, or else a text for the owner to sign.
struct Signed {
  const trust::Entry* entry = nullptr;
  Bytes to_sign{};
};

Result<Signed> sign(trust::Keys& keys, const std::string& self, const InitIdentities& init);
Result<Signed> sign(trust::Keys& keys, const Certify& certify);
Result<Signed> sign(trust::Keys& keys, const std::string& self, const Revoke& revoke);
Result<Signed> sign(trust::Keys& keys, const ChangeOwner& change);

// What the owner has to sign for this command. It changes nothing. REQUIRES: the command names an owner.
Result<Bytes> text_to_sign(trust::Keys& keys, const Certify& certify);
Result<Bytes> text_to_sign(trust::Keys& keys, const Revoke& revoke);
std::uint64_t random_nonce(trust::Keys& keys);

}  // namespace hearsay::services::identity
