#include "services/queries/answers.h"

#include <algorithm>

#include "hearsay/queries.h"
#include "membership/broadcast/peer_picker.h"

namespace hearsay::services {

using component::Context;
using component::Origin;

namespace {

constexpr std::uint8_t kRelayProtocol = 5;  // memberlist's pmax of members that pass on answers

Bytes encoded(const Context& context, const Asker& asker, std::uint32_t flags, ByteView payload) {
  Bytes bytes;
  base::ByteWriter writer(bytes);
  wire::encode(writer, wire::QueryResponse{asker.time, asker.id, context.config.name, flags, payload});
  return bytes;
}

// The member with this name and address. Serf 0.8 sends no name; then the member at this address.
MemberId member_at(const Context& context, std::string_view name, const Address& there) {
  MemberId found;
  if (!name.empty()) {
    found = context.members.find(name);
    return found.valid() && context.members.address(found) == there ? found : MemberId();
  }
  context.members.for_each_at(there, [&](MemberId id) {
    if (!found.valid() || table::is_up(context.members.row(id).verdict)) found = id;
  });
  return found;
}

// Serf sends these messages separately from gossip, to an address, and without a checksum.
component::Peer bare(const Context& context, MemberId id) {
  component::Peer peer = component::peer_of(context.members, id);
  peer.crc = false;
  return peer;
}

}  // namespace

std::optional<Asker> Answers::asker_of(Context& context, const Origin& origin, const wire::Query& query) const {
  const Address named = Address::from_ip(query.addr, query.port);
  const MemberId id = member_at(context, query.source_node, named);
  const bool known = id.valid() && !context.members.is_self(id);
  const bool is_conflict = query.name == component::kConflictQuery;
  // A node that asks for the owner of a name has this name itself.
  const std::string_view name = known                                      ? context.members.name(id)
                                : is_conflict && query.source_node.empty() ? as_text(query.payload)
                                                                           : query.source_node;
  const bool doubled = is_conflict && context.members.find(name).valid() && same_place(named, origin.from);
  if (!known && !doubled) {
    context.counters.add(Count::dropped_unexpected);
    return std::nullopt;
  }
  const Duration timeout{std::clamp<std::int64_t>(query.timeout_ns, 0, kQueryTimeoutMax.count())};
  component::Peer peer = known ? bare(context, id) : component::Peer{named};
  peer.crc = false;
  return Asker{peer, std::string(name), query.time, query.id, query.relay_factor, context.after(timeout)};
}

bool Answers::fits(const Context& context, const Asker& asker, ByteView payload) {
  return encoded(context, asker, 0, payload).size() <= kAnswerBytesMax;
}

void Answers::send(Context& context, const Asker& asker, std::uint32_t flags, ByteView payload) {
  const Bytes answer = encoded(context, asker, flags, payload);
  context.out.send_bare(asker.peer, wire::User{answer});
  if (asker.relays == 0 || context.members.up() < asker.relays + 1u) return;
  Bytes relayed;
  base::ByteWriter writer(relayed);
  wire::encode(writer, wire::RelayedMessage{asker.peer.to.ip_view(), asker.peer.to.port, asker.name, answer});
  if (relayed.size() > kAnswerBytesMax) return;  // the peer would refuse it
  const auto suits = [&](MemberId id, const table::Row& row) {
    const Status status = table::status_of(row);
    return (status == Status::alive || status == Status::suspect) && row.versions[1] >= kRelayProtocol &&
           context.members.name(id) != asker.name;
  };
  broadcast::pick_peers(context.members, rng_, asker.relays, suits, picked_);
  for (const MemberId id : picked_) {
    if (!may_relay(context)) return;
    context.out.send_bare(bare(context, id), wire::User{relayed});
  }
}

bool Answers::may_relay(Context& context) {
  if (relayed_.spend(context.now.steady)) return true;
  context.counters.add(Count::dropped_relay_limit);
  return false;
}

std::optional<ByteView> Answers::on_message(Context& context, const Origin& origin,
                                            const wire::RelayedMessage& relayed) {
  const MemberId id = member_at(context, relayed.name, Address::from_ip(relayed.ip, relayed.port));
  const bool is_answer = !relayed.message.empty() && relayed.message.size() <= kAnswerBytesMax &&
                         relayed.message[0] == static_cast<std::uint8_t>(wire::SerfType::query_response);
  if (!is_answer || origin.is_stream() || !id.valid()) {
    context.counters.add(Count::dropped_unexpected);
    return std::nullopt;
  }
  if (context.members.is_self(id)) return relayed.message;
  if (!may_relay(context)) return std::nullopt;
  context.counters.add(Count::query_relays);
  context.out.send_bare(bare(context, id), wire::User{relayed.message});
  return std::nullopt;
}

}  // namespace hearsay::services
