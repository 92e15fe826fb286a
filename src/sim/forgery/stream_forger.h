// The cipher of a member whose machine a thief controls. It notes the keys, so that the thief can replace what the
// member has sealed for a stream.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "hearsay/aead.h"
#include "wire/memberlist.h"

namespace hearsay::sim {

class StreamForger final : public Aead {
 public:
  explicit StreamForger(Aead& cipher) : cipher_(cipher) {}

  bool seal(ByteView key, ByteView nonce, ByteView aad, ByteView plain, std::uint8_t* out) override;
  bool open(ByteView key, ByteView nonce, ByteView aad, ByteView sealed, std::uint8_t* out) override {
    return cipher_.open(key, nonce, aad, sealed, out);
  }

  // Returns the encoded message to send in its place, if any.
  using Lie = std::function<std::optional<Bytes>(const wire::StreamMessage&)>;
  // `written`: what the member writes on a stream. It stays as it is unless it is a pair frame that was just
  // sealed.
  void rewrite(Bytes& written, const Lie& lie);

 private:
  struct Sealed {
    Bytes key, nonce, aad, plain;
  };
  Aead& cipher_;
  std::deque<Sealed> latest_;
};

}  // namespace hearsay::sim
