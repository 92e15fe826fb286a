// Failure detection by probes (SWIM sections 3.1 and 4.3, memberlist state.go probeNode).
//
// In each probe interval this node pings one member. It goes through a shuffled list, so that every member is
// pinged within N intervals. If no ack comes in time, a few other members are asked to ping the target too,
// because our own link may be broken. We also ping it over TCP, because UDP may be blocked. If nothing of this
// succeeds before the deadline, the member is suspected.
//
// The ping to a suspect carries the accusation, so that it can refute at once (Lifeguard's buddy system). While
// many members are gone for certain, the probes follow each other at once (sweep.h).
#pragma once

#include <optional>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/component/stream_end.h"
#include "membership/swim/local_health.h"
#include "membership/swim/sweep.h"

namespace hearsay::swim {

class Probe {
 public:
  Probe(base::Rng rng, LocalHealth& health);

  void start(component::Context& context);
  // Probes this member next if it is alive, because another component needs to know what it runs.
  void prefer(MemberId member) { preferred_ = member; }
  // Probes this member at once. A running probe of another one is dropped.
  void probe_now(const component::Context& context, MemberId member) {
    if (round_ && round_->target == member) return;
    urgent_ = member;
    hurry(context);
  }
  void hurry(const component::Context& context) { next_round_ = context.now.steady; }
  // Returns the sender if the name and the IP address belong to one member, otherwise an invalid id.
  MemberId on_message(component::Context& context, const component::Origin& origin, const wire::Ping& ping);
  // Returns false if no probe of ours waits for it.
  bool on_message(component::Context& context, const component::Origin& origin, const wire::Ack& ack);
  bool on_message(component::Context& context, const component::Origin& origin, const wire::Nack& nack);
  // The probed member, if the ack comes from its own address. Invalid for acks of helpers and strangers.
  MemberId sender_of(const component::Origin& origin, const wire::Ack& ack) const;
  // Whether the member has shown that it reads short pings.
  void note_form(MemberId member, bool reads_short);
  void on_stream_end(component::Context& context, StreamId stream, component::StreamEnd how);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  // This process was paused for `length`. Drops the running probe: its target may have answered meanwhile.
  void on_pause(component::Context& context, Duration length);
  void on_time(component::Context& context);
  Time next_deadline() const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, next_round_, order_, next_, in_doubt_, answered_, next_heard_, preferred_, seq_, round_);
    if (urgent_.valid()) archive(urgent_);
    archive(sweep_);
  }

 private:
  struct Helper {
    MemberId member;
    Address address;
    bool nacked = false;
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, address, nacked);
    }
  };
  struct Round {
    MemberId target;
    Incarnation incarnation;  // when probed: silence says nothing about a later one (a restart meanwhile)
    Address address;
    SeqNo seq;
    Time began{};
    Time indirect_at{};     // no ack yet: ask helpers and try TCP
    Time deadline{};        // no answer at all: suspect the target
    bool indirect = false;  // helpers were asked
    std::uint8_t nacks_expected = 0;
    std::vector<Helper> helpers;
    StreamId stream;
    bool stream_tried = false;
    bool stream_answered = false;
    bool stream_rejected = false;  // refused, or closed without an answer

    std::uint8_t nacks() const;
    bool expects(const Address& from) const;
    template <class Archive>
    void fields(Archive& archive) {
      archive(target, incarnation, address, seq, began, indirect_at, deadline, indirect, nacks_expected, helpers,
              stream, stream_tried, stream_answered);
    }
  };

  MemberId pick_target(const component::Context& context);
  // The next one in the shuffled list whose verdict is at most this bad.
  MemberId pick_next(const component::Context& context, table::Verdict worst);
  MemberId pick_heard(const component::Context& context);
  void begin(component::Context& context, MemberId target);
  void ask_helpers(component::Context& context);
  // Counts the result of a round, and brings the next one forward during a sweep.
  void pace(const component::Context& context, bool was_rejected);
  void give_up(component::Context& context);
  void succeed(component::Context& context, OwnProbe::Answer answer, MemberId through, ByteView payload);
  static void report(component::Context& context, const Round& round, OwnProbe::Answer answer,
                     MemberId through = {}, ByteView payload = {});
  void finish(component::Context& context);
  bool reads_short(const component::Context& context, MemberId member) const;

  base::Rng rng_;
  LocalHealth* health_;
  Time next_round_ = kNever;
  std::vector<MemberId> order_;
  std::size_t next_ = 0;
  std::vector<bool> reads_short_;  // by row
  // A member that was never heard and does not answer may not exist: an attacker can invent thousands. After each
  // such failure the next probe goes to a member that was heard before, so that crashes are still noticed.
  bool in_doubt_ = false;
  bool answered_ = false;  // the last probed member that was heard before did answer
  std::size_t next_heard_ = 0;
  MemberId preferred_;
  MemberId urgent_;
  Sweep sweep_;
  SeqNo seq_;
  std::optional<Round> round_;
  std::vector<MemberId> picked_;  // scratch
};

}  // namespace hearsay::swim
