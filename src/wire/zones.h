// The messages between zones (docs/protocol/zones.md). Only for members that publish a zone. Appended bytes are
// ignored, except by a relay.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "wire/extension.h"

namespace hearsay::wire {

// Stands for a zone's name.
std::uint32_t zone_key(std::string_view zone);

// 56: "which zones do you hear?"
struct ZonePing {
  std::string_view sender;
  std::uint32_t sent_us = 0;  // the low bits of the sender's steady clock
};

// What a node knows of another zone.
struct ZoneReport {
  static constexpr std::uint32_t kNeverHeard = UINT32_MAX;
  std::uint32_t zone = 0;
  std::uint32_t silent_ms = kNeverHeard;  // since its last sign of life over any path
  bool cut_off = false;
  bool by_sibling = false;    // the route begins with another gateway of the sender's zone
  std::uint8_t hops = 0;      // links between zones on the route; 0: there is none
  std::uint32_t through = 0;  // the next zone on the route
  std::uint32_t round_trip_us = 0;
  std::uint32_t bytes_per_second = 0;  // from the sender to that zone
  std::uint8_t error = 0;              // of the sender's own line (ZoneInfo::Fault), 0 to 3
};

// 57: the answer. A gateway also sends it unasked to its own zone, when another one is cut off or back.
struct ZoneAck {
  std::string_view sender;
  std::optional<std::uint32_t> sent_us{};  // of the ping
  std::uint64_t view_hash = 0;
  std::vector<ZoneReport> reports{};  // at most kZonesMax
  bool remembers = false;             // a zone that it omits is gone (ZoneTable::remembers)
};

// 58: a message for one member, on its way through gateways.
struct ZoneRelay {
  std::string_view from;
  std::string_view to;
  std::uint8_t hops_left = 0;
  ByteView message;  // as in a datagram: a user message, a suspicion or a death
};

// What a relay adds to its message.
inline std::size_t relay_bytes(std::string_view from, std::string_view to) { return 6 + from.size() + to.size(); }

// Whether this whole message of a datagram is one of the three.
bool is_of_zones(ByteView message);

// Write the whole user message.
void encode(ByteWriter& out, const ZonePing& message);
void encode(ByteWriter& out, const ZoneAck& message);
void encode(ByteWriter& out, const ZoneRelay& message);
// Read the payload after its type.
Decoded<ZonePing> decode_zone_ping(ByteView body);
Decoded<ZoneAck> decode_zone_ack(ByteView body);
Decoded<ZoneRelay> decode_zone_relay(ByteView body);

}  // namespace hearsay::wire
