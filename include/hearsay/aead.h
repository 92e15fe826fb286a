// The interface for encryption. The driver provides authenticated encryption and random nonces, because a real
// implementation (OpenSSL, in runtime/net) needs files, the environment and clocks, which the core must not use.
#pragma once

#include "hearsay/bytes.h"

namespace hearsay {

inline constexpr std::size_t kNonceBytes = 12;
inline constexpr std::size_t kTagBytes = 16;

// AES-GCM with keys of 16, 24 or 32 bytes, nonces of 12 bytes and tags of 16 bytes. One object belongs to one
// thread.
class Aead {
 public:
  virtual ~Aead() = default;
  // Writes the ciphertext and then the tag to out[0 .. plain.size() + kTagBytes). `out` may be plain.data(). False:
  // the implementation failed, and `out` is garbage. REQUIRES: key is 16, 24 or 32 bytes; nonce is kNonceBytes.
  virtual bool seal(ByteView key, ByteView nonce, ByteView aad, ByteView plain, std::uint8_t* out) = 0;
  // Writes the plaintext to out[0 .. sealed.size() - kTagBytes). False: not authentic, and `out` is garbage.
  // REQUIRES: sealed.size() >= kTagBytes.
  virtual bool open(ByteView key, ByteView nonce, ByteView aad, ByteView sealed, std::uint8_t* out) = 0;
};

// Fills buffers with numbers for nonces. With real sockets they are unpredictable and never repeat; in the
// simulator they depend on the seed.
class NonceSource {
 public:
  virtual ~NonceSource() = default;
  virtual void fill(std::span<std::uint8_t> out) = 0;
};

}  // namespace hearsay
