#include "runtime/net/seal.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <system_error>
#include <utility>

#include "base/check.h"
#include "runtime/net/own_openssl.h"

namespace hearsay::net {

struct OpenSslAead::Context {
  std::array<std::uint8_t, 32> key{};
  std::size_t key_bytes = 0;
  Direction direction = Direction::seal;
  std::uint64_t last_use = 0;
  EVP_CIPHER_CTX* evp = nullptr;

  Context() = default;
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;
  Context(Context&& other) noexcept { swap(other); }
  Context& operator=(Context&& other) noexcept {
    swap(other);
    return *this;
  }
  ~Context() {
    EVP_CIPHER_CTX_free(evp);
    OPENSSL_cleanse(key.data(), key.size());
  }

  void swap(Context& other) noexcept {
    std::swap(key, other.key);
    std::swap(key_bytes, other.key_bytes);
    std::swap(direction, other.direction);
    std::swap(last_use, other.last_use);
    std::swap(evp, other.evp);
  }
  bool is_for(ByteView wanted, Direction way) const {
    return direction == way && key_bytes == wanted.size() && std::equal(wanted.begin(), wanted.end(), key.begin());
  }
};

OpenSslAead::OpenSslAead() = default;

OpenSslAead::~OpenSslAead() = default;

std::size_t OpenSslAead::contexts() const { return contexts_.size(); }

EVP_CIPHER_CTX* OpenSslAead::context_for(ByteView key, Direction direction) {
  if (++uses_ % kIdleUses == 0)
    std::erase_if(contexts_, [this](const Context& context) { return uses_ - context.last_use > kIdleUses; });
  for (auto& context : contexts_) {
    if (!context.is_for(key, direction)) continue;
    context.last_use = uses_;
    return context.evp;
  }

  const auto oldest = std::ranges::min_element(contexts_, {}, &Context::last_use);
  // With a key for each peer, most packets need another one. That is cheap in a context that exists.
  if (contexts_.size() == kContextsMax && oldest->key_bytes == key.size() &&
      EVP_CipherInit_ex2(oldest->evp, nullptr, key.data(), nullptr, direction == Direction::seal ? 1 : 0,
                         nullptr) == 1) {
    std::ranges::copy(key, oldest->key.begin());
    oldest->direction = direction;
    oldest->last_use = uses_;
    return oldest->evp;
  }
  const char* name = key.size() == 16 ? "AES-128-GCM" : key.size() == 24 ? "AES-192-GCM" : "AES-256-GCM";
  const Owned<EVP_CIPHER, EVP_CIPHER_free> cipher(EVP_CIPHER_fetch(own_openssl(), name, nullptr));
  Context made;
  made.evp = EVP_CIPHER_CTX_new();
  if (cipher == nullptr || made.evp == nullptr) return nullptr;
  const int ok = direction == Direction::seal
                     ? EVP_EncryptInit_ex2(made.evp, cipher.get(), key.data(), nullptr, nullptr)
                     : EVP_DecryptInit_ex2(made.evp, cipher.get(), key.data(), nullptr, nullptr);
  if (ok != 1) return nullptr;
  std::copy(key.begin(), key.end(), made.key.begin());
  made.key_bytes = key.size();
  made.direction = direction;
  made.last_use = uses_;

  if (contexts_.size() < kContextsMax) return contexts_.emplace_back(std::move(made)).evp;
  *oldest = std::move(made);
  return oldest->evp;
}

bool OpenSslAead::add_aad(EVP_CIPHER_CTX* context, Direction direction, ByteView aad) {
  if (aad.empty()) return true;
  int written = 0;
  const int bytes = static_cast<int>(aad.size());
  return (direction == Direction::seal ? EVP_EncryptUpdate(context, nullptr, &written, aad.data(), bytes)
                                       : EVP_DecryptUpdate(context, nullptr, &written, aad.data(), bytes)) == 1;
}

bool OpenSslAead::seal(ByteView key, ByteView nonce, ByteView aad, ByteView plain, std::uint8_t* out) {
  CHECK((key.size() == 16 || key.size() == 24 || key.size() == 32) && nonce.size() == kNonceBytes);
  if (plain.size() > INT_MAX || aad.size() > INT_MAX) return false;
  EVP_CIPHER_CTX* context = context_for(key, Direction::seal);
  int written = 0;
  if (context == nullptr || EVP_EncryptInit_ex2(context, nullptr, nullptr, nonce.data(), nullptr) != 1 ||
      !add_aad(context, Direction::seal, aad)) {
    return false;
  }
  if (!plain.empty() &&
      EVP_EncryptUpdate(context, out, &written, plain.data(), static_cast<int>(plain.size())) != 1) {
    return false;
  }
  std::uint8_t* tag = out + plain.size();
  return EVP_EncryptFinal_ex(context, tag, &written) == 1 &&
         EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) == 1;
}

bool OpenSslAead::open(ByteView key, ByteView nonce, ByteView aad, ByteView sealed, std::uint8_t* out) {
  CHECK((key.size() == 16 || key.size() == 24 || key.size() == 32) && nonce.size() == kNonceBytes);
  CHECK(sealed.size() >= kTagBytes);
  if (sealed.size() > INT_MAX || aad.size() > INT_MAX) return false;
  EVP_CIPHER_CTX* context = context_for(key, Direction::open);
  int written = 0;
  if (context == nullptr || EVP_DecryptInit_ex2(context, nullptr, nullptr, nonce.data(), nullptr) != 1 ||
      !add_aad(context, Direction::open, aad)) {
    return false;
  }
  const std::size_t plain_bytes = sealed.size() - kTagBytes;
  std::array<std::uint8_t, kTagBytes> tag;
  std::memcpy(tag.data(), sealed.data() + plain_bytes, kTagBytes);
  if (plain_bytes != 0 &&
      EVP_DecryptUpdate(context, out, &written, sealed.data(), static_cast<int>(plain_bytes)) != 1) {
    return false;
  }
  std::array<std::uint8_t, kTagBytes> rest;  // empty with GCM, but OpenSSL wants a buffer
  return EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag.data()) == 1 &&
         EVP_DecryptFinal_ex(context, rest.data(), &written) == 1;
}

void SystemNonces::fill(std::span<std::uint8_t> out) { fill_random(out); }

std::optional<Error> check_random_numbers() {
  std::uint8_t byte = 0;
  // The system call itself, because the C library may answer from numbers that it has got earlier.
  if (::syscall(SYS_getrandom, &byte, 1, 0) == 1 || errno == EINTR) return std::nullopt;
  return Error{Errc::io, "the system gives no random numbers: " + std::generic_category().message(errno),
               "allow the system call getrandom, for example in the seccomp profile"};
}

void fill_random(std::span<std::uint8_t> out) {
  while (!out.empty()) {
    const ssize_t got = ::getrandom(out.data(), out.size(), 0);
    if (got < 0 && errno == EINTR) continue;
    CHECK(got > 0);  // a node without random numbers must not encrypt
    out = out.subspan(static_cast<std::size_t>(got));
  }
}

std::uint64_t random_seed() {
  std::array<std::uint8_t, sizeof(std::uint64_t)> bytes;
  std::uint64_t seed = 0;
  while (seed == 0) {
    fill_random(bytes);
    std::memcpy(&seed, bytes.data(), sizeof seed);
  }
  return seed;
}

}  // namespace hearsay::net
