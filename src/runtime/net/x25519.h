// X25519 (RFC 7748) with OpenSSL.
#pragma once

#include <openssl/evp.h>

#include "hearsay/identity_driver.h"
#include "runtime/net/own_openssl.h"

namespace hearsay::net {

// One key of either kind. If it cannot be loaded, all that it is used for fails.
class X25519Key {
 public:
  static X25519Key of_secret(const IdentityKey& secret);
  // Saves the multiplication that finds the public key.
  static X25519Key of_pair(const IdentityCrypto::KeyPair& pair);
  static X25519Key of_public(const IdentityKey& key);

  std::optional<IdentityKey> public_key() const;
  // None: the peer's key is of small order, or this one has no secret.
  std::optional<IdentityKey> shared_with(const X25519Key& peer) const;

 private:
  explicit X25519Key(EVP_PKEY* key) : key_(key) {}
  Owned<EVP_PKEY, EVP_PKEY_free> key_;
};

}  // namespace hearsay::net
