// What hearsay nodes tell each other about leaders (services/leader).
#pragma once

#include <compare>
#include <cstdint>
#include <string_view>
#include <vector>

#include "hearsay/leader.h"
#include "wire/extension.h"

namespace hearsay::wire {

// What is known about one name. The greater of two values is the newer one: the fields are compared in this order.
// So nodes that received the same messages know the same, in whatever order these came.
struct Lead {
  // Higher ones are malformed. So a leader can always answer a false claim about it with a higher version.
  static constexpr std::uint32_t kVersionMax = 1u << 31;
  enum class State : std::uint8_t { leads, lapsed };
  std::uint64_t epoch = 0;
  bool resigned = false;      // the epoch is over; only another epoch can follow
  std::uint32_t version = 0;  // grows with every change within one epoch
  State state = State::leads;
  std::string_view address{};
  std::string_view member{};  // the source of this information
  std::string_view name{};
  std::string_view proof{};  // by `member`; only in clusters with identities
  auto operator<=>(const Lead&) const = default;
};

// 41: "this is the hash of all leaders that I know". sender (length u8, name), hash u64. A node that knows others
// exchanges lists with the sender (42).
struct LeaderView {
  std::string_view sender;
  std::uint64_t hash = 0;
};

// 42: a rumor about one leader; or, on a stream, all that the sender knows, answered with the same. count u16,
// then for each: name (all texts have their length u8 first), epoch u64, version u32, flags u8 (1: resigned, 2:
// lapsed, 4: with a proof), address, member, proof. On a stream, the time since which each has been without a
// leader may follow: ms since 1970 u64, or 0.
struct LeaderNews {
  // Twice what a node accepts from its application, because two nodes may reach the limit at the same time.
  static constexpr std::size_t kLeadsMax = 2 * kLeadersMax;
  std::vector<Lead> leads;
  std::vector<std::uint64_t> ended_ms{};  // none, or one for each
};

// Writes the whole user message, including memberlist's type byte.
void encode(ByteWriter& out, const LeaderView& message);
void encode(ByteWriter& out, const LeaderNews& message);
// The payload without kHearsayUserType and HearsayType. Appended fields are ignored. Errors: truncated, malformed.
Decoded<LeaderView> decode_leader_view(ByteView body);
Decoded<LeaderNews> decode_leader_news(ByteView body);

}  // namespace hearsay::wire
