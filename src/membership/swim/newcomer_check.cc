#include "membership/swim/newcomer_check.h"

#include <algorithm>

#include "membership/component/own_facts.h"

namespace hearsay::swim {

using component::Context;
using component::Origin;
using component::Outcome;

NewcomerCheck::NewcomerCheck(base::Rng rng) : seq_{static_cast<std::uint32_t>(rng.next())} {}

void NewcomerCheck::on_outcome(Context& context, const Outcome& outcome) {
  const auto* alive = std::get_if<table::AliveClaim>(&outcome.claim->body);
  if (alive == nullptr) return;
  if (outcome.appeared) {  // it has become a member in another way
    if (!names_.contains(alive->name)) return;
    const auto found =
        std::ranges::find_if(waiting_, [&](const auto& entry) { return entry.second.name == alive->name; });
    if (found->second.stream.value != 0) context.out.close(found->second.stream);
    return forget(found);
  }
  if (outcome.kind != Outcome::Kind::unverified || names_.contains(alive->name)) return;
  const table::Claim& claim = *outcome.claim;
  if (!budget_.spend(context.now.steady, claim.evidence.heard_from)) {
    context.counters.add(Count::dropped_newcomers);
    return;
  }
  if (waiting_.size() >= kNewcomersMax) give_up(context, waiting_.begin());
  ++seq_.value;
  Newcomer& newcomer = waiting_[seq_];
  newcomer.name = alive->name;
  newcomer.address = Address::from_ip(alive->addr, alive->port);
  if (context.members.zones().is_on()) {
    const ZoneTags tags = component::zone_tags_in(alive->meta);
    if (tags.outside && tags.zone != context.config.zone) newcomer.address = *tags.outside;
  }
  newcomer.verbatim = !claim.verbatim.empty();
  newcomer.source = claim.evidence.source;
  newcomer.heard_from = claim.evidence.heard_from;
  if (newcomer.verbatim) {
    newcomer.alive = to_bytes(claim.verbatim);
  } else {
    base::ByteWriter writer(newcomer.alive);
    wire::encode(writer,
                 wire::Alive{alive->incarnation, alive->name, alive->addr, alive->port, alive->meta, alive->vsn});
  }
  names_.insert(newcomer.name);
  patience_.set(seq_, context.after(context.config.swim.probe_timeout));
  ask(context, seq_, newcomer);
}

// Sends no rumors, and no more bytes than we received, so that nobody can amplify a flood through us.
void NewcomerCheck::ask(Context& context, SeqNo seq, const Newcomer& newcomer) {
  context.out.send_bare({newcomer.address}, component::ping(context, seq, newcomer.name));
}

void NewcomerCheck::ask_by_stream(Context& context, SeqNo seq, Newcomer& newcomer) {
  // With identities, no datagram can be sealed for an address without a member. But there the address is signed,
  // so a rumor cannot direct these connections at others.
  const bool may_dial = newcomer.dialled_us() || context.keys != nullptr;
  if (!may_dial || !context.config.swim.stream_probe || streams_.size() >= kNewcomersByStreamMax) return;
  newcomer.stream = context.out.request(newcomer.address, context.after(context.config.swim.probe_interval),
                                        component::ping(context, seq, newcomer.name));
  streams_[newcomer.stream] = seq;
}

bool NewcomerCheck::on_message(Context& context, const Origin& origin, const wire::Ack& ack) {
  const auto found = waiting_.find(ack.seq);
  if (found == waiting_.end()) return false;
  const Newcomer& newcomer = found->second;
  const bool its_own =
      origin.is_stream() ? origin.stream == newcomer.stream : same_ip(origin.from, newcomer.address);
  if (!its_own) return false;
  admit(context, found);
  return true;
}

void NewcomerCheck::admit(Context& context, Waiting::iterator found) {
  admitted_ = found->second;
  if (admitted_.stream.value != 0) context.out.close(admitted_.stream);
  forget(found);
  const auto message = wire::decode_datagram_message(admitted_.alive);
  if (!message) return;
  const auto& alive = std::get<wire::Alive>(*message);
  table::Claim claim;
  claim.body =
      table::AliveClaim{alive.node, alive.incarnation, alive.addr, component::port_or_own(context, alive.port),
                        alive.meta, alive.vsn};
  claim.evidence.source = admitted_.source;
  claim.evidence.heard_from = admitted_.heard_from;
  claim.answered = true;
  if (admitted_.verbatim) claim.verbatim = admitted_.alive;
  const Outcome outcome = context.submit(std::move(claim));
  if (outcome.accepted()) context.members.heard_from(outcome.member, context.now.steady);
}

void NewcomerCheck::on_stream_end(Context& context, StreamId stream) {
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return;
  const auto newcomer = waiting_.find(found->second);
  newcomer->second.stream = {};
  streams_.erase(found);
  if (newcomer->second.asked_twice && !patience_.is_set(newcomer->first)) give_up(context, newcomer);
}

void NewcomerCheck::on_time(Context& context) {
  while (const auto due = patience_.take_due(context.now.steady)) {
    const auto found = waiting_.find(*due);
    Newcomer& newcomer = found->second;
    if (!newcomer.asked_twice) {
      newcomer.asked_twice = true;
      patience_.set(*due, context.after(context.config.swim.probe_timeout));
      ask(context, *due, newcomer);
      ask_by_stream(context, *due, newcomer);
    } else if (newcomer.stream.value == 0) {  // otherwise wait for the stream to end
      give_up(context, found);
    }
  }
}

void NewcomerCheck::give_up(Context& context, Waiting::iterator found) {
  context.counters.add(Count::dropped_newcomers);
  const Newcomer& newcomer = found->second;
  // A node that asks to join and cannot be reached may be behind NAT, so we warn. A rumor may just be old.
  const bool may_be_old =
      newcomer.source != Evidence::Source::push_pull || context.members.prunes().time_of(newcomer.name);
  if (!may_be_old && newcomer.asked_twice && context.admission != nullptr)
    context.admission->unreached(context.now, context.out, newcomer.name, newcomer.address, newcomer.heard_from);
  if (newcomer.stream.value != 0) context.out.close(newcomer.stream);
  forget(found);
}

void NewcomerCheck::forget(Waiting::iterator found) {
  patience_.cancel(found->first);
  streams_.erase(found->second.stream);
  names_.erase(found->second.name);
  waiting_.erase(found);
}

}  // namespace hearsay::swim
