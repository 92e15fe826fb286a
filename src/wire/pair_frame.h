// The frames between two members with identities: a head, a random nonce, the ciphertext and its tag
// (docs/protocol/identity.md).
#pragma once

#include "hearsay/aead.h"
#include "wire/identity.h"
#include "wire/messages.h"

namespace hearsay::wire {

// What a frame is meant for. It is authenticated, but not sent, so the frame opens nowhere else. The answer on a
// stream is bound to the tag of its request.
enum class Binding : std::uint64_t { datagram, request, relay };
// REQUIRES: it is a whole frame.
Binding binding_to(ByteView request_frame);

// The first bytes of a session's encapsulated key, and of a link key.
using SessionId = std::uint32_t;
using LinkKeyHint = std::uint16_t;
inline SessionId session_id(const IdentityKey& encapsulated) {
  return base::load_big<SessionId>(encapsulated.data());
}
inline LinkKeyHint link_key_hint(const IdentityKey& key) { return base::load_big<LinkKeyHint>(key.data()); }

struct PairHead {
  Type type = Type::pair_sealed;  // or session_start, or session_frame
  std::uint32_t sender_hint = 0;  // the first half of its KeyId
  std::uint32_t digest = 0;       // of its records
  // In sessions:
  std::uint32_t number = 0;
  SessionId session = 0;
  // At their start:
  IdentityKey encapsulated{};
  LinkKeyHint receivers_link_key = 0;
  LinkKeyHint senders_link_key = 0;
};

// What the longest head, the nonce and the tag add to a message.
inline constexpr std::size_t kPairSealBytesMax = 49 + kNonceBytes + kTagBytes;
// By this much, the longest head is longer than that of release 0.4.
inline constexpr std::size_t kSessionHeadExtraBytes = 40;

struct PairFrame {
  PairHead head;
  ByteView head_bytes;
  ByteView nonce;
  ByteView sealed;
};
// REQUIRES: it is not empty.
bool is_pair_frame(ByteView bytes);
Decoded<PairFrame> decode_pair_frame(ByteView bytes);
bool open_pair_frame(Aead& aead, ByteView key, const PairFrame& frame, Binding binding, Bytes& plain);
// Appends the frame.
bool seal_pair_frame(Aead& aead, NonceSource& nonces, ByteView key, const PairHead& head, Binding binding,
                     ByteView plain, Bytes& out);

// A link key, followed by its member's proof.
inline constexpr std::size_t kProvenLinkKeyBytes = sizeof(IdentityKey) + kProofBytes;

// Tells the sender of a datagram why it was dropped.
struct SessionRefusal {
  SessionId session = 0;          // for a frame with the permanent key: the first bytes of its nonce
  std::uint32_t next_number = 0;  // the lowest one that is sure to be new; 0: the session is unknown
  ByteView proven_link_key{};
};
void encode(ByteWriter& out, const SessionRefusal& refusal);
Decoded<SessionRefusal> decode_session_refusal(ByteView bytes);

}  // namespace hearsay::wire
