#include "wire/short_probe.h"

#include "wire/extension.h"

namespace hearsay::wire {

namespace {

template <class Message>
void write_probe_head(ByteWriter& out, Type type, const Message& message) {
  out.u8(static_cast<std::uint8_t>(type));
  out.u32(message.seq.value);
  out.raw(message.extension);
}

template <class Message>
bool read_probe_head(base::ByteReader& in, Message& message) {
  const auto seq = in.u32();
  const auto extension = seq ? in.raw(sizeof(ShortExtension)) : std::nullopt;
  if (!extension) return false;
  message.seq = SeqNo{*seq};
  message.extension = *extension;
  message.is_short = true;
  return true;
}

}  // namespace

void encode_short(ByteWriter& out, const Ping& ping) {
  write_probe_head(out, Type::short_ping, ping);
  write_name(out, ping.node);
  write_name(out, ping.source_node);
}

void encode_short(ByteWriter& out, const Ack& ack) {
  write_probe_head(out, Type::short_ack, ack);
  out.raw(ack.payload);
}

Decoded<Ping> decode_short_ping(ByteView body) {
  base::ByteReader in(body);
  Ping ping;
  if (!read_probe_head(in, ping)) return Failure(DecodeError::truncated);
  for (std::string_view* name : {&ping.node, &ping.source_node}) {
    const auto read = read_name(in);
    if (!read) return Failure(read.error());
    *name = *read;
  }
  return ping;
}

Decoded<Ack> decode_short_ack(ByteView body) {
  base::ByteReader in(body);
  Ack ack;
  if (!read_probe_head(in, ack)) return Failure(DecodeError::truncated);
  ack.payload = in.rest();
  return ack;
}

}  // namespace hearsay::wire
