#include "membership/engine/zone_layer.h"
#include "membership/component/peer_facts.h"
#include "wire/identity_messages.h"

namespace hearsay::engine {

void ZoneLayer::on_message(Context& context, const component::Origin& origin, const Address& source,
                           ByteView message) {
  context.counters.add(Count::messages_in);
  const ByteView body = message.subspan(3);
  const auto type = static_cast<wire::HearsayType>(message[2]);
  const auto tell_topology = [&](const auto& decoded) {
    if (component::readable(context, decoded) == nullptr) return;
    const MemberId named = context.members.find(decoded->sender);
    const MemberId sender = origin.may_be_from(decoded->sender) && nat.learn(named, source)
                                ? named
                                : component::sender_of(context, origin, decoded->sender);
    if (context.members.zones().of(sender) != nullptr) {
      topology.on_message(context, sender, *decoded);
    } else if (type == wire::HearsayType::zone_ping) {
      topology.on_stray_ping(context, named);
    }
  };
  if (type == wire::HearsayType::zone_ping) return tell_topology(wire::decode_zone_ping(body));
  if (type == wire::HearsayType::zone_ack) return tell_topology(wire::decode_zone_ack(body));
  const auto relay = wire::decode_zone_relay(body);
  if (component::readable(context, relay) == nullptr) return;
  const MemberId sender = forwarding.on_message(context, origin, *relay);
  if (!sender.valid()) return;
  component::Origin first = origin;
  first.from = context.members.address(sender);
  if (context.keys == nullptr || static_cast<wire::Type>(relay->message[0]) != wire::Type::pair_sealed) {
    first.relayed_for = relay->from;
    return protocol_->on_message(context, first, relay->message);
  }
  trust::Transport& transport = context.keys->transport;
  // First, so that old facts do not pass for news later, and put an end to the session of this message.
  transport.take_announced_key(context.key_of(sender), component::facts_of(context.members, sender));
  auto sealer = transport.open_from_relay(relay->message, opened_);
  if (sealer && !transport.accepts(*sealer, component::facts_of(context.members, *context.keys, sealer->id),
                                   wire::Binding::relay))
    sealer = Failure(wire::DecodeError::replayed);
  // A refusal cannot be relayed. But the sender takes up the session of any message that it gets.
  if (!sealer && transport.take_refusal() && new_sessions_.spend(context.now.steady, first.from)) {
    transport.sessions.start_over(context.key_of(sender), std::nullopt);
    context.out.send_bare(component::peer_of(context.members, sender),
                          wire::User{wire::identity_payload(wire::IdentityNews{})});
  }
  if (component::readable(context, sealer) == nullptr) return;
  first.sender = context.keys->records.certificate(sealer->id);
  protocol_->on_message(context, first, opened_);
}

void ZoneLayer::on_outcome(Context& context, const component::Outcome& outcome) {
  topology.on_outcome(context, outcome);
  forwarding.on_outcome(context, outcome);
}

void ZoneLayer::on_time(Context& context) {
  if (context.now.steady >= topology.next_deadline()) topology.on_time(context);
  if (context.now.steady >= warnings.next_deadline()) warnings.on_time(context, topology);
}

void ZoneLayer::on_input_end(Context& context, const Address& from) {
  topology.maybe_review(context);
  forwarding.on_input_end(context, from);
}

ZoneFigures ZoneLayer::figures(const table::MemberTable& members) const {
  ZoneFigures figures;
  figures.is_gateway = topology.is_gateway();
  for (const auto& [name, zone] : topology.rosters()) {
    if (zone.up == 0) continue;
    ++figures.known;
    if (!members.contains(zone.gateways.front()) || !members.is_unreachable(zone.gateways.front())) continue;
    ++figures.cut_off;
    figures.unreachable_members += zone.up;
  }
  return figures;
}

}  // namespace hearsay::engine
