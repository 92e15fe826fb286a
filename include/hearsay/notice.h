// What a node tells its application. Notices are data, delivered in the order in which things happened, after the
// input that caused them was processed.
#pragma once

#include <any>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "hearsay/command.h"
#include "hearsay/heartbeat.h"
#include "hearsay/ids.h"
#include "hearsay/member.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

// How a change came to be known. Every verdict has evidence; `hearsay why` prints it.
struct Evidence {
  enum class Source : std::uint8_t {
    own_probe,     // our own probes of the subject failed
    own_timer,     // our own suspicion timer ran out
    gossip,        // a rumor arrived
    push_pull,     // learned in a table exchange
    first_hand,    // the subject itself told us
    command,       // our application asked for it
    self,          // about ourselves, by ourselves
    silence,       // its heartbeat stood still for longer than the detector allows
    moved,         // it is at another address, and nobody answered at the old one
    refused,       // its machine refuses connections of the accuser and the confirmers: the process is gone
    unreachable,   // its machine does not answer the accuser and the confirmers
    stands_still,  // its machine accepts connections, but the process does not answer: it is paused
    restarts,      // it announced a restart
    missed,        // it was a member before this node restarted, and was not heard since
  };
  Source source = Source::self;
  std::string accuser;                  // who says so; empty if nobody accuses
  std::vector<std::string> confirmers;  // independent accusers after the first
  Address heard_from;                   // the sender of the message; invalid if we found out ourselves
  std::uint8_t direct_probes = 0;       // own_probe: how many direct probes failed
  std::uint8_t indirect_probes = 0;     // own_probe: how many helpers were asked
  std::vector<std::string> helpers;     // own_probe: their names
  std::uint8_t nacks = 0;               // own_probe: helpers that got no answer either
  bool stream_probe_failed = false;     // own_probe: the TCP fallback was tried and failed
  std::uint8_t local_health = 0;        // our own health score at that time (0 is healthy)
  Duration silent_for{};                // since the last direct sign of life; 0: unknown
};
const char* name_of(Evidence::Source source);

// A member appeared, its status, tags or address changed, or there is news about an accusation against it.
struct MemberChange {
  enum class What : std::uint8_t {
    joined,     // it is new, or back after it had failed or left
    updated,    // it is still up, with other tags or another address
    suspected,  // it did not answer some member, and has time to refute
    refuted,    // ... and it did: alive again
    leaving,    // it announced that it will leave
    // It left on purpose. Or it had failed, and somebody declared that it left (ForceLeave), or another node has
    // its address, so that it cannot come back there (Evidence::Source::moved).
    left,
    failed,     // it crashed, or could not be reached for too long; it may come back (`joined`)
    forgotten,  // it was removed from the table; `member` is what was last known
    confirmed,  // one more node accuses a suspect; reported only if that shortens its time
    // It is silent, or will be, for a known reason (see the evidence), and has CrashConfig::pause_max to return.
    // Member::excuse has it once it is a suspect. If it returns before that, only `restarted` may follow.
    excused,
    // Its process ended and was started again before any member found it failed. What it had in memory is gone,
    // its status is the same. A member that had failed meanwhile is `joined` instead, or rarely both. Only
    // watchers notice a restart, so none is reported with CrashConfig::watch off, or for Serf agents.
    restarted,
  };
  What what = What::joined;
  Member member;  // after the change
  Evidence evidence;
};
const char* name_of(MemberChange::What what);

// Two nodes claim one name. ConflictPolicy decides what happens.
struct NameConflict {
  std::string name;
  Address known;              // the address that we hold
  Address claimed;            // the address of the newcomer
  bool own = false;           // it is our own name
  bool join_refused = false;  // the newcomer asked us to join, and was refused with the reason
};

// One of our own probes of a member, and how it ended.
struct OwnProbe {
  enum class Answer : std::uint8_t {
    direct,   // the member answered our ping
    relayed,  // only a helper got an answer
    stream,   // only a ping over TCP was answered
    none,     // no answer
  };
  Time began{};
  Answer answer = Answer::none;
  Duration took{};           // until it was answered or given up
  std::string through;       // relayed: the helper, if it is known
  std::uint8_t helpers = 0;  // helpers asked
  std::uint8_t nacks = 0;    // helpers that got no answer either
};
const char* name_of(OwnProbe::Answer answer);

// A link that does not carry datagrams as it should, although the member at its end is healthy.
struct Link {
  enum class Fault : std::uint8_t {
    outgoing,  // our packets do not arrive: the member does not answer probes, but its own packets reach us
    unheard,   // its packets do not reach us, and perhaps ours do not arrive, either; it answers in other ways
  };
  std::string self;  // our own name
  std::string member;
  Address address;
  Fault fault = Fault::outgoing;
  Time since{};
  std::uint32_t failed_probes = 0;                   // direct ones, in a row
  OwnProbe::Answer answer = OwnProbe::Answer::none;  // how the last probe was answered in the end
};
const char* name_of(Link::Fault fault);
// "n3 -> n1 does not carry UDP (...)".
std::string describe(const Link& link);

struct LinkChange {
  enum class What : std::uint8_t {
    broken,
    restored,  // it carries datagrams both ways again
    unknown,   // the member left, or is not heard at all any more
  };
  What what = What::broken;
  Link link;
};
const char* name_of(LinkChange::What what);

