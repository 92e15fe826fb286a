// The members that a node seeks, as it tells them in its answer to a join (membership/join/absentees.h).
//
// Layout of each: name (length u8), address (length u8: 4 or 16), port u16, seconds for which to seek it u32.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/bytes.h"

namespace hearsay::wire {

inline constexpr std::size_t kAbsentMembersMax = 64;

struct AbsentMember {
  std::string_view name;
  Address address;
  std::uint32_t seek_seconds = 0;
};

Bytes encode_absent_members(std::span<const AbsentMember> members);
// The first kAbsentMembersMax; none if one of them cannot be read. The names point into `bytes`.
std::vector<AbsentMember> decode_absent_members(ByteView bytes);

}  // namespace hearsay::wire
