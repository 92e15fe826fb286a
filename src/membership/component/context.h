// What every component is handed with each input.
//
// A component implements one part of a protocol, or a service. It has:
//   void on_message(Context&, const Origin&, const wire::X&);  one overload for each message that it handles
//   void on_outcome(Context&, const Outcome&);                 if it needs to know what others changed
//   Time next_deadline() const;                                kNever if it waits for nothing
//   void on_time(Context&);                                    does everything that is due at context.now
// Components change the table of members by claims. script/layers.txt says which of them may include each other. A
// component that needs randomness owns a random stream, forked by its name.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/scratch.h"
#include "hearsay/address.h"
#include "hearsay/config.h"
#include "hearsay/counters.h"
#include "hearsay/time.h"
#include "membership/broadcast/rumor_queue.h"
#include "membership/component/admission.h"
#include "membership/component/outbox.h"
#include "membership/component/probe_report.h"
#include "membership/component/zone_rules.h"
#include "membership/table/member_table.h"
#include "membership/trust/keys.h"

namespace hearsay::component {

using table::Claim;
using table::Outcome;

// Whether this node has opened the stream. The driver gives odd ids to those that it accepts (hearsay/ids.h).
constexpr bool is_outbound(StreamId stream) { return stream.value % 2 == 0; }

// Where a message came from.
struct Origin {
  Address from;
  StreamId stream;             // 0: a datagram
  bool sealed = false;         // it was encrypted with the cluster's key
  ByteView verbatim;           // the message's bytes as they came, type byte included
  bool names_cluster = false;  // the datagram names our cluster
  Address at{};                // our address that the peer connected to, if the driver knows it; its streams only

  const wire::Record* sender = nullptr;  // the certificate of the member that has sealed it with a pair key
  // The sender is a gateway, and has not read the message. This member is said to have sent it.
  std::string_view relayed_for{};

  // False if another member is proven to be the sender.
  bool may_be_from(std::string_view name) const { return sender == nullptr || sender->name == name; }
  bool is_stream() const { return stream.value != 0; }
  // On a stream that we opened.
  bool answers_us() const { return is_stream() && is_outbound(stream); }
};

// The outcomes that all components are still to hear of, in order. Claims made meanwhile join the queue. It also
// holds the result of our own probe; one input ends at most one.
class Outcomes {
 public:
  struct Entry {
    Claim claim;
    Outcome outcome;
  };
  explicit Outcomes(std::size_t max) : max_(max) {}
  bool full() const { return entries_.size() >= max_; }
  void push(Claim claim, const Outcome& outcome) { entries_.push_back({std::move(claim), outcome}); }
  void reserve(std::size_t more) { entries_.reserve(std::min(entries_.size() + more, max_)); }
  bool empty() const { return next_ == entries_.size(); }
  // There is nothing at all to offer.
  bool idle() const { return empty() && !report_; }
  // REQUIRES: !empty()
  Entry take() {
    Entry entry = std::move(entries_[next_++]);
    if (empty()) clear();
    return entry;
  }
  void clear() {
    base::recycle(entries_);
    next_ = 0;
  }
  void report(const ProbeReport& report) { report_ = report; }
  std::optional<ProbeReport> take_report() { return std::exchange(report_, std::nullopt); }

 private:
  std::size_t max_;
  std::size_t next_ = 0;
  std::vector<Entry> entries_;
  std::optional<ProbeReport> report_;
};

struct Context {
  Now now;
  const Config& config;
  table::MemberTable& members;
  broadcast::RumorQueue& rumors;
  Outbox& out;
  Outcomes& outcomes;
  Counters& counters;
  ByteView extension{};            // what our pings and acks of this input carry for other hearsay nodes
  Admission* admission = nullptr;  // null: all members are admitted, and refusals are not recorded
  AckPayload ack_payload{};
  trust::Keys* keys = nullptr;  // null unless the cluster requires identities
  bool is_backlog = false;      // this input may have waited during a pause of the process

  // These two require `keys`.
  wire::KeyId key_of(MemberId id) const { return keys->key_of(members.name(id), members.meta(id)); }
  // Whether the member itself has signed these facts. Those that the table has were verified before.
  bool is_proven(const Claim& claim, const table::AliveClaim& alive) const {
    if (claim.is_from_last_run() && !claim.evidence.heard_from.valid())
      return keys->key_of(alive.name, alive.meta) != 0;
    const MemberId id = members.find(alive.name);
    const Address address = Address::from_ip(alive.addr, alive.port);
    if (id.valid() && members.row(id).incarnation > 0 && members.address(id) == address &&
        same_bytes(members.meta(id), alive.meta))
      return true;
    // Others may hold our facts from before we signed them. We answer that with a higher incarnation.
    if (members.is_self(id) && members.address(id) == address) return true;
    return keys->proves_facts(alive.name, address, alive.meta);
  }
  // That is no change for users.
  bool changes_only_link_key(const table::AliveClaim& alive) const {
    const MemberId id = members.find(alive.name);
    return id.valid() && members.row(id).incarnation > 0 &&
           members.address(id) == Address::from_ip(alive.addr, alive.port) &&
           wire::differ_only_in_link_key(members.meta(id), alive.meta);
  }

