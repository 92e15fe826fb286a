#include "wire/crash.h"

#include <utility>

#include "wire/checked_reader.h"
#include "wire/memberlist.h"

namespace hearsay::wire {

namespace {

constexpr std::uint8_t kStays = 1;
constexpr std::uint8_t kReturns = 1;
constexpr std::uint8_t kRestarts = 1;

// On a stream, the length of a user message comes first.
template <class Fill>
void on_stream(ByteWriter& out, HearsayType type, Fill fill) {
  Bytes payload{kHearsayUserType, static_cast<std::uint8_t>(type)};
  ByteWriter writer(payload);
  fill(writer);
  encode_stream(out, User{payload});
}

void write_address(ByteWriter& out, const Address& address) {
  out.u8(address.ip_bytes);
  out.raw(address.ip_view());
  out.u16(address.port);
}

Address read_address(CheckedReader& in) {
  const ByteView ip = in.raw(in.u8());
  in.require(ip.empty() || ip.size() == 4 || ip.size() == 16, DecodeError::malformed);
  return Address::from_ip(ip, in.u16());
}

}  // namespace

const char* name_of(Finding finding) {
  constexpr const char* kNames[] = {"refused", "silent", "accepts", "answers"};
  return kNames[static_cast<std::size_t>(finding)];
}

void encode(ByteWriter& out, const Hail& message) {
  on_stream(out, HearsayType::hail, [&](ByteWriter& payload) {
    payload.u8(message.stays ? kStays : 0);
    write_name(payload, message.sender);
    write_name(payload, message.node);
  });
}

void encode(ByteWriter& out, const HailAnswer& message) {
  on_stream(out, HearsayType::hail_answer, [&](ByteWriter& payload) {
    payload.u8(message.stays ? kStays : 0);
    write_name(payload, message.sender);
    write_address(payload, message.caller);
    write_address(payload, message.reached);
    payload.u64(message.began);
  });
}

void encode(ByteWriter& out, const Farewell& message) {
  on_stream(out, HearsayType::farewell, [&](ByteWriter& payload) {
    payload.u8(message.returns ? kReturns : 0);
    if (message.incarnation) payload.u32(message.incarnation->value);
  });
}

void encode(ByteWriter& out, const TcpProbeRequest& message) {
  begin_hearsay(out, HearsayType::tcp_probe_request);
  out.u32(message.number);
  write_name(out, message.sender);
  write_name(out, message.subject);
  out.u32(message.patience_ms);
}

void encode(ByteWriter& out, const TcpProbeAnswer& message) {
  begin_hearsay(out, HearsayType::tcp_probe_answer);
  out.u32(message.number);
  write_name(out, message.sender);
  out.u8(static_cast<std::uint8_t>(message.finding));
}

void encode(ByteWriter& out, const Excuse& message) {
  begin_hearsay(out, HearsayType::excuse);
  write_name(out, message.prober);
  write_name(out, message.subject);
  out.u32(message.incarnation.value);
  out.u8(message.restarts ? kRestarts : 0);
  if (message.refused_ports.empty()) return;
  out.u8(static_cast<std::uint8_t>(message.refused_ports.size()));
  for (const std::uint16_t port : message.refused_ports) out.u16(port);
}

void encode(ByteWriter& out, const NewLife& message) {
  begin_hearsay(out, HearsayType::new_life);
  write_name(out, message.prober);
  write_name(out, message.subject);
  out.u64(message.began);
}

void encode(ByteWriter& out, const Doubt& message) {
  begin_hearsay(out, HearsayType::doubt);
  write_name(out, message.prober);
  write_name(out, message.subject);
  out.u32(message.incarnation.value);
  if (message.restarts) out.u8(kRestarts);
}

Decoded<Hail> decode_hail(ByteView body) {
  CheckedReader in(body);
  Hail message;
  message.stays = (in.u8() & kStays) != 0;
  message.sender = in.name();
  message.node = in.name();
  return in.result(message);
}

Decoded<HailAnswer> decode_hail_answer(ByteView body) {
  CheckedReader in(body);
  HailAnswer message;
  message.stays = (in.u8() & kStays) != 0;
  message.sender = in.name();
  message.caller = read_address(in);
  message.reached = read_address(in);
  message.began = in.u64();
  return in.result(message);
}

Decoded<Farewell> decode_farewell(ByteView body) {
  CheckedReader in(body);
  Farewell message{(in.u8() & kReturns) != 0};
  if (in.left() >= sizeof(std::uint32_t)) message.incarnation = Incarnation{in.u32()};
  return in.result(message);
}

Decoded<TcpProbeRequest> decode_tcp_probe_request(ByteView body) {
  CheckedReader in(body);
  TcpProbeRequest message;
  message.number = in.u32();
  in.require(message.number != 0, DecodeError::malformed);
  message.sender = in.name();
  message.subject = in.name();
  message.patience_ms = in.u32();
  return in.result(message);
}

Decoded<TcpProbeAnswer> decode_tcp_probe_answer(ByteView body) {
  CheckedReader in(body);
  TcpProbeAnswer message;
  message.number = in.u32();
  message.sender = in.name();
  const std::uint8_t finding = in.u8();
  in.require(finding <= static_cast<std::uint8_t>(Finding::answers), DecodeError::malformed);
  message.finding = static_cast<Finding>(in.good() ? finding : 0);
  return in.result(message);
}

Decoded<Excuse> decode_excuse(ByteView body) {
  CheckedReader in(body);
  Excuse message;
  message.prober = in.name();
  message.subject = in.name();
  message.incarnation = Incarnation{in.u32()};
  message.restarts = (in.u8() & kRestarts) != 0;
  const std::size_t ports = in.left() > 0 ? in.u8() : 0;
  if (ports <= in.left() / sizeof(std::uint16_t)) message.refused_ports.resize(ports);
  for (std::uint16_t& port : message.refused_ports) port = in.u16();
  return in.result(std::move(message));
}

Decoded<NewLife> decode_new_life(ByteView body) {
  CheckedReader in(body);
  NewLife message;
  message.prober = in.name();
  message.subject = in.name();
  message.began = in.u64();
  return in.result(message);
}

Decoded<Doubt> decode_doubt(ByteView body) {
  CheckedReader in(body);
  Doubt message;
  message.prober = in.name();
  message.subject = in.name();
  message.incarnation = Incarnation{in.u32()};
  message.restarts = in.left() > 0 && (in.u8() & kRestarts) != 0;
  return in.result(message);
}

}  // namespace hearsay::wire
