// The messages of rollouts (departures.h, census.h, missed_ends.h and hand_over.h in services/rollout).
#pragma once

#include <string_view>
#include <vector>

#include "wire/extension.h"

namespace hearsay::wire {

// 72, on a stream: "which of these members have you seen leave?" The answer repeats those. count u16, and for each
// its name (with its length u8 first) and seconds u32.
struct RolloutDepartures {
  static constexpr std::size_t kMembersMax = 4096;
  struct Member {
    std::string_view name;
    std::uint32_t within_seconds = 0;  // an earlier leave was that of another machine with this name
  };
  std::vector<Member> members;
};

// 73, on a stream: "whom do you count for this prefix?" The key (with its length u8 first), coverage u8, count u16,
// and for each member its name (likewise) and seconds u32.
struct RolloutCensus {
  static constexpr std::size_t kMembersMax = 20'000;
  // As `absent_seconds`: it has left or shut down, so a machine with its name is not a further one.
  static constexpr std::uint32_t kHasLeft = UINT32_MAX;
  enum class Coverage : std::uint8_t {
    provisional,  // in a request, and in the answer of a member that is still finding that out itself
    partial,      // the sender has begun with an empty list, so it may never have met a member that is not listed
    complete,     // a member that is not listed no longer counts
  };
  struct Member {
    std::string_view name;
    std::uint32_t absent_seconds = 0;
  };
  std::string_view key;  // under which the reports for the prefix are published
  Coverage coverage = Coverage::provisional;
  std::vector<Member> members{};
};

// 74, on a stream: "which of these participants have ended in order?" The answer has only those. The key (with its
// length u8 first), count u16, and for each member its name (likewise), run u64, seconds u32, and flags u8: 1 for
// `has_left`, 2 for `is_announced`, 4 if `run_before` follows as u64, 8 for `was_trying`.
struct RolloutEnds {
  static constexpr std::size_t kMembersMax = 20'000;
  // A request has only the names.
  struct Member {
    std::string_view name;
    std::uint64_t run = 0;  // `started` in its last report
    std::uint32_t seconds_ago = 0;
    bool has_left = false;         // false: it has shut down, or lost its permission
    bool is_announced = false;     // by the member itself
    std::uint64_t run_before = 0;  // the previous run, if the member says that it has ended in order, too
    bool was_trying = false;       // it says that it had begun to apply the version
  };
  std::string_view key;  // as in RolloutCensus
  std::vector<Member> members{};
};

// 75, on a stream: "I am about to end, so remember this for me." The sender (with its length u8 first),
// `is_witness` u8, the departures as in message 72, count u16, and for each prefix its text (with its length u16
// first), `failed_run` u64, and its members as in message 74. The lists of the answer are empty.
struct RolloutHandOver {
  static constexpr std::size_t kPrefixesMax = 256;
  struct Prefix {
    std::string_view prefix;
    std::vector<RolloutEnds::Member> members{};
    // The sender's trial has failed in this run, after it had lost the permission to report that. 0: it has not.
    std::uint64_t failed_run = 0;
  };
  std::string_view sender;
  bool is_witness = false;         // in the answer: the sender keeps running, so others can ask it
  RolloutDepartures departures{};  // with the seconds since each
  std::vector<Prefix> prefixes{};
};

// Writes the whole user message, including memberlist's type byte.
void encode(ByteWriter& out, const RolloutDepartures& message);
void encode(ByteWriter& out, const RolloutCensus& message);
void encode(ByteWriter& out, const RolloutEnds& message);
void encode(ByteWriter& out, const RolloutHandOver& message);
// The payload without kHearsayUserType and HearsayType. Appended fields are ignored. Errors: truncated, malformed.
Decoded<RolloutDepartures> decode_rollout_departures(ByteView body);
Decoded<RolloutCensus> decode_rollout_census(ByteView body);
Decoded<RolloutEnds> decode_rollout_ends(ByteView body);
Decoded<RolloutHandOver> decode_rollout_hand_over(ByteView body);

}  // namespace hearsay::wire