// What the accuser of a member answers when it is asked for its evidence.
struct Testimony {
  std::string witness;  // the node that was asked
  std::string missing;  // why it has no evidence; empty: the fields below are valid
  MemberChange::What what = MemberChange::What::suspected;  // suspected, confirmed or failed
  Incarnation incarnation;
  Duration age{};  // how long ago, according to the witness
  Evidence evidence;
};

// A member's machine speaks with other keys than this node: its process runs, and has not the cluster's present
// keys.
struct Unreadable {
  Time last{};
  bool plaintext = false;  // it is not encrypted; else with a key that this node does not have, or
  std::string old_key{};   // ... with an old one that it still has: the fingerprint (keys.h)
};

// The answer to Why. It comes before the CommandDone.
struct Explanation {
  CommandId id;
  std::string member;
  std::vector<OwnProbe> probes;  // our latest ones of this member, oldest first
  std::vector<Link> links;       // what is known of the link to it: at most one
  // What the first accuser says; none if only this node accuses the member.
  std::optional<Testimony> testimony;
  // Heartbeat protocol: what the detector knows about it.
  std::optional<HeartbeatView> heartbeat{};
  std::optional<Unreadable> unreadable{};  // the latest of it
};

// The end of a command. `value` is the number of peers joined (Join), otherwise 0.
struct CommandDone {
  CommandId id;
  std::uint32_t value = 0;
  std::optional<Error> error;
  std::any answer{};  // of a service (Ask), with the type that the command names; empty if there is an error
};

// A part of a service's answer to a command (Ask), before its end. It has the type that the command names.
struct PartOfAnswer {
  CommandId id;
  std::any part;
};

// One member's answer to a ManageKeys. It holds secrets: `describe` leaves the keys out, and so should you.
struct KeyAnswer {
  enum class Result : std::uint8_t {
    done,    // it did as asked
    failed,  // it refused or could not; see the message
    silent,  // no answer came
  };
  CommandId id;
  std::string member;
  Result result = Result::silent;
  std::string message;            // may also come with `done`: "truncated key list ..."
  std::vector<std::string> keys;  // list only: base64, the primary one first
};
const char* name_of(KeyAnswer::Result result);

// This node's own keyring has changed (and was saved, with CryptoConfig::save_keys).
struct KeysChanged {
  KeyAction action = KeyAction::install;
  std::string asked_by;    // the member that asked for it
  std::uint32_t held = 0;  // how many keys it holds now
};

// This node is far behind the others and gets what it lacks in bulk, over streams (NodeInfo::catch_ups). Reported
// at the beginning and at the end.
struct CatchUp {
  enum class What : std::uint8_t {
    heartbeats,  // heartbeat protocol: of members whose latest news is too old
    states,      // what members say about themselves
  };
  enum class Stage : std::uint8_t {
    running,
    ended,     // the members that are still missing are silent
    given_up,  // nobody answered; the rest comes with the usual exchanges
  };
  What what = What::heartbeats;
  Stage stage = Stage::running;
  Address peer;                     // the peer that is asked
  std::uint32_t members = 0;        // whose news has arrived
  std::uint32_t members_total = 0;  // that had news for us at the beginning, or were found since
  std::uint64_t bytes = 0;          // states only
  std::uint64_t bytes_total = 0;
  Duration took{};  // so far
};
const char* name_of(CatchUp::What what);
const char* name_of(CatchUp::Stage stage);
// "catching up: 312 of 1000 members' states, 2.1 of 9.4 MB, from 10.0.0.3:7946"
std::string describe(const CatchUp& catch_up);

// Something that an operator should know and that is no verdict; rate-limited by the core.
struct Warning {
  std::string text;
};

// This node found an error of its own, or lost its name to another (ConflictPolicy::stop), and has stopped.
struct Defunct {
  std::string why;
};

template <class T, class Body>
inline constexpr bool kIsNotice = false;
template <class T, class... All>
inline constexpr bool kIsNotice<T, std::variant<All...>> = (std::is_same_v<T, All> || ...);

struct Notice {
  Now at{};
  std::variant<MemberChange, NameConflict, CommandDone, Warning, Defunct, KeyAnswer, KeysChanged, LinkChange,
               Explanation, CatchUp, PartOfAnswer, ServiceReport>
      body;

  // The content if it has this type: one of those above, or what a service reports. Null if it is something else.
  template <class T>
  const T* as() const {
    if constexpr (SelfDescribing<T>) {
      const auto* told = std::get_if<ServiceReport>(&body);
      return told == nullptr ? nullptr : told->as<T>();
    } else {
      static_assert(
          kIsNotice<T, decltype(body)>,
          "there is no notice of this type: take one of Notice::body, or one that a service tells, as UserEvent");
      return std::get_if<T>(&body);
    }
  }
};

// One line of text, the same in logs, scenarios and `hearsay monitor`.
std::string describe(const Notice& notice);
// Only the reason.
std::string describe(const Evidence& evidence);
// What was found out about the member at this address, in words: "its machine refuses connections to port 7946:
// the process is gone, say n2, n5 and n9". Empty for evidence other than refused, unreachable, stands_still and
// restarts.
std::string explain(const Evidence& evidence, const Address& there);

}  // namespace hearsay
