// What a member is, as users see it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "hearsay/address.h"
#include "hearsay/bytes.h"
#include "hearsay/ids.h"
#include "hearsay/time.h"

namespace hearsay {

// The status that people see, with both protocols, spelled like this everywhere.
enum class Status : std::uint8_t {
  alive,    // answers, or nobody has reason to doubt it
  suspect,  // did not answer some member; may still refute
  leaving,  // has announced that it will leave
  left,     // left on purpose
  failed,   // declared dead
};
const char* name_of(Status status);

// Serf protocol and memberlist protocol versions: pmin, pmax, pcur, dmin, dmax, dcur (memberlist `Vsn`).
using Versions = std::array<std::uint8_t, 6>;

// Key -> value, set by the member itself. Ordered, so that its encoding is deterministic.
using Tags = std::map<std::string, std::string, std::less<>>;

// It is known why a member is silent, and that it has not ended.
struct Excuse {
  bool restarts = false;  // it announced a restart; otherwise its process is paused
  Time until{};           // it is not declared failed before this time
};

// A copy of what is known about a member, for people and programs.
struct Member {
  std::string name;  // unique in the cluster
  Address address;   // normalised; where we contact it
  Status status = Status::alive;
  Incarnation incarnation;  // of the owner's facts
  LamportTime intent_time;  // Serf's status time; 0 if no intent was heard
  Tags tags;                // decoded from meta; empty if there are none
  Bytes meta;               // verbatim as its owner sent it
  Versions versions{};
  Time status_since{};             // when this node learned the present status
  Time last_contact{};             // the last direct sign of life; Time{}: none
  std::optional<Excuse> excuse{};  // of a suspect
  // Another number means another run: the member's process was restarted, or it is back after it had failed or
  // left. What it had in memory may be gone. The numbers grow, and each node has its own. None if restarts cannot
  // be noticed, because it is a Serf agent or CrashConfig::watch is off.
  std::optional<std::uint32_t> life{};
  bool is_self = false;
  std::string zone{};  // its Config::zone; empty: none
  // Its zone is cut off since then (zones.h). It was up at that time, and `status` is as last known.
  std::optional<Time> unreachable_since{};
};

}  // namespace hearsay
