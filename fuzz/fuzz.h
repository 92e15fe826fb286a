// Shared by all fuzz targets. Each one is the libFuzzer entry point of one decoder, and fails by REQUIRE.
#pragma once

#include <cstdlib>

#include "hearsay/aead.h"
#include "hearsay/bytes.h"

#define REQUIRE(condition) \
  do {                     \
    if (!(condition)) {    \
      std::abort();        \
    }                      \
  } while (false)

namespace hearsay::fuzz {

inline bool same(ByteView a, ByteView b) { return as_text(a) == as_text(b); }

// Copies exactly these bytes, so that the sanitizer notices every read beyond them.
inline Bytes exact(ByteView bytes) { return to_bytes(bytes); }

// Does not hide the bytes, so that the fuzzer can get past the encryption. The tag is the key's first byte, 16
// times.
class GlassAead : public Aead {
 public:
  bool seal(ByteView key, ByteView, ByteView, ByteView plain, std::uint8_t* out) override {
    for (std::size_t i = 0; i < plain.size(); ++i) out[i] = plain[i];
    for (std::size_t i = 0; i < kTagBytes; ++i) out[plain.size() + i] = key[0];
    return true;
  }
  bool open(ByteView key, ByteView, ByteView, ByteView sealed, std::uint8_t* out) override {
    const ByteView plain = sealed.first(sealed.size() - kTagBytes);
    for (std::size_t i = 0; i < plain.size(); ++i) out[i] = plain[i];
    for (const std::uint8_t byte : sealed.last(kTagBytes)) {
      if (byte != key[0]) return false;
    }
    return true;
  }
};

class ZeroNonces : public NonceSource {
 public:
  void fill(std::span<std::uint8_t> out) override {
    for (std::uint8_t& byte : out) byte = 0;
  }
};

}  // namespace hearsay::fuzz
