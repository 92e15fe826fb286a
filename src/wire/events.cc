#include "wire/events.h"

#include "wire/checked_reader.h"

namespace hearsay::wire {

namespace {
constexpr std::uint8_t kAsks = 1;
}

void encode(ByteWriter& out, const EventView& message) {
  begin_hearsay(out, HearsayType::event_view);
  write_name(out, message.sender);
  out.u64(message.time.value);
  out.u64(message.hash);
  out.u8(message.asks ? kAsks : 0);
}

void encode(ByteWriter& out, HearsayType type, const EventName& message) {
  begin_hearsay(out, type);
  out.u64(message.time.value);
  out.u64(message.hash);
  out.u32(message.bytes);
}

Decoded<EventName> decode_event_name(ByteView body) {
  CheckedReader in(body);
  EventName message;
  message.time.value = in.u64();
  message.hash = in.u64();
  message.bytes = in.u32();
  return in.result(message);
}

Decoded<EventView> decode_event_view(ByteView body) {
  CheckedReader in(body);
  EventView message;
  message.sender = in.name();
  message.time.value = in.u64();
  message.hash = in.u64();
  message.asks = (in.u8() & kAsks) != 0;
  return in.result(message);
}

void encode(ByteWriter& out, const EventPull& message) {
  encode(out, HearsayType::event_wanted, EventName{message.first});
  out.u16(static_cast<std::uint16_t>(message.seen.size()));
  for (const std::uint64_t id : message.seen) out.u64(id);
}

Decoded<EventPull> decode_event_pull(ByteView body) {
  CheckedReader in(body);
  EventPull message;
  message.first.value = in.u64();
  in.u64();  // the hash and the size are 0
  in.u32();
  message.seen.resize(in.u16());
  for (std::uint64_t& id : message.seen) id = in.u64();
  return in.result(message);
}

}  // namespace hearsay::wire
