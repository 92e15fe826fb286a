// The leader of a name, and its address. Another system elects it: etcd, Patroni, or your own program. The winner's
// address is gossiped, and every member answers from memory.
//
//   if (const auto leader = host->read(ReadLeader{"scheduler"}); leader && leader->leads()) call(leader->address);
//   host->on<LeaderChanged>([](const LeaderChanged& now) { ... });
//
// Each election has a rising epoch, such as etcd's revision. On no member does an older epoch ever replace a newer
// one. But a former leader whose process was paused may not yet know that another one leads. So systems that it
// writes to should remember the highest epoch that they have seen, and refuse lower ones (examples/leader.py).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

inline constexpr std::size_t kLeaderNameBytesMax = 64;
inline constexpr std::size_t kLeaderAddressBytesMax = 255;
inline constexpr std::uint64_t kEpochMax = INT64_MAX;
// Limit for names that have a leader now.
inline constexpr std::size_t kLeadersMax = 256;
// Names without a leader are remembered, with their epochs, until there are more names than this. Then the one is
// forgotten that has been without a leader for the longest time.
inline constexpr std::size_t kLeaderNamesKept = 384;

// The latest leader of a name that this member knows, present or former.
struct Leader {
  enum class State : std::uint8_t {
    leads,
    lapsed,    // its time is over, or the member that reports it has lost contact with etcd
    resigned,  // it has given up this epoch
    gone,      // the member that reported it has failed or left
  };
  std::string name;
  std::string address;  // as given: "10.0.0.5:9000"
  std::uint64_t epoch = 0;
  std::string member;  // the member that reports it: the leader's own one, or one that watches an election
  State state = State::leads;
  // The address of another program that claimed the same epoch, and lost. Then the election itself is broken.
  std::string rival;

  bool leads() const { return state == State::leads; }
  bool operator==(const Leader&) const = default;
};
const char* name_of(Leader::State state);

// None: this member knows of no leader, present or former. read() answers as of this node's last input, ask() as of
// now. That differs after a pause of the process.
struct ReadLeader {
  static constexpr bool kIsQuestion = true;
  using Answer = std::optional<Leader>;
  std::string name;
};
// All leaders, by name.
struct ReadLeaders {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<Leader>;
};

// For programs with their own elections: declares that the program at `address` leads `name`. Repeat it before
// `lasts` is over, or the leadership ends. The same epoch may move to another address. Errors: invalid_argument;
// wrong_state: a newer epoch is known, or this one is over or belongs to another program, or too many names have
// leaders; timed_out: `lasts` is already over.
struct TakeLead {
  using Answer = Leader;
  std::string name;         // 1 .. 64 bytes of UTF-8 without spaces, control characters and '/'
  std::uint64_t epoch = 0;  // 1 .. kEpochMax
  std::string address;      // 1 .. 255 bytes of UTF-8 without spaces and control characters
  Duration lasts{};         // 0: until StepDown, or until this member is gone
  // The beginning of `lasts`, by CLOCK_BOOTTIME: the moment before the lease was requested. 0: now.
  Time from{};
};

// Ends this epoch; nobody can continue it. Errors: not_found (this member did not declare that leader).
struct StepDown {
  struct Answer {};
  std::string name;
  std::uint64_t epoch = 0;
};

// There is a new leader, or no leader any more, or the same one is back.
struct LeaderChanged {
  static constexpr std::string_view kKind = "leader";
  void fields(Fields& to) const;
  std::string line() const;
  Leader leader;
};

// Figures about leaders (NodeInfo::of).
struct LeaderFigures {
  static constexpr std::string_view kKind = "leaders";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint32_t names = 0;       // with a present or former leader
  std::uint32_t leaderless = 0;  // without a present one
  std::uint64_t conflicts = 0;   // epochs that two programs have claimed
  std::uint32_t lost = 0;        // those whose leader has lapsed or gone within the last hour, and has no successor
};

// What is wrong with them; none: they are valid.
std::optional<Error> fault_of_leader_name(std::string_view name);
std::optional<Error> fault_of_leader_address(std::string_view address);

}  // namespace hearsay
