// Turns messages into the bytes of a connection, and back (docs/protocol/files.md).
//
// Each side begins with a preamble that has a random salt. If the cluster has keys, each direction gets a key of
// its own, made from the sender's primary key and both salts, and messages are numbered. So a recorded connection
// cannot be played again, and large files do not use up the nonces of the cluster's key.
//
// With identities, both sides then send a key that they have made for this connection, so that it has forward
// secrecy. A mark in the salt announces that, and cannot be removed without changing the connection's keys.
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
  // The longest message with its length, nonce and tag.
  static constexpr std::size_t kFrameBytesMax = 4 + kNonceBytes + wire::kFileMessageBytesMax + kTagBytes;

  Framing(engine::Secrets secrets, const Salt& salt, Aead& aead);
  Framing(const Framing&) = delete;
  Framing& operator=(const Framing&) = delete;
  ~Framing();

  void write_preamble(Bytes& out) const;
  // Appends our new key once, if the peer's preamble has asked for it. False: there was nothing to write.
  bool write_new_key(Bytes& out);
  // True when the keys of the connection are known.
  bool is_ready() const { return stage_ == Stage::messages; }
  // False: it cannot be encrypted. REQUIRES: is_ready()
  bool write(const wire::FileMessage& message, Bytes& out);

  struct Taken {
    std::size_t bytes = 0;  // 0: more must come first
    // None: the preamble, or a message of a later version. Its views are valid until the next call.
    std::optional<wire::FileMessage> message{};
  };
  // Reads the next thing from the front of what has arrived. Errors are final.
  wire::Decoded<Taken> read(ByteView arrived);

 private:
  enum class Stage : std::uint8_t { preamble, new_key, messages };

  bool seals() const { return !secrets_.keys.empty() && secrets_.verify_outgoing; }
  wire::Decoded<Taken> read_preamble(ByteView arrived);
  wire::Decoded<Taken> read_new_key(ByteView arrived);
  wire::Decoded<Taken> become_ready(std::size_t taken);
  bool open(ByteView sealed);

  engine::Secrets secrets_;  // with identities, the preamble adds the key of this pair
  Salt salt_;
  Aead& aead_;
  Stage stage_ = Stage::preamble;
  Salt peer_salt_{};
  std::optional<IdentityCrypto::KeyPair> new_key_;  // none: the connection has no forward secrecy
  bool has_written_new_key_ = false;
  bool peer_seals_ = false;
  wire::FileHash send_key_{};
  std::optional<wire::FileHash> receive_key_;  // none: no message has shown yet which key the peer uses
  std::uint64_t sent_ = 0;
  std::uint64_t received_ = 0;
  Bytes plain_;
};

}  // namespace hearsay::transfer
