// What this node knows of heartbeats: its own counter, and for each member the highest counter heard and when it
// grew. Shared by the components of the heartbeat protocol. The verdicts are in the member table.
//
// Rules (docs/protocol/heartbeat.md):
// - A higher counter counts once, no matter who sends it.
// - A higher generation is a new run of the member. A generation that ended with a leave is over.
// - A member that was down becomes alive only by its own message. If others tell of it, it is asked for an echo.
// - If somebody tells of an earlier run of ours, we begin a generation above it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/heartbeat/forgotten.h"
#include "membership/heartbeat/silence_detector.h"
#include "wire/heartbeat.h"

namespace hearsay::heartbeat {

// What a message says about a member, and what we hold.
struct Received {
  Incarnation generation;
  std::uint64_t heartbeat = 0;
  std::uint32_t facts = 0;
  bool left = false;
  bool has_facts = false;
  bool first_hand = false;  // the member itself says so, from its own address
  bool elsewhere = false;   // its facts name another address than the one that we hold
};
struct Held {
  Incarnation generation;
  std::uint64_t heartbeat = 0;
  std::uint32_t facts = 0;
  table::Verdict verdict = table::Verdict::alive;
};
enum class Ruling : std::uint8_t {
  stale,       // nothing new
  counter,     // it is up, and its counter grew
  facts,       // newer facts came along
  want_facts,  // ... did not come along: ask for them
  ask_first,   // it was down: ask whether it is there
  tell_it,     // it runs in a generation that is over, or began its counter anew: tell it
  left,        // it has left
};
Ruling rule(const Received& told, const Held& held);

// The replay window: which of a member's messages have arrived.
struct Window {
  std::uint32_t life = 0;    // the sender's generation,
  std::uint64_t top = 0;     // ... its highest sequence,
  std::uint64_t before = 0;  // ... and which of the 64 below it arrived
  template <class Archive>
  void fields(Archive& archive) {
    archive(life, top, before);
  }
};

struct Beat {
  std::uint64_t heartbeat = 0;
  std::uint32_t facts = 0;
  Time last{};  // when the counter grew, or the member appeared
  Arrivals arrivals;
  Time asked{};        // the last echo
  bool waits = false;  // for an echo in a later round
  Window window;
  std::uint32_t called_dead = 0;  // the generation that others declared dead

  template <class Archive>
  void fields(Archive& archive) {
    archive(heartbeat, facts, last, arrivals, asked, waits, window, called_dead);
  }
};
// A newcomer that only a stranger's stream told of is asked at its address before it becomes a member. At most
// this many at once, this many times each.
inline constexpr std::size_t kNewcomersMax = 64;
inline constexpr unsigned kNewcomerTries = 4;

// Returns false if the message is older than the window or has arrived before. Otherwise records it in the window.
bool take_sequence(Window& window, Incarnation life, std::uint64_t sequence);

// Members that were down and are asked in one round. The others follow in the next ones.
inline constexpr unsigned kEchoesMax = 256;

class HeartbeatTable {
 public:
  HeartbeatTable(base::Rng rng, const Config& config, std::size_t message_bytes_max)
      : rng_(rng), message_bytes_max_(message_bytes_max), detector_(config.heartbeat) {}

  void announce(component::Context& context, Incarnation generation);
  void set_meta(Bytes meta) {
    meta_ = std::move(meta);
    // At least the heartbeat: a run that lost its disk must not reuse a version of an earlier one.
    facts_ = std::max(facts_ + 1, static_cast<std::uint32_t>(heartbeat_));
  }
  // Raises our counter at the beginning of a round.
  void beat(component::Context& context);
  std::uint64_t heartbeat() const { return heartbeat_; }
  static bool has_left(const table::MemberTable& members) {
    return members.self_row().verdict == table::Verdict::left;
  }

  Beat& at(MemberId id);
  // The member is up and has the same version of its facts as we have of ours (used when a simulation starts).
  void on_known(const component::Context& context, MemberId id) {
    at(id).facts = facts_;
    at(id).last = context.now.steady;
  }
  // The member began a new generation: what we learned about the previous one no longer holds.
  void begin_life(const component::Context& context, MemberId id) {
    Beat& beat = at(id);
    beat.arrivals = {};
    beat.heartbeat = 0;
    beat.facts = 0;
    beat.last = context.now.steady;
  }
  // The cluster is told that the member died in this generation. If it is alive, it must begin the next one, which
  // that news is not about.
  void on_called_dead(MemberId id, Incarnation generation) { at(id).called_dead = generation.value; }
  // Others believe that this node's present run has stopped, so it begins its next generation.
  void refute_stop(component::Context& context);
  const SilenceDetector& detector() const { return detector_; }
  void configure(const Config& config) { detector_ = SilenceDetector(config.heartbeat, detector_.news()); }
  // How old news may be in the cluster as we know it. The detector allows for that from now on.
  void expect(const News& news) { detector_.expect(news); }
  // This process was paused for `length`: nobody was silent during that time.
  void on_pause(Time now, Duration length);

