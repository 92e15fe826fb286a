#include "runtime/net/signature.h"

#include <openssl/evp.h>
#include <openssl/pem.h>

#include <cerrno>
#include <chrono>
#include <memory>
#include <system_error>

#include "base/base64.h"
#include "hearsay/kv_signed.h"

namespace hearsay::net {

namespace {

constexpr std::size_t kPublicBytes = 32;
constexpr std::size_t kSignatureBytes = 64;

template <auto free>
struct Free {
  template <class T>
  void operator()(T* what) const {
    free(what);
  }
};
using Key = std::unique_ptr<EVP_PKEY, Free<&EVP_PKEY_free>>;
using Digest = std::unique_ptr<EVP_MD_CTX, Free<&EVP_MD_CTX_free>>;
using File = std::unique_ptr<BIO, Free<&BIO_free_all>>;

}  // namespace

bool verify_ed25519(ByteView public_key, ByteView text, ByteView signature) {
  if (public_key.size() != kPublicBytes || signature.size() != kSignatureBytes) return false;
  const Key key(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, public_key.data(), public_key.size()));
  const Digest digest(EVP_MD_CTX_new());
  return key != nullptr && digest != nullptr &&
         EVP_DigestVerifyInit(digest.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
         EVP_DigestVerify(digest.get(), signature.data(), signature.size(), text.data(), text.size()) == 1;
}

Result<Signer> Signer::load(const std::string& path) {
  const File file(BIO_new_file(path.c_str(), "r"));
  if (file == nullptr) {
    return fail(Errc::io, "cannot read " + path + ": " + std::system_category().message(errno),
                "make a key: openssl genpkey -algorithm ed25519 -out " + path);
  }
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const Key key(PEM_read_bio_PrivateKey(file.get(), nullptr, no_password, nullptr));
  std::size_t private_bytes = kPublicBytes;
  std::size_t public_bytes = kPublicBytes;
  Bytes private_key(private_bytes);
  Bytes public_key(public_bytes);
  if (key == nullptr || EVP_PKEY_get_id(key.get()) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_private_key(key.get(), private_key.data(), &private_bytes) != 1 ||
      EVP_PKEY_get_raw_public_key(key.get(), public_key.data(), &public_bytes) != 1) {
    return fail(Errc::invalid_argument, path + " holds no private Ed25519 key without a password",
                "make one: openssl genpkey -algorithm ed25519 -out me.pem");
  }
  return Signer(std::move(private_key), std::move(public_key));
}

Bytes Signer::sign(ByteView text) const {
  const Key key(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, private_key_.data(), private_key_.size()));
  const Digest digest(EVP_MD_CTX_new());
  Bytes signature(kSignatureBytes);
  std::size_t bytes = signature.size();
  const bool done = key != nullptr && digest != nullptr &&
                    EVP_DigestSignInit(digest.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
                    EVP_DigestSign(digest.get(), signature.data(), &bytes, text.data(), text.size()) == 1;
  return done ? signature : Bytes();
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
