#include "runtime/net/identity_crypto.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <algorithm>
#include <bit>

#include "base/sha256.h"
#include "runtime/net/own_openssl.h"
#include "runtime/net/signature.h"

namespace hearsay::net {
namespace {

// Null if it fails. OpenSSL's functions that take such a key then fail, too.
Owned<EVP_PKEY, EVP_PKEY_free> load_secret(const char* type, const IdentityKey& secret) {
  return Owned<EVP_PKEY, EVP_PKEY_free>(
      EVP_PKEY_new_raw_private_key_ex(own_openssl(), type, nullptr, secret.data(), secret.size()));
}

// All zeros if it fails, which no certificate accepts.
IdentityKey public_key_of(const char* type, const IdentityKey& secret) {
  IdentityKey key{};
  std::size_t bytes = key.size();
  const auto loaded = load_secret(type, secret);
  return loaded != nullptr && EVP_PKEY_get_raw_public_key(loaded.get(), key.data(), &bytes) == 1 ? key
                                                                                                 : IdentityKey{};
}

std::optional<IdentityKey> x25519(const IdentityKey& secret, const IdentityKey& key) {
  const auto own = load_secret("X25519", secret);
  const Owned<EVP_PKEY, EVP_PKEY_free> peer(
      EVP_PKEY_new_raw_public_key_ex(own_openssl(), "X25519", nullptr, key.data(), key.size()));
  if (own == nullptr || peer == nullptr) return std::nullopt;
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> exchange(
      EVP_PKEY_CTX_new_from_pkey(own_openssl(), own.get(), nullptr));
  IdentityKey shared{};
  std::size_t bytes = shared.size();
  const bool is_done = exchange != nullptr && EVP_PKEY_derive_init(exchange.get()) == 1 &&
                       EVP_PKEY_derive_set_peer(exchange.get(), peer.get()) == 1 &&
                       EVP_PKEY_derive(exchange.get(), shared.data(), &bytes) == 1;
  return is_done ? std::optional(shared) : std::nullopt;
}

std::optional<IdentityCrypto::Agreed> hkdf(IdentityKey shared, ByteView info) {
  const Owned<EVP_KDF, EVP_KDF_free> kind(EVP_KDF_fetch(own_openssl(), "HKDF", nullptr));
  const Owned<EVP_KDF_CTX, EVP_KDF_CTX_free> context(kind == nullptr ? nullptr : EVP_KDF_CTX_new(kind.get()));
  char digest[] = "SHA256";
  Bytes text = to_bytes(info);
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, shared.data(), shared.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, text.data(), text.size()), OSSL_PARAM_construct_end()};
  std::array<std::uint8_t, sizeof(IdentityCrypto::Agreed)> derived{};
  if (context == nullptr || EVP_KDF_derive(context.get(), derived.data(), derived.size(), parameters) != 1)
    return std::nullopt;
  return std::bit_cast<IdentityCrypto::Agreed>(derived);
}

// OpenSSL accepts these points, for which anybody can sign: y is 0, 1, p - 1 or above, or that of a point of
// order 8.
bool has_small_order(IdentityKey y) {
  constexpr std::string_view kOrderEight[] = {"\x26\xe8\x95\x8f\xc2\xb2\x27\xb0\x45\xc3\xf4\x89",
                                              "\xc7\x17\x6a\x70\x3d\x4d\xd8\x4f\xba\x3c\x0b\x76"};
  y.back() &= 0x7f;
  const auto middle_is = [&](std::uint8_t byte) { return std::count(y.begin() + 1, y.end() - 1, byte) == 30; };
  return (y.front() <= 1 && middle_is(0) && y.back() == 0) ||
         (y.front() >= 0xec && middle_is(0xff) && y.back() == 0x7f) ||
         std::ranges::any_of(kOrderEight, [&](std::string_view first) { return as_text(y).starts_with(first); });
}

class OpenSslIdentity final : public IdentityCrypto {
 public:
  IdentityKey signing_key(const IdentityKey& secret) const override { return public_key_of("ED25519", secret); }
  IdentityKey exchange_key(const IdentityKey& secret) const override { return public_key_of("X25519", secret); }

  // All zeros if it fails, which nobody accepts.
  Signature sign(const IdentityKey& secret, ByteView text) const override {
    Signature signature{};
    std::ranges::copy(sign_ed25519(secret, text), signature.begin());
    return signature;
  }

  bool verify(const IdentityKey& key, ByteView text, ByteView signature) const override {
    return !has_small_order(key) && verify_ed25519(key, text, signature);
  }

  std::optional<Agreed> agree(const IdentityKey& secret, const IdentityKey& key, ByteView info) const override {
    const auto shared = x25519(secret, key);
    const auto agreed = shared ? hkdf(*shared, info) : std::nullopt;
    if (!agreed) ERR_clear_error();  // TLS on this thread would take the error for its own
    return agreed;
  }

  IdentityKey hash(ByteView bytes) const override {
    IdentityKey sum{};
    const bool is_done = own_sha256() != nullptr &&
                         EVP_Digest(bytes.data(), bytes.size(), sum.data(), nullptr, own_sha256(), nullptr) == 1;
    return is_done ? sum : base::sha256(bytes);
  }
};

}  // namespace

const IdentityCrypto& openssl_identity() {
  static const OpenSslIdentity* const crypto = new OpenSslIdentity;  // a host may outlive static objects
  return *crypto;
}

std::optional<Error> check_openssl_identity() {
  const IdentityCrypto& crypto = openssl_identity();
  const IdentityKey secret{1};
  const ByteView text = as_bytes("test");
  const bool signs = crypto.verify(crypto.signing_key(secret), text, crypto.sign(secret, text));
  if (signs && crypto.agree(secret, crypto.exchange_key(secret), text)) return std::nullopt;
  return Error{
      Errc::io,
      std::string("identities need ") + (signs ? "X25519 and HKDF" : "Ed25519") + ", which this OpenSSL lacks",
      "install an OpenSSL 3 with its default provider"};
}

}  // namespace hearsay::net
