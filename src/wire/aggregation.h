// The messages by which hearsay nodes find an aggregate by gossip (services/aggregation).
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/push_sum.h"
#include "wire/extension.h"

namespace hearsay::wire {

// What a member published: a number in millionths, or one of these.
inline constexpr std::uint64_t kMillionthsMax = 1'000'000'000'000'000;
inline constexpr std::uint64_t kSaysNothing = UINT64_MAX;
inline constexpr std::uint64_t kSaysText = UINT64_MAX - 1;
inline constexpr std::uint64_t kIsElsewhere = UINT64_MAX - 2;  // not selected
constexpr bool is_number(std::uint64_t said) { return said <= kMillionthsMax; }

// 40: "this is what I know of the aggregation, and a share of my mass". sender (length u8, name), id u64, ms until
// it ends u32, key (length u8), count u8 of conditions (key and pattern, length u8 first), mass (three IEEE 754
// doubles: weight, count, sum), count u8 of entries (member, length u8 first; its value u64).
struct AggregationShare {
  struct Entry {
    std::string_view member;
    std::uint64_t said = 0;
  };
  std::string_view sender;
  std::uint64_t id = 0;
  std::uint32_t left_ms = 0;
  std::string_view key;
  std::vector<std::pair<std::string_view, std::string_view>> where;
  base::PushSum push_sum;
  std::vector<Entry> entries;
};
// The encoded size without entries, and that of each entry.
std::size_t encoded_bytes(const AggregationShare& share);
constexpr std::size_t encoded_bytes(const AggregationShare::Entry& entry) { return 1 + entry.member.size() + 8; }

// Writes the whole user message, memberlist's type byte included. REQUIRES: names, keys and patterns of at most 255
// bytes, and at most 255 entries and conditions.
void encode(ByteWriter& out, const AggregationShare& share);
// The payload without kHearsayUserType and HearsayType. Whatever later versions append is ignored. Errors:
// truncated, malformed (an invalid name, a number that nobody publishes, an impossible mass).
Decoded<AggregationShare> decode_aggregation(ByteView body);

}  // namespace hearsay::wire
