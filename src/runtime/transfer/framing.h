// Turns messages into the bytes of a connection, and back (docs/protocol/files.md).
//
// Each side begins with a preamble that has a random salt. If the cluster has keys, each direction gets a key of
// its own, made from the sender's primary key and both salts, and messages are numbered. So a recorded connection
// cannot be played again, and large files do not use up the nonces of the cluster's key.
#pragma once

#include <array>
#include <optional>

#include "hearsay/aead.h"
#include "membership/engine/secrets.h"
#include "wire/files.h"

namespace hearsay::transfer {

class Framing {
 public:
  using Salt = std::array<std::uint8_t, 16>;
  // The longest message with its length and tag.
  static constexpr std::size_t kFrameBytesMax = 4 + wire::kFileMessageBytesMax + kTagBytes;

  Framing(engine::Secrets secrets, const Salt& salt, Aead& aead)
      : secrets_(std::move(secrets)), salt_(salt), aead_(aead) {}

  void write_preamble(Bytes& out) const;
  // True when the peer's preamble has come.
  bool is_ready() const { return peer_salt_.has_value(); }
  // REQUIRES: is_ready()
  void write(const wire::FileMessage& message, Bytes& out);

  struct Taken {
    std::size_t bytes = 0;  // 0: more must come first
    // None: the preamble, or a message of a later version. Its views are valid until the next call.
    std::optional<wire::FileMessage> message{};
  };
  // Reads the next thing from the front of what has arrived. Errors are final.
  wire::Decoded<Taken> read(ByteView arrived);

 private:
  bool seals() const { return !secrets_.keys.empty() && secrets_.verify_outgoing; }
  wire::Decoded<Taken> read_preamble(ByteView arrived);
  bool open(ByteView sealed);

  engine::Secrets secrets_;  // with identities, the preamble adds the key of this pair
  const Salt salt_;
  Aead& aead_;
  std::optional<Salt> peer_salt_;
  bool peer_seals_ = false;
  wire::FileHash send_key_{};
  std::optional<wire::FileHash> receive_key_;  // none: no message has shown yet which key the peer uses
  std::uint64_t sent_ = 0;
  std::uint64_t received_ = 0;
  Bytes plain_;
};

}  // namespace hearsay::transfer
