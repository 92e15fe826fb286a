// What surrounds messages: label, encryption, checksum, compression, compound.
//
// A datagram, outside in:  [label] [version nonce sealed( ] [crc( ] [compressed( ] [compound( ] message...
// A stream, outside in:    [label] [10 length version nonce sealed( ] [compressed( ] message
// (memberlist net.go, security.go, label.go, util.go; layouts in docs/protocol/memberlist.md)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/byte_io.h"
#include "hearsay/aead.h"
#include "hearsay/bytes.h"
#include "wire/decode_error.h"
#include "wire/inflation_budget.h"
#include "wire/memberlist.h"
#include "wire/pair_frame.h"

namespace hearsay::wire {

using base::ByteWriter;

inline constexpr std::size_t kDatagramBytesMax = 65535;
inline constexpr std::size_t kCompoundPartsMax = 255;
inline constexpr unsigned kNestingMax = 4;
// For all compressed parts of one datagram together. A peer compresses what fitted into a datagram before; only a
// user message that is sent alone can be longer.
inline constexpr std::size_t kDatagramInflatedMax = 1u << 20;
// What encryption version 1 adds to a datagram: version, nonce, tag.
inline constexpr std::size_t kSealBytes = 1 + kNonceBytes + kTagBytes;

// An ordered list of keys: the first one encrypts, all decrypt (memberlist keyring.go).
class Keyring {
 public:
  static constexpr std::size_t kKeysMax = 16;
  static bool valid_key(ByteView key) { return key.size() == 16 || key.size() == 24 || key.size() == 32; }

  enum class Change : std::uint8_t { done, no_change, bad_key, absent, is_primary, full };
  Change add(ByteView key);     // appends; the first key becomes primary
  Change use(ByteView key);     // moves it to the front; absent if it is not there
  Change remove(ByteView key);  // is_primary if it is the first
  bool empty() const { return keys_.empty(); }
  ByteView primary() const { return keys_.front(); }  // REQUIRES: !empty()
  const std::vector<Bytes>& keys() const { return keys_; }

 private:
  std::vector<Bytes> keys_;
};

// How one frame is sealed. By default, with the keyring.
struct Seal {
  enum class Kind : std::uint8_t {
    keyring,
    clear,  // only on streams
    session,
    permanent_key,  // of the pair; for release 0.4
  };
  Kind kind = Kind::keyring;
  KeyId peer = 0;
  SessionId session = 0;  // the one to use if it is still there
  Binding binding = Binding::datagram;

  bool is_for_pair() const { return peer != 0; }
};

// Who has sealed a pair frame.
struct Sealer {
  KeyId id = 0;  // 0: it is another kind of frame
  std::uint32_t digest = 0;
  Seal::Kind kind = Seal::Kind::keyring;
  SessionId session = 0;  // as in SessionRefusal
  Binding binding_of_answer{};

  Seal reply() const { return {kind, id, session}; }
  bool is_answer_to(const Seal& request) const { return kind == request.kind && id == request.peer; }
};

// Seals and opens pair frames.
class PairKeys {
 public:
  virtual ~PairKeys() = default;
  // Appends the frame. REQUIRES: seal.is_for_pair()
  virtual bool seal(const Seal& seal, ByteView plain, Bytes& out) = 0;
  // Errors: not_opened, replayed.
  virtual Decoded<Sealer> open(ByteView frame, Binding binding, Bytes& plain) = 0;
};

// How this node encrypts and decrypts. It lives as long as the node.
struct Envelope {
  std::string label;  // "" for none
  Keyring keyring;
  Aead* aead = nullptr;           // required if the keyring is not empty
  NonceSource* nonces = nullptr;  // likewise
  bool verify_incoming = true;
  bool verify_outgoing = true;
  bool compression = true;
  std::uint32_t inflated_bytes_max = 40u << 20;
  InflationBudget* inflation = nullptr;  // null: only the size of each message is bounded
  std::uint32_t stream_bytes_max = 20u << 20;

  PairKeys* pairs = nullptr;
  bool pairs_only = false;  // neither the keyring nor plaintext is used

