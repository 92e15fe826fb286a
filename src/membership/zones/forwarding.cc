#include "membership/zones/forwarding.h"

#include <algorithm>

#include "membership/component/end_message.h"
#include "membership/component/packing.h"
#include "membership/component/peer_facts.h"
#include "wire/envelope.h"

namespace hearsay::zones {

using component::Context;
using component::Outcome;

namespace {

// A route may go through two gateways in each zone.
constexpr std::uint8_t kRelaysMax = 2 * kHopsMax + 2;

bool stays_at_home(const table::MemberTable& members, ByteView rumor) {
  if (static_cast<wire::Type>(rumor[0]) != wire::Type::suspect) return false;
  const auto decoded = wire::decode_datagram_message(rumor);
  return !decoded || members.zones().of(members.find(std::get<wire::Suspect>(*decoded).node)) != nullptr;
}

bool fits_a_packet(const Context& context, const wire::ZoneRelay& relay) {
  return wire::relay_bytes(relay.from, relay.to) + relay.message.size() <= context.rumors.message_bytes_max();
}

bool is_alone_in_zone(const table::MemberTable& members) {
  const table::Row& self = members.self_row();
  if (members.near_up() == (table::is_up(self.verdict) ? 1 : 0)) return true;
  // Gossip leaves out members whose port refuses. One that stays can wait for their return, or for their verdict.
  return table::is_leaving_or_left(self) && std::ranges::all_of(members.nearby(), [&](MemberId id) {
           return members.is_self(id) || !table::is_up(members.row(id).verdict) || members.row(id).refuses;
         });
}

}  // namespace

void Forwarding::on_input_end(Context& context, const Address& from) {
  // A gateway that leaves loses its role in that moment, and may have no successor to pass the news on.
  if (topology_->is_gateway() || !table::is_up(context.members.self_row().verdict)) {
    if (!rumors_.empty()) forward_rumors(context, from);
    drop_rumors_if_alone(context);
  }
  rumors_.clear();
  context.rumors.copy_to(&rumors_);  // the next input may make this node a gateway
  relay_datagrams(context);
}

// ---- rumors ----

void Forwarding::forward_rumors(Context& context, const Address& from) {
  std::vector<Bytes> rumors = std::exchange(rumors_, {});
  std::erase_if(rumors, [&](const Bytes& rumor) { return stays_at_home(context.members, rumor); });
  for (const MemberId peer : topology_->neighbours(context)) {
    if (context.members.address(peer) == from) continue;
    for (std::span<const Bytes> rest = rumors; !rest.empty();)
      rest = component::send_one_packet(context, component::direct_peer(context.members, peer), rest);
    context.counters.add(Count::zone_rumors, rumors.size());
  }
}

// The last node of a zone has nobody to gossip with. Its queue would never drain, and its leave would wait for
// that.
void Forwarding::drop_rumors_if_alone(Context& context) const {
  if (context.rumors.bytes() == 0 || !is_alone_in_zone(context.members)) return;
  if (!topology_->neighbours(context).empty()) context.rumors.clear();
}

// ---- messages for one member ----

void Forwarding::relay_datagrams(Context& context) {
  for (std::size_t i = 0, items = context.out.items().size(); i < items; ++i) {
    const auto* datagram = std::get_if<component::Outbox::Datagram>(&context.out.items()[i]);
    const MemberId to = datagram == nullptr ? MemberId{} : datagram->peer.far;
    if (!context.members.contains(to)) continue;
    const Time contact = context.members.row(to).last_contact;
    const bool is_heard = contact != Time{} && context.now.steady - contact < ack_lifetime(context.config.zones);
    // A gateway that needs a sibling may still get pings, but does not get out itself.
    if (is_heard && !topology_->needs_sibling(context, to)) continue;
    for (const Bytes& message : context.out.take_back(i)) {
      // Gateways read only accusations, which they may answer themselves.
      const bool is_private = context.keys != nullptr && static_cast<wire::Type>(message[0]) == wire::Type::user;
      const Bytes sealed = is_private ? context.keys->transport.seal_for_relay(
                                            context.key_of(to), component::facts_of(context.members, to), message)
                                      : Bytes();
      if (is_private && sealed.empty()) continue;
      const wire::ZoneRelay relay{context.config.name, context.members.name(to), kRelaysMax,
                                  is_private ? sealed : message};
      if (fits_a_packet(context, relay)) {
        pass_on(context, to, relay);
      } else {
        context.out.send_encoded(component::direct_peer(context.members, to), std::span(&message, 1));
      }
    }
  }
}

void Forwarding::pass_on(Context& context, MemberId to, const wire::ZoneRelay& relay) {
  const MemberId next =
      context.members.is_far(to) ? topology_->next_hop(context, context.members.zones().of(to)->name) : to;
  // A member that is gone may have had this node's address. Its messages would come back, again and again.
  const bool is_deliverable = next.valid() && !same_place(context.members.address(next), context.config.advertise);
  if (!is_deliverable || !fits_a_packet(context, relay)) return context.counters.add(Count::dropped_zone_relays);
  context.counters.add(Count::zone_relays);
  context.out.send_bare(component::direct_peer(context.members, next), relay);
}

MemberId Forwarding::on_message(Context& context, const component::Origin& origin, const wire::ZoneRelay& relay) {
  const auto& members = context.members;
  const MemberId from = members.find(relay.from);
  const MemberId to = members.find(relay.to);
  if (!component::vouches(context, origin) || !from.valid() || members.is_self(from) ||
      members.zones().of(to) == nullptr || relay.hops_left == 0 || relay.hops_left > kRelaysMax) {
    context.counters.add(Count::dropped_zone_relays);
    return {};
  }
  if (members.is_self(to)) return from;
  const table::Row& row = members.row(to);
  // A node that was itself accused just now may have been isolated, and may hold all others for dead.
  const bool is_sure = refuted_ == Time{} || context.now.steady - refuted_ > ack_lifetime(context.config.zones);
  const bool is_accusation = static_cast<wire::Type>(relay.message[0]) == wire::Type::suspect;
  if (is_accusation && members.zones().is_own(to) && !table::is_up(row.verdict) && is_sure) {
    const std::string_view accuser =
        row.verdict == table::Verdict::left ? relay.to : std::string_view(context.config.name);
    context.out.send_bare(component::peer_of(members, from),
                          component::end_message(members, {relay.to, Incarnation{row.incarnation}, accuser}));
  }
  pass_on(context, to, {relay.from, relay.to, static_cast<std::uint8_t>(relay.hops_left - 1), relay.message});
  return {};
}

// ---- claims ----

void Forwarding::on_outcome(Context& context, const Outcome& outcome) {
  if (!context.members.contains(outcome.member)) return;
  if (outcome.kind == Outcome::Kind::about_self) refuted_ = context.now.steady;
  if (outcome.kind == Outcome::Kind::foreign) refer_accusation(context, outcome);
  if (outcome.kind == Outcome::Kind::conflict || outcome.kind == Outcome::Kind::stale)
    report_old_run(context, outcome);
}

void Forwarding::refer_accusation(Context& context, const Outcome& outcome) {
  const auto& members = context.members;
  const table::Row& row = members.row(outcome.member);
  const Incarnation accused = table::incarnation_in(*outcome.claim).value_or(Incarnation{});
  if (!table::is_up(row.verdict) || accused.value < row.incarnation ||
      outcome.claim->trust == table::Trust::stranger || !referrals_.spend(context.now.steady))
    return;
  // A suspicion of its own zone came with a request to ping it for them. If that zone has split, its gateways may
  // not reach it.
  const bool is_helping =
      members.zones().of(members.find(outcome.claim->evidence.accuser)) == members.zones().of(outcome.member);
  context.out.send_bare(
      is_helping ? component::direct_peer(members, outcome.member) : component::peer_of(members, outcome.member),
      wire::Suspect{accused, members.name(outcome.member), context.config.name});
}

// A table has a member of our zone at another address, or with other tags. If it restarted without its disk during
// a cut, other zones believe its new facts only at a higher incarnation. An accusation makes it take one.
void Forwarding::report_old_run(Context& context, const Outcome& outcome) {
  const auto* claimed = std::get_if<table::AliveClaim>(&outcome.claim->body);
  if (claimed == nullptr) return;
  const table::AliveClaim& old = *claimed;
  const bool is_known =
      same_bytes(old.meta, context.members.meta(outcome.member)) || !table::is_up(outcome.verdict);
  if (outcome.kind == Outcome::Kind::stale && is_known) return;
  if (outcome.claim->evidence.source != Evidence::Source::push_pull ||
      outcome.claim->trust == table::Trust::stranger || !context.members.zones().is_own(outcome.member) ||
      old.incarnation < outcome.held || component::zone_tags_in(old.meta).zone != context.config.zone)
    return;
  if (context.members.is_self(outcome.member)) {
    context.submit(
        {table::SuspectClaim{context.config.name, old.incarnation, context.config.name}, outcome.claim->evidence});
  } else if (referrals_.spend(context.now.steady)) {
    context.out.send_bare(component::direct_peer(context.members, outcome.member),
                          wire::Suspect{old.incarnation, old.name, context.config.name});
  }
}

}  // namespace hearsay::zones
