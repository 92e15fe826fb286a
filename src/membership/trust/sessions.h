// The sessions of this node with other members (docs/decisions/0077).
//
// The member that sends first starts a session to the other's link key, and needs no answer for that. Both then use
// it. Frames are numbered, and each number opens once.
#pragma once

#include <map>
#include <vector>

#include "membership/trust/link_keys.h"
#include "membership/trust/replay_window.h"
#include "wire/envelope.h"
#include "wire/identity_record.h"

namespace hearsay::trust {

class Keys;

class Sessions {
 public:
  // With one member. The one that has rested for the longest makes room.
  static constexpr std::size_t kSessionsMax = 4;
  // Anybody can forge the start of a session, and make us compute its keys. Beyond this, starts are read only from
  // streams, which a probe tries next.
  static constexpr unsigned kFailedStartsPerSecond = 500;

  explicit Sessions(Keys& keys);

  // Erases the keys that are too old. Returns true if this node has a new link key.
  bool on_time(Time now);
  const IdentityKey& link_key() { return link_keys_.present(); }
  void forget_peers() { peers_.clear(); }

  // The link key in the facts that we have of this member. It is taken only if it has changed, because what the
  // member has told us itself may be newer.
  void on_announced(wire::KeyId peer, const std::optional<IdentityKey>& link_key);
  // The member has not understood us. The next frame starts a new session to this key, or finds none.
  void start_over(wire::KeyId peer, const std::optional<IdentityKey>& link_key);
  // False: the refusal is not about the session in use.
  bool is_current(wire::KeyId peer, wire::SessionId session) const;
  // The member has seen lower numbers, which a machine repeats when it is resumed from a snapshot.
  void skip_numbers(wire::KeyId peer, wire::SessionId session, std::uint32_t next);
  bool can_seal(wire::KeyId peer) const;

  bool seal(const wire::Seal& seal, const wire::Record& receiver, wire::PairHead head, ByteView plain, Bytes& out);
  // The error is what the sender should be told.
  Result<void, wire::SessionRefusal> open(const wire::Record& sender, const wire::PairFrame& frame,
                                          wire::Binding binding, Bytes& plain);

 private:
  struct SessionKeys {
    IdentityKey sending{};
    IdentityKey receiving{};

    SessionKeys(const IdentityKey& to_send, const IdentityKey& to_receive)
        : sending(to_send), receiving(to_receive) {}
    SessionKeys(const SessionKeys&) = default;
    SessionKeys& operator=(const SessionKeys&) = default;
    ~SessionKeys() {
      base::wipe(sending);
      base::wipe(receiving);
    }
  };
  struct Session {
    SessionKeys keys;
    IdentityKey encapsulated{};
    Time made;
    wire::LinkKeyHint peers_link_key = 0;
    bool is_known_to_peer = false;  // it has started the session, or sent in it
    bool is_abandoned = false;      // it serves only for replies, until the peer sends in it again
    std::uint32_t sent = 0;
    ReplayWindow received{};

    wire::SessionId id() const { return wire::session_id(encapsulated); }
  };
  struct Peer {
    std::optional<IdentityKey> link_key;
    wire::KeyId announced = 0;      // the ID of the link key that on_announced has had last
    std::vector<Session> sessions;  // the last one is in use
  };

  bool has_room_for_frames(const Session& session) const;
  bool has_session_in_use(const Peer& peer) const;
  Session* session_to_send_in(Peer& peer, wire::SessionId wanted, const wire::Record& receiver);
  std::optional<Session> accept(const wire::Record& sender, const wire::PairFrame& frame, wire::Binding binding,
                                Bytes& plain);
  static Session& put_in_use(Peer& peer, Session session);
  Bytes info_for(const IdentityKey& starter, const IdentityKey& acceptor) const;

  Keys& keys_;
  LinkKeys link_keys_;
  std::map<wire::KeyId, Peer> peers_;
  Time now_{};
  Time next_sweep_{};
  Time next_second_{};
  unsigned failed_starts_ = 0;  // in this second
};

}  // namespace hearsay::trust