  // Applies the claim at once. All components hear of the outcome after the present one has returned. Views in the
  // claim must point into the present input or into the interner. Above the bound, the claim is refused and
  // counted.
  Outcome submit(Claim claim) {
    if (outcomes.full()) {
      counters.add(Count::dropped_claim_limit);
      return {};
    }
    const auto* alive = std::get_if<table::AliveClaim>(&claim.body);
    if (alive != nullptr && claim.kind != Claim::Kind::own && !admit(claim, *alive)) return {};
    const bool is_invisible = keys != nullptr && alive != nullptr && changes_only_link_key(*alive);
    Outcome outcome = members.zones().is_on() ? apply_in_zones(members, now, claim) : members.apply(now, claim);
    if (is_invisible && outcome.what == MemberChange::What::updated) outcome.what.reset();
    // Only hearsay has identities, so the member need not show that it understands our extensions.
    if (keys != nullptr && alive != nullptr && outcome.accepted())
      members.heard_extension(outcome.member, true, true);
    if (outcome.absurd) counters.add(Count::dropped_incarnation);
    if (alive != nullptr && !outcome.member.valid() && members.size() >= config.limits.members_max)
      report_full_table(claim, *alive);
    outcome.claim = nullptr;  // it moves into the queue
    // No component reacts to refused claims, and a hostile table causes many. The exception: a member whose
    // incarnation is far above ours is asked for it.
    if (outcome.kind != Outcome::Kind::refused || (outcome.absurd && outcome.member.valid()))
      outcomes.push(std::move(claim), outcome);
    return outcome;
  }

  Time after(Duration duration) const { return later(now.steady, duration); }

