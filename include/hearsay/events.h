// User events: short messages to the whole cluster, such as "deploy" with a version. Every member gets each event
// once, Serf agents included. If a hearsay node misses one, it gets it from others within seconds.
//
//   host->ask(FireEvent{"deploy", "v7"}, [](Result<FiredEvent> fired) { ... });
//   host->on<UserEvent>([](const UserEvent& event) { ... });
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/holders.h"
#include "hearsay/ids.h"
#include "hearsay/queries.h"
#include "hearsay/service.h"

namespace hearsay {

inline constexpr std::size_t kEventNameBytesMax = 128;

struct FiredEvent {
  LamportTime time;  // orders events, except those that were sent at the same moment
  // In the last 10 s there were more events than the cluster can gossip, which is about 250 per second. Some
  // members may miss this one. WatchEvent reports which have it.
  bool crowded = false;
};

// Sends an event to all members, and to this node's own application. Errors; then nobody gets it: invalid_argument
// (the name), too_large (the cause says how many bytes fit), wrong_state (too many rumors are waiting, or this node
// has sent 250 events within a second; try again soon). A host with a data directory answers after it has saved the
// event's time.
struct FireEvent {
  using Answer = FiredEvent;
  std::string name;  // 1 .. 128 bytes of UTF-8 without control characters
  // Any bytes. If it does not fit into a packet (about 1300 bytes with the name), only hearsay nodes get it, up to
  // EventsConfig::bytes_max.
  std::string payload{};
  // Allows applications to get fewer events of this name: if several come within a second of each other, only the
  // first and the last, and during a long series one every 3 s. Serf's handlers get only the last.
  bool coalesce = false;
};

// Waits until enough members have one of our events. The others are asked again and again, and get it. In the
// answer, `answered` members have it, `silent` ones may not, `quiet` ones take it for older than their join, and
// `others` do not run hearsay, or run version 0.1. Errors: not_found (not one of our last 64 events), and those of
// Query.
struct WatchEvent {
  using Answer = QueryEnd;
  using Part = QueryReply;
  LamportTime time;  // from FiredEvent
  Holders wanted{};
  Duration timeout = std::chrono::seconds(10);  // 1 ms .. kQueryTimeoutMax
};

// Passes on what this node has fired or heard in the last 30 s, so that it outlives the node. Ask before it stops
// or leaves, and fire no more. Ends when all was gossiped and, if there are hearsay nodes, one of them has it.
// Events that still wait for the cluster's clock are refused. Errors: timed_out (no member has confirmed them),
// too_large (an event needs a hearsay node, and none is up).
struct HandOverEvents {
  struct Answer {};
  Duration timeout = std::chrono::milliseconds(1500);
};

// For drivers, before the node joins: its last run has left the cluster. So it is a new member, and gets the events
// since Config::first_event_time only with EventsConfig::replay.
struct SkipMissedEvents {
  struct Answer {};
};

// An event from this or another node. A node gets no events from before its join. But nodes without
// a data directory that restart together, and meet each other first, then get the recent events of the rest.
struct UserEvent {
  static constexpr std::string_view kKind = "event";
  void fields(Fields& to) const;
  std::string line() const;
  LamportTime time;
  std::string name;
  std::string payload;
  bool coalesce = false;
  bool late = false;  // a later event was delivered before; only with EventsConfig::order_window
  // Only in the answer to ReadEvents: it is older than this node's join, so the application did not get it.
  bool skipped = false;
  std::string from{};  // the member that has signed it; only in a cluster with identities
  bool operator==(const UserEvent&) const = default;
};

// Distinguishes an event from all others.
struct EventId {
  LamportTime time;
  std::uint64_t hash = 0;  // of name and payload; the same in every release
  auto operator<=>(const EventId&) const = default;
};
EventId id_of(const UserEvent& event);

// For drivers that keep a node's events across restarts. They also record which events the application got.
struct EventProgress {
  LamportTime since{};               // the application gets no events before this time
  bool is_new = true;                // the node has not joined yet; the join will raise `since`
  std::vector<UserEvent> waiting{};  // held back for their order, or for the end of a burst
  std::vector<EventId> coalesced{};  // recent events that were dropped in favour of a later one
};
struct ReadEventProgress {
  static constexpr bool kIsQuestion = true;
  using Answer = EventProgress;
};
// For drivers, before the node joins: continues with the EventProgress of the last run. The application gets the
// waiting events, and all since that time that other members still know, also those that it got in the last run.
struct ResumeEvents {
  struct Answer {};
  LamportTime since{};
  bool is_new = true;
  std::vector<UserEvent> waiting{};
};

// Recent events that this node knows, by time. At most 512 times and 256 KiB, or four of the largest events.
struct ReadEvents {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<UserEvent>;
};

// Figures about events (NodeInfo::of).
struct EventFigures {
  static constexpr std::string_view kKind = "events";
  void fields(Fields& to) const;
  std::string line() const;
  LamportTime time;          // of the next event
  std::uint32_t recent = 0;  // kept for members that missed them
};

// What is wrong with this name; none: it is valid.
std::optional<Error> fault_of_event_name(std::string_view name);

}  // namespace hearsay
