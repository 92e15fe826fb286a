// The key agreement of HPKE (RFC 9180), as IdentityCrypto describes it. OpenSSL has HPKE only from 3.2 on, so this
// puts it together from OpenSSL's X25519 and HMAC.
#pragma once

#include "hearsay/identity_driver.h"

namespace hearsay::net {

// The RFC's SetupAuthS and SetupAuthR, each followed by two exports.
std::optional<IdentityCrypto::SessionStart> hpke_start(const IdentityCrypto::KeyPair& sender,
                                                       const IdentityKey& new_secret, const IdentityKey& receiver,
                                                       ByteView info);
std::optional<IdentityCrypto::Agreed> hpke_accept(const IdentityCrypto::KeyPair& receiver,
                                                  const IdentityKey& encapsulated, const IdentityKey& sender,
                                                  ByteView info);

}  // namespace hearsay::net