 private:
  // Whether another node's claim may reach the table. It may lower the trust in the claim.
  bool admit(Claim& claim, const table::AliveClaim& alive) {
    if (keys != nullptr && !is_proven(claim, alive)) return false;
    if (admission == nullptr) return true;
    if (auto reason = admission->refuses(config.admission, members, alive)) {
      counters.add(Count::dropped_admission);
      admission->refused(now, out, alive, claim.evidence.heard_from, *std::move(reason));
      return false;
    }
    // Peers may still gossip about a node that we have found to be in another cluster.
    if (admission->outsiders.bars(now.steady, Address::from_ip(alive.addr, alive.port))) {
      counters.add(Count::dropped_admission);
      return false;
    }
    // A member's address can be forged, so it vouches for only a limited number of newcomers. Further ones must
    // answer us before they get a row.
    if (claim.trust == table::Trust::member && !members.find(alive.name).valid() &&
        !admission->newcomers.spend(now.steady, claim.evidence.heard_from)) {
      claim.trust = table::Trust::stranger;
    }
    return true;
  }
  void report_full_table(const Claim& claim, const table::AliveClaim& alive) {
    counters.add(Count::dropped_members_limit);
    if (admission != nullptr) {
      admission->refused(now, out, alive, claim.evidence.heard_from,
                         "the table is full: limits.members_max is " + std::to_string(config.limits.members_max));
    }
  }
};

// How far this sender is trusted to bring unknown members into the table. A member's datagrams come from exactly
// its address, because other processes may run on the same machine. Its streams come from any port of that machine.
inline table::Trust trust_in(const Context& context, const Origin& origin) {
  if (origin.sealed || origin.answers_us()) return table::Trust::proven;
  const Address source = origin.is_stream() ? origin.from.machine() : origin.from;
  return context.members.is_known_address(source) ? table::Trust::member : table::Trust::stranger;
}
inline bool vouches(const Context& context, const Origin& origin) {
  return trust_in(context, origin) != table::Trust::stranger;
}

// ---- how messages are read ----

// The decoded message. Null if it could not be decoded, which is counted.
template <class Message>
const Message* readable(Context& context, const wire::Decoded<Message>& message) {
  if (message) return &*message;
  context.counters.add(wire::counter_of(message.error()));
  return nullptr;
}
// The member that a message names as its sender. Invalid, and counted, if it names no member or one at another
// address.
inline MemberId sender_of(Context& context, const Origin& origin, std::string_view name) {
  const MemberId id = context.members.find(name);
  if (id.valid() && !context.members.is_self(id) && same_place(context.members.address(id), origin.from) &&
      origin.may_be_from(name))
    return id;
  context.counters.add(Count::dropped_unexpected);
  return {};
}
// Hands the message to `component` together with the member that sent it.
template <class Component, class Message>
void hear(Context& context, const Origin& origin, const wire::Decoded<Message>& message, Component& component) {
  if (readable(context, message) == nullptr) return;
  if (const MemberId sender = sender_of(context, origin, message->sender); sender.valid())
    component.on_message(context, sender, *message);
}

// Whether this member understands hearsay's own messages. In the heartbeat protocol all members do.
inline bool speaks_hearsay(const Context& context, MemberId id) {
  return context.config.family == Family::heartbeat || context.members.row(id).speaks_hearsay;
}

// Who says this about the member at `owner`: itself, a peer that answers us, or anybody?
inline table::Authority authority_of(const Origin& origin, const Address& owner) {
  if (!origin.is_stream()) return table::Authority::anybody;
  if (same_ip(origin.from, owner)) return table::Authority::owner;
  return origin.answers_us() ? table::Authority::answer : table::Authority::anybody;
}

// Whether this node has started with the saved state of an earlier run.
inline bool has_restarted(const Context& context) {
  return context.config.first_incarnation > Config{}.first_incarnation;
}

// How often a rumor is sent in a cluster of the present size.
inline unsigned transmit_limit(const Config& config, const table::MemberTable& members) {
  return broadcast::transmit_limit(config.swim.retransmit_mult,
                                   static_cast<std::uint32_t>(members.nearby().size()));
}

// Port 0 stands for the receiver's own port (memberlist, for peers of protocol 1).
inline std::uint16_t port_or_own(const Context& context, std::uint16_t port) {
  return port == 0 ? context.config.advertise.port : port;
}

// What Serf's layer adds to a table exchange of the swim protocol (memberlist's Delegate: LocalState and
// MergeRemoteState). As in memberlist, the exchange does not know what it carries.
class UserState {
 public:
  virtual ~UserState() = default;
  // Appends this node's state to `out`.
  virtual void write(Context& context, Bytes& out) = 0;
  // Equal on two nodes that can learn nothing from each other's state, except about members that are down.
  virtual std::uint64_t hash(const Context& context) const = 0;
  // Takes over a peer's state. `joined`: it is the answer to our own join. `returned`: members, sorted by name,
  // that the peer's table lists as down, and that we know to be up again.
  virtual void merge(Context& context, const Origin& origin, ByteView state, bool joined,
                     std::span<const std::string_view> returned) = 0;
};

// How a membership protocol gets to know the node at an address: it sends a request on a stream. The protocol gets
// the answer as a message on that stream, or the stream ends without one. `node`: the name that the peer must have;
// empty: any.
class Introduction {
 public:
  virtual ~Introduction() = default;
  // Asks for the name of the peer first, if introduce() would tell it more than about ourselves. Stream 0: not
  // needed.
  virtual StreamId greet(Context& /*context*/, const Address& /*peer*/, std::string_view /*node*/) { return {}; }
  virtual StreamId introduce(Context& context, const Address& peer, std::string_view node) = 0;
};

// The members that this node seeks, encoded for its answer to a join (wire/absent_members.h).
using AbsentMembers = std::function<Bytes(const Context&)>;

// The claim of a member that has come back at another address, with an incarnation above its former one. The member
// hears of it, and refutes with its own facts.
inline Claim next_life(const table::AliveClaim& newcomer, Incarnation held) {
  Claim claim{newcomer, {}};
  const std::uint32_t next = held.value + 1;
  const bool believed = table::believable(newcomer.incarnation, held);
  std::get<table::AliveClaim>(claim.body).incarnation.value =
      believed ? std::max(newcomer.incarnation.value, next) : next;
  claim.kind = Claim::Kind::moved;
  claim.evidence.source = Evidence::Source::first_hand;
  claim.evidence.heard_from = Address::from_ip(newcomer.addr, newcomer.port);
  return claim;
}

// What a membership protocol does when a known name appears at another address (join/moves).
class Reception {
 public:
  virtual ~Reception() = default;
  // Asks whether exactly this node is at the address: on a stream, which ends by the deadline, and by a datagram,
  // whose answer repeats the number.
  virtual StreamId ask_for(Context& context, const Address& peer, std::string_view node, SeqNo number,
                           Time deadline) = 0;
  // Declares the member's former run (incarnation `held`) over, and accepts the new one.
  virtual void readmit(Context& context, const table::AliveClaim& newcomer, Incarnation held) = 0;
  // Answers a join that had to wait for these questions.
  virtual void welcome(Context& context, StreamId stream, std::string_view newcomer) = 0;
};

}  // namespace hearsay::component
