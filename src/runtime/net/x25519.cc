#include "runtime/net/x25519.h"

#include <openssl/core_names.h>

#include "base/wipe.h"

namespace hearsay::net {

X25519Key X25519Key::of_secret(const IdentityKey& secret) {
  return X25519Key(EVP_PKEY_new_raw_private_key_ex(own_openssl(), "X25519", nullptr, secret.data(), secret.size()));
}

X25519Key X25519Key::of_public(const IdentityKey& key) {
  return X25519Key(EVP_PKEY_new_raw_public_key_ex(own_openssl(), "X25519", nullptr, key.data(), key.size()));
}

X25519Key X25519Key::of_pair(const IdentityCrypto::KeyPair& pair) {
  IdentityCrypto::KeyPair copy = pair;  // OpenSSL's parameters cannot point to constants
  OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PRIV_KEY, copy.secret.data(), copy.secret.size()),
      OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, copy.key.data(), copy.key.size()),
      OSSL_PARAM_construct_end()};
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> maker(EVP_PKEY_CTX_new_from_name(own_openssl(), "X25519", nullptr));
  EVP_PKEY* made = nullptr;
  if (maker != nullptr && EVP_PKEY_fromdata_init(maker.get()) == 1)
    EVP_PKEY_fromdata(maker.get(), &made, EVP_PKEY_KEYPAIR, parameters);
  base::wipe(copy.secret);
  return X25519Key(made);
}

std::optional<IdentityKey> X25519Key::public_key() const {
  IdentityKey key{};
  std::size_t bytes = key.size();
  const bool is_done = key_ != nullptr && EVP_PKEY_get_raw_public_key(key_.get(), key.data(), &bytes) == 1;
  return is_done ? std::optional(key) : std::nullopt;
}

std::optional<IdentityKey> X25519Key::shared_with(const X25519Key& peer) const {
  if (key_ == nullptr || peer.key_ == nullptr) return std::nullopt;
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> exchange(
      EVP_PKEY_CTX_new_from_pkey(own_openssl(), key_.get(), nullptr));
  IdentityKey shared{};
  std::size_t bytes = shared.size();
  // Any 32 bytes are a public key, so there is nothing to validate. The derivation refuses a result of zero.
  const bool is_done = exchange != nullptr && EVP_PKEY_derive_init(exchange.get()) == 1 &&
                       EVP_PKEY_derive_set_peer_ex(exchange.get(), peer.key_.get(), 0) == 1 &&
                       EVP_PKEY_derive(exchange.get(), shared.data(), &bytes) == 1;
  return is_done ? std::optional(shared) : std::nullopt;
}

}  // namespace hearsay::net
