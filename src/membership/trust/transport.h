// Seals and opens what two members with identities send each other. They use a session, unless one of them runs
// release 0.4. That knows only the permanent key of the pair, which has neither forward secrecy nor numbers.
#pragma once

#include "membership/trust/sessions.h"

namespace hearsay::trust {

class Transport final : public wire::PairKeys {
 public:
  // What the member table says about a peer.
  struct Facts {
    ByteView meta{};
    bool is_heard_of = false;  // false: it is unknown, or only remembered from our last run
    bool is_running = false;   // false: it has said farewell, is suspected, or is gone
  };

  explicit Transport(Keys& keys) : sessions(keys), keys_(keys) {}

  // Begins each input, and erases the keys that are too old. Returns true if this node has a new link key.
  bool on_time(Time now) {
    refusal_.reset();
    return sessions.on_time(now);
  }

  // Both have valid identities.
  bool may_talk_to(wire::KeyId peer) const;
  // Lets new sessions use the link key in these facts, and returns it.
  std::optional<IdentityKey> take_announced_key(wire::KeyId peer, const Facts& facts);
  // Not for a pair: there is no key, or only a hello can tell which to use.
  wire::Seal seal_for(wire::KeyId peer, const Facts& facts);
  // The same after the peer's hello.
  wire::Seal seal_after_hello(wire::KeyId peer, const Facts& facts, ByteView proven_link_key);
  // Whether a frame that has opened may be used. One with the permanent key could be a recording.
  bool accepts(const wire::Sealer& sealer, const Facts& senders, wire::Binding binding);

  bool seal(const wire::Seal& seal, ByteView plain, Bytes& out) override;
  wire::Decoded<wire::Sealer> open(ByteView frame, wire::Binding binding, Bytes& plain) override;
  // One message that gateways carry. Empty: it has failed.
  Bytes seal_for_relay(wire::KeyId peer, const Facts& facts, ByteView message);
  wire::Decoded<wire::Sealer> open_from_relay(ByteView sealed, Bytes& plain);

  // What to tell the sender of the last frame that was not opened or accepted. None: it is no member.
  std::optional<wire::SessionRefusal> take_refusal();
  void on_refusal(const wire::SessionRefusal& refusal);
  // For hellos and refusals. Empty: the driver has no sessions.
  ByteView proven_link_key();

  // Appends what this node's meta says after its tags.
  void announce_link_key(Bytes& meta);
  // This node has other keys, or belongs to another cluster.
  void reset();
  void drop_obsolete();

  Sessions sessions;
  bool requires_sessions = false;  // CryptoConfig::require_forward_secrecy

 private:
  // For sending and for receiving.
  const IdentityCrypto::Agreed* permanent_keys_with(const wire::Record& peer);
  std::optional<IdentityKey> verified_link_key(wire::KeyId peer, ByteView proven_link_key);

  Keys& keys_;
  struct PermanentKeys {
    IdentityKey exchange{};  // the peer's, from which the keys come
    std::optional<IdentityCrypto::Agreed> keys;
    std::optional<wire::SessionId> last_datagram;  // as a refusal would name it
  };
  std::map<wire::KeyId, PermanentKeys> permanent_;
  bool has_announced_link_key_ = false;
  Bytes proven_link_key_;
  std::optional<wire::SessionRefusal> refusal_;
};

}  // namespace hearsay::trust
