// Authenticated encryption with OpenSSL, and nonces from the system.
//
// Making an OpenSSL context costs more than encrypting a packet with it. So one context is kept per key and
// direction, and only the nonce changes. For the same reason, nonces are fetched from the system in blocks. We use
// our own OpenSSL library context without a configuration file, so that we and the embedding program do not change
// each other's settings.
#pragma once

#include <openssl/types.h>

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "hearsay/aead.h"

namespace hearsay::net {

// AES-GCM. Belongs to one thread, whose nodes may share it.
class OpenSslAead final : public Aead {
 public:
  // At most this many contexts are kept; the least recently used one is dropped. Twice the longest keyring (16).
  static constexpr std::size_t kContextsMax = 32;

  OpenSslAead();
  ~OpenSslAead() override;
  OpenSslAead(const OpenSslAead&) = delete;
  OpenSslAead& operator=(const OpenSslAead&) = delete;

  bool seal(ByteView key, ByteView nonce, ByteView aad, ByteView plain, std::uint8_t* out) override;
  bool open(ByteView key, ByteView nonce, ByteView aad, ByteView sealed, std::uint8_t* out) override;

  std::size_t contexts() const;

 private:
  enum class Direction : std::uint8_t { seal, open };
  struct Context;
  // Null if OpenSSL lacks the cipher or has no memory.
  EVP_CIPHER_CTX* context_for(ByteView key, Direction direction);
  static bool add_aad(EVP_CIPHER_CTX* context, Direction direction, ByteView aad);

  OSSL_LIB_CTX* library_ = nullptr;  // made for the first key
  OSSL_PROVIDER* provider_ = nullptr;
  std::vector<Context> contexts_;
  std::uint64_t uses_ = 0;
};

// Random numbers from the system's generator, fetched 256 nonces at a time. Belongs to one thread. Do not use it
// across a fork: parent and child would use the same nonces.
class SystemNonces final : public NonceSource {
 public:
  void fill(std::span<std::uint8_t> out) override;

 private:
  std::array<std::uint8_t, 256 * kNonceBytes> block_{};
  std::size_t used_ = block_.size();
};

// Fills `out` with the system's random numbers.
void fill_random(std::span<std::uint8_t> out);
// A random seed, never 0.
std::uint64_t random_seed();

}  // namespace hearsay::net
