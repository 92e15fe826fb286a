// How hearsay nodes compare the user events that they know. The events themselves are sent as Serf's (serf.h).
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "hearsay/ids.h"
#include "wire/extension.h"

namespace hearsay::wire {

// 28: "this is the time of my event clock, and the hash of the events that I keep". sender (length u8, name), time
// u64, hash u64, flags u8 (1: tell me yours). A node with other events exchanges lists with the sender (29).
struct EventView {
  std::string_view sender;
  LamportTime time;
  std::uint64_t hash = 0;
  bool asks = false;
};

// Identifies an event that is larger than a packet: time u64, hash of name and payload u64, bytes of both u32. 30:
// "I have it". 31, on a stream: "send it to me", answered with a list (29) that holds only this event.
struct EventName {
  LamportTime time;
  std::uint64_t hash = 0;
  std::uint32_t bytes = 0;
  bool operator==(const EventName&) const = default;
};

// 31 with a hash and a size of 0, and then: count u16, ids u64. "Send me the events from this time on, except
// these", answered with a list (29). Earlier releases find no such event, and close the stream.
struct EventPull {
  static constexpr std::size_t kIdsMax = 2048;
  static std::uint64_t id_of(LamportTime time, std::uint64_t hash) { return hash + time.value; }
  static bool begins_with(const EventName& name) { return name.hash == 0 && name.bytes == 0; }

  LamportTime first;
  std::vector<std::uint64_t> seen;
};

// Writes the whole user message, including memberlist's type byte.
void encode(ByteWriter& out, const EventView& message);
void encode(ByteWriter& out, HearsayType type, const EventName& message);
void encode(ByteWriter& out, const EventPull& message);
// The payload without kHearsayUserType and HearsayType. Appended fields are ignored. Errors: truncated.
Decoded<EventView> decode_event_view(ByteView body);
Decoded<EventName> decode_event_name(ByteView body);
Decoded<EventPull> decode_event_pull(ByteView body);

}  // namespace hearsay::wire
