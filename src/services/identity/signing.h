// The commands that make one record, signed by this admitter or by an owner.
#pragma once

#include "hearsay/identity.h"
#include "membership/trust/keys.h"

namespace hearsay::services::identity {

// What a command has led to: a record, or else a text for the owner to sign.
struct Signed {
  const trust::Records::Entry* entry = nullptr;
  Bytes to_sign{};
};

Result<Signed> sign(trust::Keys& keys, const std::string& self, const InitIdentities& init);
Result<Signed> sign(trust::Keys& keys, const std::string& self, const Certify& certify);
Result<Signed> sign(trust::Keys& keys, const std::string& self, const Revoke& revoke);

}  // namespace hearsay::services::identity
