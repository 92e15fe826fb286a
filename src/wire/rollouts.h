// The only message of rollouts (services/rollout/departures.h).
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

// Writes the whole user message, including memberlist's type byte.
void encode(ByteWriter& out, const RolloutDepartures& message);
// The payload without kHearsayUserType and HearsayType. Appended fields are ignored. Errors: truncated, malformed.
Decoded<RolloutDepartures> decode_rollout_departures(ByteView body);

}  // namespace hearsay::wire
