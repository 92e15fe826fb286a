// Authenticated encryption with OpenSSL, and nonces from the system.
//
// Making an OpenSSL context costs more than encrypting a packet with it. So one context is kept per key and
// direction, and only the nonce changes.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "hearsay/aead.h"
#include "hearsay/result.h"

namespace hearsay::net {

// AES-GCM. Belongs to one thread, whose nodes may share it.
class OpenSslAead final : public Aead {
 public:
  // At most this many contexts are kept; the least recently used one is dropped. Twice the longest keyring (16).
  static constexpr std::size_t kContextsMax = 32;
  // So is one that has rested while others were used this often. A key that its owner has erased must not stay
  // here.
  static constexpr std::uint64_t kIdleUses = 1024;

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

  std::vector<Context> contexts_;
  std::uint64_t uses_ = 0;
};

// Asks the system for each nonce. Nonces that were fetched ahead would be used twice after a fork, or when a
// snapshot of the machine is resumed. Linux 5.18 and later reseeds its generator then.
class SystemNonces final : public NonceSource {
 public:
  void fill(std::span<std::uint8_t> out) override;
};

// The error if the system gives no random numbers, as under a strict seccomp filter.
std::optional<Error> check_random_numbers();
// Fills `out` with the system's random numbers. REQUIRES: it gives some.
void fill_random(std::span<std::uint8_t> out);
// A random seed, never 0.
std::uint64_t random_seed();

}  // namespace hearsay::net
