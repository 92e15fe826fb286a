#include "runtime/net/identity_crypto.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <algorithm>
#include <bit>

#include "base/sha256.h"
#include "runtime/net/hpke.h"
#include "runtime/net/own_openssl.h"
#include "runtime/net/signature.h"
#include "runtime/net/x25519.h"

namespace hearsay::net {
namespace {

// TLS on this thread would take an error that is left in OpenSSL's queue for its own.
template <class T>
std::optional<T> without_queued_errors(std::optional<T> result) {
  if (!result) ERR_clear_error();
  return result;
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
  // These two give all zeros if they fail, which no certificate accepts.
  IdentityKey signing_key(const IdentityKey& secret) const override {
    const Owned<EVP_PKEY, EVP_PKEY_free> loaded(
        EVP_PKEY_new_raw_private_key_ex(own_openssl(), "ED25519", nullptr, secret.data(), secret.size()));
    IdentityKey key{};
    std::size_t bytes = key.size();
    const bool is_done = loaded != nullptr && EVP_PKEY_get_raw_public_key(loaded.get(), key.data(), &bytes) == 1;
    return is_done ? key : IdentityKey{};
  }
  IdentityKey exchange_key(const IdentityKey& secret) const override {
    return X25519Key::of_secret(secret).public_key().value_or(IdentityKey{});
  }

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
    const auto shared = X25519Key::of_secret(secret).shared_with(X25519Key::of_public(key));
    return without_queued_errors(shared ? hkdf(*shared, info) : std::nullopt);
  }

  bool has_sessions() const override { return true; }
  std::optional<SessionStart> start_session(const KeyPair& sender, const IdentityKey& new_secret,
                                            const IdentityKey& receiver, ByteView info) const override {
    return without_queued_errors(hpke_start(sender, new_secret, receiver, info));
  }
  std::optional<Agreed> accept_session(const KeyPair& receiver, const IdentityKey& encapsulated,
                                       const IdentityKey& sender, ByteView info) const override {
    return without_queued_errors(hpke_accept(receiver, encapsulated, sender, info));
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
