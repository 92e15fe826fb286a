#include "membership/heartbeat/join_request.h"

#include <algorithm>

#include "wire/milliseconds.h"
#include "wire/refusal.h"

namespace hearsay::heartbeat {

using component::Context;
using component::Origin;
using std::chrono::milliseconds;

namespace {

std::uint32_t interval_ms(const Config& config) { return wire::whole_ms(slowest_interval(config.heartbeat)); }

// A newcomer would otherwise take them for running members, and pass them on to the next one. Where machines are
// replaced faster than a silence becomes a failure, they would soon be most of its table.
void add_stopped_members(const Context& context, HeartbeatTable& heartbeats, wire::Heartbeat& reply) {
  const table::MemberTable& members = context.members;
  for (const MemberId id : members.order()) {
    if (!members.has_said_farewell(id) || !table::is_up(members.row(id).verdict)) continue;
    reply.stopped.push_back({members.name(id), Incarnation{members.row(id).incarnation},
                             wire::whole_ms(context.now.steady - heartbeats.at(id).last)});
  }
}

void take_stopped_member(Context& context, HeartbeatTable& heartbeats, const Origin& origin,
                         std::string_view teller, const wire::StoppedMember& stopped) {
  const MemberId id = context.members.find(stopped.name);
  if (!id.valid() || context.members.has_said_farewell(id)) return;
  // As news, it would renew the excuse on all members with each join.
  table::Claim claim{.body = table::ExcuseClaim{stopped.name, stopped.generation},
                     .evidence = {},
                     .kind = table::Claim::Kind::before_join};
  const Duration silent_for = milliseconds(stopped.silent_ms);
  claim.evidence.source = Evidence::Source::restarts;
  claim.evidence.accuser = teller;
  claim.evidence.heard_from = origin.from;
  claim.evidence.silent_for = silent_for;
  if (context.submit(std::move(claim)).accepted() && context.members.row(id).last_contact == Time{})
    heartbeats.at(id).last = context.now.steady - silent_for;
}

}  // namespace

StreamId JoinRequest::introduce(Context& context, const Address& peer, std::string_view node) {
  return ask(context, peer, node, context.after(context.config.swim.stream_timeout));
}

StreamId JoinRequest::ask(Context& context, const Address& peer, std::string_view node, Time deadline) {
  wire::Heartbeat& look = heartbeats_->begin(context, wire::HearsayType::join_request);
  look.entries.push_back(heartbeats_->entry(context, context.members.self(), true));
  look.interval_ms = interval_ms(context.config);
  look.addressee = node;
  look.cluster = context.config.cluster;
  return context.out.request(peer, deadline, wire::HeartbeatOnStream{look});
}

std::string JoinRequest::objection(Context& context, const Origin& origin, const wire::Heartbeat& look) const {
  if (look.entries.size() != 1 || !look.entries[0].has_facts || look.entries[0].name != look.sender)
    return "a look tells of its sender, and of nobody else";
  if (!look.addressee.empty() && look.addressee != context.config.name)
    return wire::other_node_refusal(context.config.name, look.addressee);
  const auto& entry = look.entries[0];
  const Address address = Address::from_ip(entry.addr, entry.port);
  const std::string name(entry.name);
  const table::AliveClaim alive{entry.name, entry.generation, entry.addr, entry.port, entry.meta, entry.vsn};
  if (context.admission != nullptr) {
    if (auto why = context.admission->refuses(context.config.admission, context.members, alive)) {
      context.counters.add(Count::dropped_admission);
      context.admission->refused(context.now, context.out, alive, origin.from, *why);
      return context.config.name + " does not admit " + name + " at " + to_string(address) + ": " + *why;
    }
  }
  const auto ours = interval_ms(context.config);
  const auto theirs = look.interval_ms;
  if (theirs != 0 && std::max(ours, theirs) > kIntervalRatioMax * std::uint64_t{std::min(ours, theirs)}) {
    return "its heartbeat.interval is " + std::to_string(theirs) + "ms, that of " + context.config.name + " " +
           std::to_string(ours) + "ms; give all nodes of a cluster the same";
  }
  const MemberId holder = context.members.find(entry.name);
  const std::uint32_t held = holder.valid() ? context.members.row(holder).incarnation : 0;
  if (held != 0 && !table::believable(entry.generation, Incarnation{held})) {
    context.counters.add(Count::dropped_incarnation);
    return "generation " + std::to_string(entry.generation.value) + " of " + name + " is more than 2^20 above " +
           std::to_string(held) +
           ", the highest known; run `hearsay repair-generation DIR` with its data directory, and start it again";
  }
  std::string conflict;
  context.members.for_each_at(address, [&](MemberId id) {
    if (context.members.name(id) == entry.name || context.members.row(id).verdict != table::Verdict::alive) return;
    // A node that was there a moment ago may have another name now. Then the old name's heartbeat stands still.
    const Duration silent = context.now.steady - heartbeats_->at(id).last;
    if (!context.members.is_self(id) && silent > 2 * slowest_interval(context.config.heartbeat)) return;
    conflict = "address conflict: " + to_string(address) + " is " + std::string(context.members.name(id)) +
               "; stop that one, wait until its heartbeat has stopped, and join again";
  });
  return conflict;
}

bool JoinRequest::accepts(Context& context, const Origin& origin, const wire::Heartbeat& look) const {
  const std::string why = objection(context, origin, look);
  if (!why.empty()) context.out.answer(origin.stream, wire::ErrorReply{why});
  return why.empty();
}

StreamId JoinRequest::ask_for(Context& context, const Address& peer, std::string_view node, SeqNo number,
                              Time deadline) {
  wire::Heartbeat& echo = heartbeats_->begin(context, wire::HearsayType::echo);
  echo.number = number.value;
  context.out.send_bare({peer, true, broadcast::Audience::hearsay}, echo);
  return ask(context, peer, node, deadline);
}

void JoinRequest::readmit(Context& context, const table::AliveClaim& newcomer, Incarnation held) {
  if (const auto outcome = context.submit(component::next_life(newcomer, held)); outcome.accepted())
    heartbeats_->begin_life(context, outcome.member);
}

void JoinRequest::welcome(Context& context, StreamId stream, std::string_view name) {
  const MemberId newcomer = context.members.find(name);
  wire::Heartbeat& reply = heartbeats_->begin(context, wire::HearsayType::join_reply);
  for (const MemberId id : context.members.order()) {
    if (HeartbeatTable::is_told(context, id) || id == newcomer) {
      reply.entries.push_back(heartbeats_->entry(context, id, true));
    } else if (newcomer.valid() && table::status_of(context.members.row(id)) == Status::failed) {
      reply.failed.push_back(context.members.name(id));
    }
  }
  add_stopped_members(context, *heartbeats_, reply);
  const auto over = newcomer.valid() ? std::nullopt : heartbeats_->forgotten().life_of(name);
  if (over) reply.entries.push_back({name, *over, 0, 0, true});  // the newcomer begins above it
  // A node that has restarted must refuse old news of them, too.
  for (const auto& record : heartbeats_->forgotten().all()) {
    if (!context.members.find(record.name).valid() && record.name != name)
      reply.forgotten.push_back({record.name, record.generation});
  }
  const Bytes absent = absent_ ? absent_(context) : Bytes{};
  reply.absent = absent;
  context.out.answer(stream, wire::HeartbeatOnStream{reply});
}

void JoinRequest::on_request(Context& context, const Origin& origin, const wire::Heartbeat& look) {
  const MemberId newcomer = context.members.find(look.sender);
  welcome(context, origin.stream, look.sender);
  if (newcomer.valid() || origin.sealed) {
    heartbeats_->hear(context, origin, look);
  } else {
    const auto& entry = look.entries[0];
    heartbeats_->check_newcomer(context, entry.name, Address::from_ip(entry.addr, entry.port), origin.from);
  }
}

void JoinRequest::on_answer(Context& context, const Origin& origin, const wire::Heartbeat& reply) {
  heartbeats_->hear(context, origin, reply);
  for (const wire::StoppedMember& stopped : reply.stopped)
    take_stopped_member(context, *heartbeats_, origin, reply.sender, stopped);
}

}  // namespace hearsay::heartbeat
