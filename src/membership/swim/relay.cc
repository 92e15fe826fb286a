#include "membership/swim/relay.h"

#include "membership/component/own_facts.h"

namespace hearsay::swim {

using component::Context;
using component::Origin;

// The first number is random and odd. Our own probes have even numbers.
Relay::Relay(base::Rng rng) : seq_{static_cast<std::uint32_t>(rng.next()) | 1u} {}

bool Relay::within_rates(Time now, const Address& from) {
  if (now - second_ >= std::chrono::seconds(1)) {
    second_ = now;
    relayed_ = 0;
    askers_.clear();
  }
  if (relayed_ >= kRelaysPerSecond) return false;
  auto asker = std::ranges::find_if(askers_, [&](const Asker& known) { return same_ip(known.from, from); });
  if (asker == askers_.end()) asker = askers_.insert(askers_.end(), Asker{from.machine(), 0});
  if (asker->relayed >= kRelaysPerAsker) return false;
  ++asker->relayed;
  ++relayed_;
  return true;
}

void Relay::on_message(Context& context, const Origin& origin, const wire::IndirectPing& asked) {
  const MemberId target = context.members.find(asked.node);
  const Address address = Address::from_ip(asked.target, asked.port);
  const bool known =
      target.valid() && !context.members.is_self(target) && context.members.address(target) == address;
  if (!known || pending_.size() >= kRelaysMax) {
    context.counters.add(known ? Count::dropped_ping_relays : Count::dropped_unexpected);
    // Tells the asker that at least its link to us works.
    if (asked.nack) context.out.send_bare({origin.from}, wire::Nack{asked.seq});
    return;
  }
  if (!within_rates(context.now.steady, origin.from)) {  // no nack, so that a flood gets no answers
    context.counters.add(Count::dropped_ping_relays);
    return;
  }
  context.counters.add(Count::relays);
  seq_.value += 2;
  pending_[seq_] = {target, address,
                    component::reply_to(context.members, origin.from, asked.source_addr, asked.source_port),
                    asked.seq, asked.nack};
  const Duration patience = context.config.swim.probe_timeout;
  due_.set(seq_, context.after(asked.nack ? nack_after(patience) : patience));
  component::Peer peer = component::direct_peer(context.members, target);
  peer.to = address;
  peer.crc = false;
  context.out.send(peer, component::ping(context, seq_, context.members.name(target)));
}

bool Relay::on_message(Context& context, const Origin& origin, const wire::Ack& ack) {
  const auto found = pending_.find(ack.seq);
  if (found == pending_.end() || origin.is_stream()) return false;
  const Pending& pending = found->second;
  if (!same_ip(origin.from, pending.target_address)) return false;
  context.members.heard_from(pending.target, context.now.steady);
  context.out.reply(pending.asker, wire::Ack{pending.asked_seq, {}});
  due_.cancel(found->first);
  pending_.erase(found);
  return true;
}

void Relay::on_pause() {
  for (const auto& [seq, pending] : pending_) due_.cancel(seq);
  pending_.clear();
}

void Relay::on_time(Context& context) {
  while (const auto due = due_.take_due(context.now.steady)) {
    const auto found = pending_.find(*due);
    Pending& pending = found->second;
    if (!pending.nack) {
      pending_.erase(found);
      continue;
    }
    context.out.reply(pending.asker, wire::Nack{pending.asked_seq});
    pending.nack = false;
    const Duration patience = context.config.swim.probe_timeout;
    due_.set(*due, context.after(patience - nack_after(patience)));
  }
}

}  // namespace hearsay::swim