  // Takes in what a message tells. REQUIRES: its sender is a member, holds the key, or answered us. The names
  // whose facts we lack stay in wants(), as views into the message.
  void hear(component::Context& context, const component::Origin& origin, const wire::Heartbeat& message);
  // A node of this name is, or is said to be, at an address where we know none: a newcomer, or a member that was
  // down and comes back elsewhere. It is asked there, and becomes a member when it answers. `joins_from`: it asked
  // to join from there, so we warn if it does not answer.
  void check_newcomer(component::Context& context, std::string_view name, const Address& address,
                      const Address& joins_from = {});
  // This node ends before they have answered. They are no members, so nothing else tells them to join another one.
  void say_farewell_to_newcomers(component::Context& context) const;
  // Asks a member for an echo. Like the functions below, at most once per interval.
  void ask(component::Context& context, MemberId id, const Address& there);
  // Sends a member what we hold of it, so that it begins a generation above that.
  void tell_owner(component::Context& context, MemberId id, const Address& there);
  // Another node uses this member's name, which it may have lost while it was cut off. Tells it who has the name.
  void tell_rival(component::Context& context, MemberId holder, const Address& rival);
  // Returns true if this is a newcomer's answer to our question.
  bool is_answer(const component::Origin& origin, const wire::Heartbeat& message);
  // The peer whose datagram gave us a generation too high to believe. Ask it over a stream. Invalid: none.
  Address take_doubted() { return std::exchange(doubted_, {}); }
  const std::vector<std::string_view>& wants() const { return wants_; }

  // Makes the whole cluster forget a member that is down. This generation is never accepted again.
  void forget(component::Context& context, std::string_view name, Incarnation generation);
  // Does the same for a member that the table has forgotten early.
  void on_outcome(const component::Context& context, const component::Outcome& outcome);
  Forgotten& forgotten() { return forgotten_; }

  // Returns an empty message of ours with the next sequence number. The previous one becomes invalid.
  wire::Heartbeat& begin(const component::Context& context, wire::HearsayType type);
  wire::HeartbeatEntry entry(const component::Context& context, MemberId id, bool with_facts);
  // True if the member is up or left lately. Dead members are not sent, or they would never be forgotten.
  static bool is_told(const component::Context& context, MemberId id);
  // How many bytes the message can still take to fit into a datagram.
  std::size_t room_in(const wire::Heartbeat& message) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, heartbeat_, facts_, sequence_, meta_, beats_, reuse_, renewed_, doubted_, echoes_, waiting_,
            newcomers_, forgotten_, expired_);
  }

 private:
  struct Newcomer {
    Address address;
    std::string name;
    std::uint64_t number = 0;
    unsigned tries = 0;
    Address joins_from{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(address, name, number, tries, joins_from);
    }
  };
  void ask_newcomer(component::Context& context, Newcomer& newcomer);
  void hear_forgotten(component::Context& context, const component::Origin& origin, std::string_view sender,
                      const wire::ForgottenMember& told);
  static void submit_forget(component::Context& context, std::string_view name, Evidence::Source source);
  // Forgets members that were up when we heard that they are to be forgotten, and that have been silent since.
  void forget_silent(component::Context& context);
  // The member runs in a generation that the cluster has forgotten, so it must begin the next one.
  void tell_forgotten(component::Context& context, const component::Origin& origin, std::string_view name,
                      Incarnation over);
  // The member runs in a generation that was declared dead.
  void tell_called_dead(component::Context& context, MemberId id, const Address& there);
  void hear_one(component::Context& context, const component::Origin& origin, const wire::Heartbeat& message,
                const wire::HeartbeatEntry& entry);
  void hear_of_unknown(component::Context& context, const component::Origin& origin, const wire::Heartbeat& message,
                       const wire::HeartbeatEntry& entry, table::Claim claim);
  void hear_of_self(component::Context& context, const component::Origin& origin,
                    const wire::HeartbeatEntry& entry);
  void appear(component::Context& context, table::Claim claim, const wire::HeartbeatEntry& entry);
  void take_counter(component::Context& context, MemberId id, const wire::HeartbeatEntry& entry,
                    table::Claim claim);
  void take_facts(component::Context& context, const component::Origin& origin, MemberId id,
                  const wire::HeartbeatEntry& entry, table::Claim claim);
  void ask_waiting(component::Context& context);
  // True within one interval after a question.
  bool was_asked(const component::Context& context, MemberId id);
  // At most once per interval, and a bounded number of members per round.
  bool may_ask(component::Context& context, MemberId id);
  void refuse(component::Context& context, const component::Origin& origin, MemberId id, Incarnation generation);

  base::Rng rng_;
  std::size_t message_bytes_max_;
  SilenceDetector detector_;
  std::uint64_t heartbeat_ = 0;
  std::uint32_t facts_ = 1;
  std::uint64_t sequence_ = 0;
  Bytes meta_;
  std::vector<Beat> beats_;           // by the members' indexes
  std::vector<std::uint32_t> reuse_;  // which member each belongs to
  Time renewed_{};
  Address doubted_;
  unsigned echoes_ = 0;
  struct Waiting {
    MemberId member;
    Address there;
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, there);
    }
  };
  std::vector<Waiting> waiting_;  // to be asked for an echo; each member once
  std::vector<Newcomer> newcomers_;
  Forgotten forgotten_;
  Forgotten expired_;  // only this node has forgotten them, after serf.forget_after; they are not gossiped
  std::vector<std::string_view> wants_;
  wire::Heartbeat message_;  // scratch
};

}  // namespace hearsay::heartbeat
