// How hearsay nodes compare the user events that they know. The events themselves are sent as Serf's (serf.h).
#pragma once

#include <cstdint>
#include <string_view>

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

// Writes the whole user message, including memberlist's type byte.
void encode(ByteWriter& out, const EventView& message);
void encode(ByteWriter& out, HearsayType type, const EventName& message);
// The payload without kHearsayUserType and HearsayType. Appended fields are ignored. Errors: truncated.
Decoded<EventView> decode_event_view(ByteView body);
Decoded<EventName> decode_event_name(ByteView body);

}  // namespace hearsay::wire
