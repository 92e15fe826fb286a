#include "membership/engine/packer.h"

#include <algorithm>

#include "wire/extension.h"

namespace hearsay::engine {

namespace {
constexpr std::size_t kCompoundBytes = 2;  // type and count
constexpr std::size_t kPartBytes = 2;      // the length of each part
constexpr std::size_t kCrcBytes = 5;
// Smaller packets rarely shrink by compression, and trying costs more than everything else.
constexpr std::size_t kCompressedMin = 192;

MessageKind kind_of_user(ByteView message) {
  if (message[1] != wire::kHearsayUserType) return MessageKind::user;
  const auto type = static_cast<wire::HearsayType>(message[2]);
  if (type == wire::HearsayType::syn || type == wire::HearsayType::ack) return MessageKind::digest;
  return wire::is_heartbeat(type) ? MessageKind::heartbeat : MessageKind::extension;
}

MessageKind kind_of(ByteView message) {
  if (message.empty()) return MessageKind::user;
  switch (static_cast<wire::Type>(message[0])) {
    case wire::Type::ping:
    case wire::Type::short_ping:
      return MessageKind::ping;
    case wire::Type::indirect_ping:
      return MessageKind::indirect_ping;
    case wire::Type::ack:
    case wire::Type::short_ack:
      return MessageKind::ack;
    case wire::Type::nack:
      return MessageKind::nack;
    case wire::Type::suspect:
      return MessageKind::suspect;
    case wire::Type::alive:
      return MessageKind::alive;
    case wire::Type::dead:
      return MessageKind::dead;
    case wire::Type::push_pull:
    case wire::Type::compressed:  // swim::SharedAnswer
      return MessageKind::push_pull;
    case wire::Type::error:
      return MessageKind::error;
    default:
      return message.size() > 2 ? kind_of_user(message) : MessageKind::user;
  }
}
bool is_ours(ByteView message) {
  return message.size() > 1 && message[0] == static_cast<std::uint8_t>(wire::Type::user) &&
         message[1] == wire::kHearsayUserType;
}
}  // namespace

std::size_t rumor_bytes_max(const wire::Envelope& envelope, const Config& config) {
  const std::size_t cluster = config.cluster.empty() ? 0 : wire::kClusterBytes + kPartBytes;
  return envelope.datagram_room(config.packet_bytes) - kCrcBytes - kCompoundBytes - kPartBytes - cluster;
}

ByteView Packer::pack(const component::Outbox& out, const component::Outbox::Datagram& datagram, unsigned transmits,
                      Scratch& scratch, const wire::Seal& seal) {
  if (envelope_->pairs_only && !seal.is_for_pair()) return {};
  std::vector<ByteView>& parts = scratch.parts;
  parts.clear();
  const bool may_crc = datagram.peer.crc || datagram.peer.audience == broadcast::Audience::hearsay;
  std::size_t used = kCompoundBytes + (may_crc ? kCrcBytes : 0);
  const bool says_cluster = !cluster_.empty() && datagram.peer.audience == broadcast::Audience::hearsay;
  if (says_cluster) {
    parts.push_back(cluster_);
    used += cluster_.size() + kPartBytes;
  }
  for (std::size_t i = 0; i < datagram.parts; ++i) {
    parts.push_back(out.message(out.part(datagram.first_part + i)));
    used += parts.back().size() + kPartBytes;
  }
  const std::size_t room = envelope_->datagram_room(config_->packet_bytes);
  const auto add_rumors = [&](std::size_t bytes, std::size_t parts_max) {
    rumors_->fill(datagram.peer.audience, datagram.again ? broadcast::kUncounted : transmits, bytes, kPartBytes,
                  parts_max, parts);
  };
  const auto is_empty = [&] { return parts.size() == (says_cluster ? 1u : 0u); };
  if (datagram.rumors && used < room) {
    add_rumors(room - used, wire::kCompoundPartsMax - parts.size());
    if (is_empty() && rumors_->excess_max() > 0) add_rumors(room - used + rumors_->excess_max(), 1);
  }
  if (is_empty()) return {};
  std::size_t payload = 0;
  for (const ByteView part : parts) payload += part.size();
  Bytes& packet = scratch.buffers.next();
  const bool compress = config_->compression && payload >= kCompressedMin;
  // Messages for hearsay nodes have a checksum even in a packet with a ping, which has none in memberlist.
  const bool crc = datagram.peer.crc || (may_crc && std::ranges::any_of(parts, is_ours));
  if (!wire::seal_datagram(*envelope_, parts, compress, crc, scratch.seal, packet, seal)) {
    counters_->add(Count::send_failures);
    return {};
  }
  for (const ByteView part : parts) count(part);
  if (parts.size() > 1) sent_.add(MessageKind::compound, kCompoundBytes + kPartBytes * parts.size());
  counters_->add(Count::datagrams_out);
  counters_->add(Count::datagram_bytes_out, packet.size());
  return packet;
}

void Packer::count(ByteView message) { sent_.add(kind_of(message), message.size()); }

}  // namespace hearsay::engine