  bool seals() const { return !keyring.empty() && verify_outgoing; }
  // What a datagram of `packet_bytes` can hold besides label and encryption.
  std::size_t datagram_room(std::size_t packet_bytes) const;
};

// ---- datagrams ----

// The messages of one datagram, without wrappers. Reuse it, so that nothing is allocated in steady state.
struct OpenedDatagram {
  std::vector<ByteView> messages;  // into the datagram or into `plain` / `inflated`
  bool sealed = false;             // it was encrypted and authentic
  std::size_t key = 0;             // ... with the key of this number
  Sealer sealer;
  // Parts that could not be unwrapped while others could (a truncated compound).
  std::uint32_t malformed_parts = 0;

  // Memory of open_datagram.
  Bytes plain;
  std::vector<Bytes> inflated;
  std::size_t inflated_used = 0;
};
// Removes label, encryption, checksum, compression and compounds. At most kCompoundPartsMax messages are kept; the
// rest counts as malformed. With keys and !verify_incoming, a datagram that no key opens is taken for plaintext.
// After an error, `out.messages` is empty.
Decoded<void> open_datagram(const Envelope& envelope, ByteView datagram, OpenedDatagram& out);

// Wraps messages into one datagram and appends it to `out`: as a compound if there is more than one, compressed if
// `compress` and smaller, with a checksum if `with_crc` (the receiver's pmax >= 5), encrypted and labelled as the
// envelope says. REQUIRES: 1 .. kCompoundPartsMax messages, each at most 65535 bytes. Returns false if encryption
// failed.
struct SealScratch {
  Bytes compound;
  Bytes packed;
};
bool seal_datagram(const Envelope& envelope, std::span<const ByteView> messages, bool compress, bool with_crc,
                   SealScratch& scratch, Bytes& out, const Seal& seal = {});

// ---- streams ----

// Reads one message from the bytes that arrive on a stream. `from_dialer`: the peer opened the stream, so the
// label header comes first. Accepts pieces of any size, in linear time. Holds at most the bytes that arrived
// (bounded by stream_bytes_max) and what they inflate to (bounded by inflated_bytes_max), never what a length
// field asks for.
class StreamOpener {
 public:
  explicit StreamOpener(bool from_dialer) : from_dialer_(from_dialer) {}
  // For an answer in a session.
  void expect(Binding binding) { binding_ = binding; }

  // Takes the next bytes. Returns the inner message once, when it is complete, type byte first (decode it with
  // decode_stream_message); otherwise an empty view. The view is valid until the next call.
  // A stream carries one message in each direction: the bytes after it are dropped. Errors are final.
  Decoded<ByteView> feed(const Envelope& envelope, ByteView arrived);
  bool sealed() const { return sealed_; }
  bool is_clear() const { return clear_; }
  const Sealer& sealer() const { return sealer_; }
  // The number of the key that opened it. REQUIRES: sealed()
  std::size_t key() const { return key_; }
  std::size_t buffered_bytes() const { return raw_.size() + plain_.size() + inflated_.size(); }

 private:
  Decoded<ByteView> advance(const Envelope& envelope);
  Decoded<void> open(const Envelope& envelope, ByteView head, ByteView frame);
  Decoded<ByteView> whole_message(const Envelope& envelope, ByteView message, std::size_t bytes_max);

  bool from_dialer_;
  bool label_seen_ = false;
  bool sealed_ = false;
  bool done_ = false;
  bool clear_ = false;
  Binding binding_ = Binding::request;
  Sealer sealer_;
  std::size_t key_ = 0;
  std::optional<DecodeError> error_;
  std::size_t label_bytes_ = 0;
  StreamScan scan_;
  Bytes raw_;
  Bytes plain_;
  Bytes inflated_;
};

// Wraps one inner message for a stream and appends it to `out`: compressed if the envelope says so and it
// is not yet, and encrypted likewise. `to_acceptor`: we opened the stream, so the label header
// comes first. Returns false if encryption failed.
bool seal_stream(const Envelope& envelope, ByteView message, bool to_acceptor, SealScratch& scratch, Bytes& out,
                 const Seal& seal = {});

}  // namespace hearsay::wire
