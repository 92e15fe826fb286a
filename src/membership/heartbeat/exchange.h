// The rounds of the heartbeat protocol: in every interval our counter grows, and we send our table to a few peers,
// ask for theirs, or both (van Renesse, Minsky, Hayden 1998; the digest mode is Cassandra's SYN, ACK, ACK2).
//
// A table that does not fit is sent in slices, in the order of names. Each exchange continues where the last one
// ended, and nodes start at different names. While nothing changes, rounds may become rarer
// (HeartbeatConfig::interval_max). We answer the messages of all modes, whatever our own is.
#pragma once

#include <span>
#include <vector>

#include "base/rng.h"
#include "membership/heartbeat/heartbeat_table.h"
#include "membership/heartbeat/opinions.h"
#include "membership/heartbeat/peer_choice.h"

namespace hearsay::heartbeat {

// Echoes to strangers in one round. A peer that we join may ask us before we know it.
inline constexpr unsigned kStrangersAnswered = 32;

class Exchange {
 public:
  Exchange(base::Rng rng, HeartbeatTable& heartbeats, Opinions& opinions)
      : rng_(rng), heartbeats_(&heartbeats), opinions_(&opinions) {}

  void start(component::Context& context);
  // Handles counters, suspicions, facts, pulls and digests. REQUIRES: the sender is a member or holds the key.
  void on_message(component::Context& context, const component::Origin& origin, const wire::Heartbeat& message);
  // An echo was asked for by a node that we do not know.
  void on_stranger(component::Context& context, const component::Origin& origin, const wire::Heartbeat& echo);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // This node shuts down (component/introductions.h).
  void introduce_newcomers(component::Context& context);
  void on_time(component::Context& context);
  // Something other than a counter has changed: the next round comes within one interval.
  void hurry(const component::Context& context);
  Time next_deadline() const { return round_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, round_, pause_, slice_, strangers_, cycle_, asked_, next_failed_);
  }

 private:
  void round(component::Context& context);
  void contact(component::Context& context, const Address& peer);
  void maybe_contact_seed(component::Context& context);
  // Sends our table in datagrams, up to exchange_bytes_max.
  void tell_table(component::Context& context, const Address& peer);
  // Fills the message with our own entry and the next slice. Returns how many rows it took.
  std::size_t add_slice(component::Context& context, std::size_t room_bytes, wire::Heartbeat& message);
  // Adds members to be forgotten and, if a majority decides, suspicions: at most three quarters of the message.
  // Returns the bytes that are left.
  std::size_t add_verdicts(component::Context& context, wire::Heartbeat& message);
  void tell_facts(component::Context& context, const Address& peer, std::span<const std::string_view> names);
  // Tells which of these members are to be forgotten.
  void tell_forgotten(component::Context& context, const Address& peer, std::span<const std::string_view> names);
  // Asks for what the peer knows of these members, as many as fit. Returns how many.
  std::size_t ask_for(component::Context& context, const Address& peer, std::span<const std::string_view> names);
  void ask_wanted(component::Context& context, const Address& peer) {
    ask_for(context, peer, heartbeats_->wants());
  }
  // Members that we have as failed may have left while we were cut off.
  void maybe_ask_for_failed(component::Context& context);
  void answer_echo(component::Context& context, const component::Origin& origin, const wire::Heartbeat& echo);
  void answer_syn(component::Context& context, const component::Origin& origin, const wire::Heartbeat& syn);
  static void send(component::Context& context, const Address& peer, const wire::Heartbeat& message) {
    context.out.send(component::Peer{peer, true, broadcast::Audience::hearsay}, message);
  }

  base::Rng rng_;
  HeartbeatTable* heartbeats_;
  Opinions* opinions_;
  Time round_ = kNever;
  Duration pause_{};  // before the next round but one, if nothing changes
  std::size_t slice_ = 0;
  unsigned strangers_ = 0;
  PeerCycle cycle_;
  Time asked_{};                        // when we last asked about failed members
  std::size_t next_failed_ = 0;         // where the next question starts if there are very many
  std::vector<MemberId> picked_;        // scratch
  std::vector<std::string_view> lack_;  // scratch
};

}  // namespace hearsay::heartbeat
