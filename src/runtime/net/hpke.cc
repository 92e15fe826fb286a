#include "runtime/net/hpke.h"

#include <openssl/core_names.h>

#include <initializer_list>

#include "base/wipe.h"
#include "runtime/net/x25519.h"

namespace hearsay::net {
namespace {

// A secret that lives only during one agreement.
struct Intermediate {
  IdentityKey bytes{};
  ~Intermediate() { base::wipe(bytes); }
};

// The RFC's LabeledExtract and LabeledExpand (section 4), for results of 32 bytes.
class LabeledHkdf {
 public:
  // Of the KEM, DHKEM(X25519, HKDF-SHA256); and of the whole suite, with HKDF-SHA256 and for export only.
  static constexpr std::string_view kKem{"KEM\x00\x20", 5};
  static constexpr std::string_view kSuite{"HPKE\x00\x20\x00\x01\xff\xff", 10};
  using Parts = std::initializer_list<ByteView>;

  LabeledHkdf() {
    const Owned<EVP_MAC, EVP_MAC_free> kind(EVP_MAC_fetch(own_openssl(), "HMAC", nullptr));
    hmac_.reset(kind == nullptr ? nullptr : EVP_MAC_CTX_new(kind.get()));
    char digest[] = "SHA256";
    const OSSL_PARAM parameters[] = {OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
                                     OSSL_PARAM_construct_end()};
    is_good_ = hmac_ != nullptr && EVP_MAC_CTX_set_params(hmac_.get(), parameters) == 1;
  }

  // False: a step has failed, so all results are worthless.
  bool is_good() const { return is_good_; }

  // An empty salt is the same as one of zeros.
  Intermediate extract(std::string_view suite, const Intermediate& salt, std::string_view label, Parts input) {
    begin(salt);
    add({as_bytes(kVersion), as_bytes(suite), as_bytes(label)});
    add(input);
    return finish();
  }
  Intermediate expand(std::string_view suite, const Intermediate& key, std::string_view label, Parts info) {
    constexpr std::uint8_t kLength[] = {0, sizeof(IdentityKey)};
    constexpr std::uint8_t kFirstBlock[] = {1};
    begin(key);
    add({kLength, as_bytes(kVersion), as_bytes(suite), as_bytes(label)});
    add(info);
    add({kFirstBlock});
    return finish();
  }

 private:
  static constexpr std::string_view kVersion = "HPKE-v1";

  void begin(const Intermediate& key) {
    is_good_ = is_good_ && EVP_MAC_init(hmac_.get(), key.bytes.data(), key.bytes.size(), nullptr) == 1;
  }
  void add(Parts parts) {
    for (const ByteView part : parts)
      is_good_ = is_good_ && EVP_MAC_update(hmac_.get(), part.data(), part.size()) == 1;
  }
  Intermediate finish() {
    Intermediate result;
    std::size_t written = 0;
    is_good_ = is_good_ && EVP_MAC_final(hmac_.get(), result.bytes.data(), &written, result.bytes.size()) == 1;
    return result;
  }

  Owned<EVP_MAC_CTX, EVP_MAC_CTX_free> hmac_;
  bool is_good_ = false;
};

// What both sides know after their two multiplications.
struct Exchanged {
  std::optional<IdentityKey> with_new_key;
  std::optional<IdentityKey> with_sender;
  const IdentityKey& encapsulated;
  const IdentityKey& receiver;
  const IdentityKey& sender;

  ~Exchanged() {
    if (with_new_key) base::wipe(*with_new_key);
    if (with_sender) base::wipe(*with_sender);
  }
};

// ExtractAndExpand (section 4.1), KeySchedule (5.1) and Export (5.3).
std::optional<IdentityCrypto::Agreed> exported_keys(const Exchanged& exchanged, ByteView info) {
  if (!exchanged.with_new_key || !exchanged.with_sender) return std::nullopt;
  constexpr auto kKem = LabeledHkdf::kKem;
  constexpr auto kSuite = LabeledHkdf::kSuite;
  constexpr std::uint8_t kModeAuth[] = {2};
  constexpr std::uint8_t kSecondContext[] = {0};

  LabeledHkdf hkdf;
  const auto extracted = hkdf.extract(kKem, {}, "eae_prk", {*exchanged.with_new_key, *exchanged.with_sender});
  const auto shared =
      hkdf.expand(kKem, extracted, "shared_secret", {exchanged.encapsulated, exchanged.receiver, exchanged.sender});
  const auto psk_id_hash = hkdf.extract(kSuite, {}, "psk_id_hash", {});
  const auto info_hash = hkdf.extract(kSuite, {}, "info_hash", {info});
  const auto secret = hkdf.extract(kSuite, shared, "secret", {});
  const auto exporter = hkdf.expand(kSuite, secret, "exp", {kModeAuth, psk_id_hash.bytes, info_hash.bytes});
  const auto first = hkdf.expand(kSuite, exporter, "sec", {});
  const auto second = hkdf.expand(kSuite, exporter, "sec", {kSecondContext});
  if (!hkdf.is_good()) return std::nullopt;
  return IdentityCrypto::Agreed{first.bytes, second.bytes};
}

}  // namespace

std::optional<IdentityCrypto::SessionStart> hpke_start(const IdentityCrypto::KeyPair& sender,
                                                       const IdentityKey& new_secret, const IdentityKey& receiver,
                                                       ByteView info) {
  const auto new_key = X25519Key::of_secret(new_secret);
  const auto encapsulated = new_key.public_key();
  if (!encapsulated) return std::nullopt;
  const auto peer = X25519Key::of_public(receiver);
  const auto keys = exported_keys({new_key.shared_with(peer), X25519Key::of_pair(sender).shared_with(peer),
                                   *encapsulated, receiver, sender.key},
                                  info);
  if (!keys) return std::nullopt;
  return IdentityCrypto::SessionStart{*encapsulated, *keys};
}

std::optional<IdentityCrypto::Agreed> hpke_accept(const IdentityCrypto::KeyPair& receiver,
                                                  const IdentityKey& encapsulated, const IdentityKey& sender,
                                                  ByteView info) {
  const auto own = X25519Key::of_pair(receiver);
  return exported_keys({own.shared_with(X25519Key::of_public(encapsulated)),
                        own.shared_with(X25519Key::of_public(sender)), encapsulated, receiver.key, sender},
                       info);
}

}  // namespace hearsay::net
