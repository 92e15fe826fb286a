#include "runtime/net/identity_crypto.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <algorithm>
#include <bit>
#include <memory>

#include "base/check.h"
#include "runtime/net/signature.h"

namespace hearsay::net {
namespace {

template <class T>
std::unique_ptr<T, void (*)(T*)> owned(T* made, void (*free)(T*)) {
  CHECK(made != nullptr);  // OpenSSL has no memory, or lacks the algorithm
  return {made, free};
}

auto load_secret(int type, const IdentityKey& secret) {
  return owned(EVP_PKEY_new_raw_private_key(type, nullptr, secret.data(), secret.size()), EVP_PKEY_free);
}

IdentityKey public_key_of(int type, const IdentityKey& secret) {
  IdentityKey key{};
  std::size_t bytes = key.size();
  CHECK(EVP_PKEY_get_raw_public_key(load_secret(type, secret).get(), key.data(), &bytes) == 1);
  return key;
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
  IdentityKey signing_key(const IdentityKey& secret) const override {
    return public_key_of(EVP_PKEY_ED25519, secret);
  }
  IdentityKey exchange_key(const IdentityKey& secret) const override {
    return public_key_of(EVP_PKEY_X25519, secret);
  }

  Signature sign(const IdentityKey& secret, ByteView text) const override {
    const auto key = load_secret(EVP_PKEY_ED25519, secret);
    const auto context = owned(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    Signature signature{};
    std::size_t bytes = signature.size();
    CHECK(EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
          EVP_DigestSign(context.get(), signature.data(), &bytes, text.data(), text.size()) == 1);
    return signature;
  }

  bool verify(const IdentityKey& key, ByteView text, ByteView signature) const override {
    return !has_small_order(key) && verify_ed25519(key, text, signature);
  }

  std::optional<Agreed> agree(const IdentityKey& secret, const IdentityKey& key, ByteView info) const override {
    const auto own = load_secret(EVP_PKEY_X25519, secret);
    const auto peer =
        owned(EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, key.data(), key.size()), EVP_PKEY_free);
    const auto exchange = owned(EVP_PKEY_CTX_new(own.get(), nullptr), EVP_PKEY_CTX_free);
    IdentityKey shared{};
    std::size_t bytes = shared.size();
    if (EVP_PKEY_derive_init(exchange.get()) != 1 || EVP_PKEY_derive_set_peer(exchange.get(), peer.get()) != 1 ||
        EVP_PKEY_derive(exchange.get(), shared.data(), &bytes) != 1) {
      ERR_clear_error();  // TLS on this thread would take it for its own
      return std::nullopt;
    }
    const auto hkdf = owned(EVP_KDF_CTX_new(owned(EVP_KDF_fetch(nullptr, "HKDF", nullptr), EVP_KDF_free).get()),
                            EVP_KDF_CTX_free);
    char digest[] = "SHA256";
    Bytes text = to_bytes(info);
    const OSSL_PARAM parameters[] = {
        OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, shared.data(), shared.size()),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, text.data(), text.size()),
        OSSL_PARAM_construct_end()};
    std::array<std::uint8_t, sizeof(Agreed)> derived{};
    CHECK(EVP_KDF_derive(hkdf.get(), derived.data(), derived.size(), parameters) == 1);
    return std::bit_cast<Agreed>(derived);
  }

  IdentityKey hash(ByteView bytes) const override {
    IdentityKey sum{};
    CHECK(EVP_Digest(bytes.data(), bytes.size(), sum.data(), nullptr, EVP_sha256(), nullptr) == 1);
    return sum;
  }
};

}  // namespace

const IdentityCrypto& openssl_identity() {
  static const OpenSslIdentity* const crypto = new OpenSslIdentity;  // a host may outlive static objects
  return *crypto;
}

}  // namespace hearsay::net
