#include "wire/zones.h"

#include "base/hash.h"
#include "wire/checked_reader.h"
#include "wire/memberlist.h"

namespace hearsay::wire {

namespace {
constexpr std::uint8_t kZoneAckAnswers = 1;
constexpr std::uint8_t kZoneAckRemembers = 2;
constexpr std::uint8_t kZoneCutOff = 1;
constexpr std::uint8_t kZoneBySibling = 2;
constexpr unsigned kZoneErrorShift = 2;
constexpr unsigned kZoneErrorMask = 3;
constexpr std::size_t kZoneReportBytes = 22;
}  // namespace

std::uint32_t zone_key(std::string_view zone) {
  base::Hasher hash;
  hash.add(zone);
  return static_cast<std::uint32_t>(hash.value());
}

bool is_of_zones(ByteView message) {
  if (message.size() < 3 || static_cast<Type>(message[0]) != Type::user || message[1] != kHearsayUserType)
    return false;
  const auto type = static_cast<HearsayType>(message[2]);
  return type >= HearsayType::zone_ping && type <= HearsayType::zone_relay;
}

void encode(ByteWriter& out, const ZonePing& message) {
  begin_hearsay(out, HearsayType::zone_ping);
  write_name(out, message.sender);
  out.u32(message.sent_us);
}

void encode(ByteWriter& out, const ZoneAck& message) {
  begin_hearsay(out, HearsayType::zone_ack);
  write_name(out, message.sender);
  out.u8(static_cast<std::uint8_t>((message.sent_us ? kZoneAckAnswers : 0) |
                                   (message.remembers ? kZoneAckRemembers : 0)));
  if (message.sent_us) out.u32(*message.sent_us);
  out.u64(message.view_hash);
  out.u8(static_cast<std::uint8_t>(message.reports.size()));
  for (const ZoneReport& report : message.reports) {
    out.u32(report.zone);
    out.u32(report.silent_ms);
    out.u8(static_cast<std::uint8_t>((report.cut_off ? kZoneCutOff : 0) | (report.by_sibling ? kZoneBySibling : 0) |
                                     report.error << kZoneErrorShift));
    out.u8(report.hops);
    out.u32(report.through);
    out.u32(report.round_trip_us);
    out.u32(report.bytes_per_second);
  }
}

void encode(ByteWriter& out, const ZoneRelay& message) {
  begin_hearsay(out, HearsayType::zone_relay);
  write_name(out, message.from);
  write_name(out, message.to);
  out.u8(message.hops_left);
  out.raw(message.message);
}

Decoded<ZonePing> decode_zone_ping(ByteView body) {
  CheckedReader in(body);
  ZonePing message;
  message.sender = in.name();
  message.sent_us = in.u32();
  return in.result(message);
}

Decoded<ZoneAck> decode_zone_ack(ByteView body) {
  CheckedReader in(body);
  ZoneAck message;
  message.sender = in.name();
  const std::uint8_t kind = in.u8();
  message.remembers = (kind & kZoneAckRemembers) != 0;
  if ((kind & kZoneAckAnswers) != 0) message.sent_us = in.u32();
  message.view_hash = in.u64();
  message.reports.resize(in.count(in.u8(), kZoneReportBytes));
  for (ZoneReport& report : message.reports) {
    report.zone = in.u32();
    report.silent_ms = in.u32();
    const std::uint8_t flags = in.u8();
    report.cut_off = (flags & kZoneCutOff) != 0;
    report.by_sibling = (flags & kZoneBySibling) != 0;
    report.error = static_cast<std::uint8_t>(flags >> kZoneErrorShift & kZoneErrorMask);
    report.hops = in.u8();
    report.through = in.u32();
    report.round_trip_us = in.u32();
    report.bytes_per_second = in.u32();
  }
  return in.result(std::move(message));
}

Decoded<ZoneRelay> decode_zone_relay(ByteView body) {
  CheckedReader in(body);
  ZoneRelay message;
  message.from = in.name();
  message.to = in.name();
  message.hops_left = in.u8();
  message.message = in.raw(in.left());
  const Type type = message.message.empty() ? Type::ping : static_cast<Type>(message.message[0]);
  in.require(type == Type::user || type == Type::suspect || type == Type::dead || type == Type::pair_sealed,
             DecodeError::malformed);
  in.require(!is_of_zones(message.message), DecodeError::malformed);
  return in.result(message);
}

}  // namespace hearsay::wire
