#include "runtime/net/signature.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include <cerrno>
#include <chrono>
#include <system_error>

#include "base/base64.h"
#include "hearsay/kv_signed.h"
#include "runtime/net/own_openssl.h"

namespace hearsay::net {

namespace {

constexpr std::size_t kPublicBytes = 32;
constexpr std::size_t kSignatureBytes = 64;

// For PBKDF2 with SHA-256, as OWASP recommends.
constexpr int kPassphraseRounds = 600'000;
constexpr int kSaltBytes = 16;

using Key = Owned<EVP_PKEY, EVP_PKEY_free>;
using Digest = Owned<EVP_MD_CTX, EVP_MD_CTX_free>;
using File = Owned<BIO, BIO_free_all>;

// OpenSSL may call back several times for one key, but a person is asked only once.
struct PassphraseQuestion {
  const Signer::AskPassphrase& ask;
  std::optional<Result<std::string>> answer{};
};

int copy_passphrase(char* out, int room, int /*is_for_writing*/, void* data) {
  auto& question = *static_cast<PassphraseQuestion*>(data);
  if (!question.answer && question.ask) question.answer = question.ask();
  if (!question.answer)
    question.answer =
        Result<std::string>(fail(Errc::invalid_argument, "the key has a password", "use one without"));
  if (!*question.answer || std::ssize(**question.answer) > room) return -1;
  return static_cast<int>((*question.answer)->copy(out, (*question.answer)->size()));
}

bool write_encrypted(BIO* out, PKCS8_PRIV_KEY_INFO* key, std::string_view passphrase) {
  const Owned<EVP_CIPHER, EVP_CIPHER_free> cipher(EVP_CIPHER_fetch(own_openssl(), "AES-256-CBC", nullptr));
  if (cipher == nullptr) return false;
  const Owned<X509_SIG, X509_SIG_free> encrypted(
      PKCS8_encrypt_ex(-1, cipher.get(), passphrase.data(), static_cast<int>(passphrase.size()), nullptr,
                       kSaltBytes, kPassphraseRounds, key, own_openssl(), nullptr));
  return encrypted != nullptr && PEM_write_bio_PKCS8(out, encrypted.get()) == 1;
}

}  // namespace

bool verify_ed25519(ByteView public_key, ByteView text, ByteView signature) {
  if (public_key.size() != kPublicBytes || signature.size() != kSignatureBytes) return false;
  const Key key(
      EVP_PKEY_new_raw_public_key_ex(own_openssl(), "ED25519", nullptr, public_key.data(), public_key.size()));
  const Digest digest(EVP_MD_CTX_new());
  return key != nullptr && digest != nullptr &&
         EVP_DigestVerifyInit_ex(digest.get(), nullptr, nullptr, own_openssl(), nullptr, key.get(), nullptr) == 1 &&
         EVP_DigestVerify(digest.get(), signature.data(), signature.size(), text.data(), text.size()) == 1;
}

Bytes sign_ed25519(ByteView private_key, ByteView text) {
  const Key key(
      EVP_PKEY_new_raw_private_key_ex(own_openssl(), "ED25519", nullptr, private_key.data(), private_key.size()));
  const Digest digest(EVP_MD_CTX_new());
  Bytes signature(kSignatureBytes);
  std::size_t bytes = signature.size();
  const bool is_done =
      key != nullptr && digest != nullptr &&
      EVP_DigestSignInit_ex(digest.get(), nullptr, nullptr, own_openssl(), nullptr, key.get(), nullptr) == 1 &&
      EVP_DigestSign(digest.get(), signature.data(), &bytes, text.data(), text.size()) == 1;
  return is_done ? signature : Bytes();
}

Result<std::string> make_signing_key(std::string_view passphrase) {
  const Key key(EVP_PKEY_Q_keygen(own_openssl(), nullptr, "ED25519"));
  const Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> plain(key == nullptr ? nullptr
                                                                                  : EVP_PKEY2PKCS8(key.get()));
  const File out(BIO_new(BIO_s_mem()));
  const bool is_done = plain != nullptr && out != nullptr &&
                       (passphrase.empty() ? PEM_write_bio_PKCS8_PRIV_KEY_INFO(out.get(), plain.get()) == 1
                                           : write_encrypted(out.get(), plain.get(), passphrase));
  if (!is_done) return fail(Errc::io, "OpenSSL cannot make a key", "check that it is installed correctly");
  std::string text(BIO_ctrl_pending(out.get()), '\0');
  BIO_read(out.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

Result<Signer> Signer::load(const std::string& path, const AskPassphrase& ask) {
  const File file(BIO_new_file(path.c_str(), "r"));
  if (file == nullptr) {
    return fail(Errc::io, "cannot read " + path + ": " + std::system_category().message(errno),
                "make a key: openssl genpkey -algorithm ed25519 -out " + path);
  }
  PassphraseQuestion question{ask};
  const Key key(
      PEM_read_bio_PrivateKey_ex(file.get(), nullptr, &copy_passphrase, &question, own_openssl(), nullptr));
  if (key == nullptr && question.answer) {
    if (*question.answer) return fail(Errc::invalid_argument, "the passphrase does not open " + path, "try again");
    const Error& error = question.answer->error();
    return fail(error.code, path + ": " + error.cause, error.cure);
  }
  std::size_t private_bytes = kPublicBytes;
  std::size_t public_bytes = kPublicBytes;
  Bytes private_key(private_bytes);
  Bytes public_key(public_bytes);
  if (key == nullptr || EVP_PKEY_is_a(key.get(), "ED25519") != 1 ||
      EVP_PKEY_get_raw_private_key(key.get(), private_key.data(), &private_bytes) != 1 ||
      EVP_PKEY_get_raw_public_key(key.get(), public_key.data(), &public_bytes) != 1) {
    return fail(Errc::invalid_argument, path + " holds no private Ed25519 key",
                "make one: openssl genpkey -algorithm ed25519 -out me.pem");
  }
  return Signer(std::move(private_key), std::move(public_key));
}

Result<std::string> Signer::sign_value(std::string_view key, std::optional<std::string_view> value) const {
  const std::chrono::nanoseconds now = std::chrono::system_clock::now().time_since_epoch();
  const std::string signer = base::to_base64(public_key_);
  SignedValue made{static_cast<std::uint64_t>(now.count()), signer, {}, !value, value.value_or("")};
  const Bytes signature = sign(as_bytes(text_to_sign(key, made)));
  if (signature.empty()) return fail(Errc::io, "OpenSSL cannot sign", "check that it is installed correctly");
  const std::string text = base::to_base64(signature);
  made.signature = text;
  return write_signed(made);
}

}  // namespace hearsay::net
