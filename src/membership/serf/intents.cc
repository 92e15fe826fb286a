#include "membership/serf/intents.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "membership/component/ephemeral.h"
#include "membership/component/errors.h"
#include "membership/component/far_leave.h"
#include "membership/component/subject.h"

namespace hearsay::serf {

using component::Context;
using component::Origin;
using component::Outcome;
using table::Intent;
using table::IntentClaim;

namespace {

constexpr Duration kPruneAnsweredWithin = std::chrono::seconds(10);

// Gossips the intent in a user message.
template <class Message>
void tell(Context& context, const Message& message) {
  Bytes payload;
  base::ByteWriter inner(payload);
  wire::encode(inner, message);
  Bytes packed;
  base::ByteWriter outer(packed);
  wire::encode(outer, wire::User{payload});
  context.rumors.push(broadcast::RumorClass::intent, broadcast::Audience::all, message.node, packed);
}

void send_intent(Context& context, MemberId to, const wire::LeaveIntent& intent) {
  Bytes payload;
  base::ByteWriter writer(payload);
  wire::encode(writer, intent);
  context.out.send_bare(component::peer_of(context.members, to), wire::User{payload});
}

// Gossip may miss a member, and Serf agents do not read the prunes in our tables. One datagram for each is a
// fraction of what gossip costs.
void tell_everybody(Context& context, const wire::LeaveIntent& intent) {
  const auto& members = context.members;
  for (const MemberId id : members.nearby()) {
    if (!members.is_self(id) && table::is_up(members.row(id).verdict)) send_intent(context, id, intent);
  }
}

// If the member runs, it answers with a join intent that is later than its prune.
void tell_pruned(Context& context, MemberId member, LamportTime pruned) {
  send_intent(context, member, {LamportTime{pruned.value + 1}, context.members.name(member), false});
}

// A peer may show a running member as leaving, because a leave had the same time as its join. Only the member can
// end that, with a later join. If the peer is in another zone, the member never sees its table.
void maybe_report_tie(Context& context, std::string_view name, LamportTime leave) {
  const table::MemberTable& members = context.members;
  if (!members.zones().is_on()) return;
  const MemberId id = members.find(name);
  if (!id.valid() || members.is_self(id)) return;
  const table::Row& row = members.row(id);
  if (table::is_up(row.verdict) && row.intent == Intent::joining && row.intent_time == leave)
    send_intent(context, id, {leave, name});
}

// Submits the prune again, because a member must not be forgotten before all components have seen that it is down.
void prune_if_down(Context& context, MemberId member, const Evidence& evidence) {
  const auto& row = context.members.row(member);
  if (table::is_up(row.verdict)) return;
  const LamportTime again{row.intent_time.value + 1};
  context.submit({IntentClaim{context.members.name(member), again, Intent::leaving, true}, evidence});
}

void end_prune(Context& context, std::string_view name, LamportTime joined) {
  const auto pruned = context.members.prunes().time_of(name);
  if (pruned && joined > *pruned) context.members.prunes().erase(std::string(name));
}

// A member with a short life may be forgotten before its join intent arrives, which then looks like that of a new
// run. So its prune ends only when it has answered.
bool must_answer_first(const Context& context, const Origin& origin, std::string_view name) {
  const auto& prunes = context.members.prunes();
  if (!prunes.time_of(name) || context.members.find(name).valid()) return false;
  const Time until = prunes.until(std::string(name));
  if (until > context.after(kEarlyPruneKept)) return false;
  if (context.config.zone.empty()) return true;
  // A member of another zone may be unable to answer. So a new run's rumor is believed at once, and a table, which
  // may tell of an earlier run, after a while.
  constexpr Duration kTablesDistrusted = std::chrono::minutes(1);
  return origin.is_stream() && until > context.after(kEarlyPruneKept - kTablesDistrusted);
}

Evidence evidence_from(const Origin& origin) {
  Evidence evidence;
  evidence.source = origin.is_stream() ? Evidence::Source::push_pull : Evidence::Source::gossip;
  evidence.heard_from = origin.from;
  return evidence;
}

// A member that may not prune can still declare one of its own zone failed. If it has forgotten that one during a
// cut, the prune is all that is left of its verdict, and other zones would keep the member as alive.
void take_as_verdict(Context& context, const Origin& origin, std::string_view pruned) {
  const table::MemberTable& members = context.members;
  const MemberId subject = members.find(pruned);
  const MemberId accuser = origin.sender == nullptr ? MemberId{} : members.find(origin.sender->name);
  if (!members.is_far(subject) || accuser == subject || members.zones().of(accuser) != members.zones().of(subject))
    return;
  Evidence evidence = evidence_from(origin);
  evidence.accuser = members.name(accuser);
  context.submit(
      {table::DeadClaim{pruned, Incarnation{members.row(subject).incarnation}, members.name(accuser)}, evidence});
}

// Whether the member is down or unreachable, and neither it nor its zone has been heard since that time.
bool is_silent_since(const table::MemberTable& members, MemberId id, Time since) {
  if (members.is_far(id))
    return members.is_unreachable(id) && members.zones().of(id)->cut_off_since.value_or(kNever) <= since;
  const table::Row& row = members.row(id);
  return table::status_of(row) == Status::failed && row.intent != Intent::joining && row.last_contact < since;
}

void tell_on(Context& context, const Origin& origin, std::string_view subject) {
  if (origin.verbatim.empty()) return;
  context.rumors.push(broadcast::RumorClass::intent, broadcast::Audience::all, subject, origin.verbatim);
}

}  // namespace

// Another node may have heard the member's last update, whose higher incarnation then undoes the leave. That is no
// sign of life.
void Intents::renew_undone_leaves(Context& context) {
  const table::MemberTable& members = context.members;
  while (const auto name = returns_in_doubt_.take_due(context.now.steady)) {
    const auto forced = forced_at_.extract(*name);
    const MemberId id = members.find(*name);
    if (forced.empty() || !id.valid() || !is_silent_since(members, id, forced.mapped())) continue;
    static_cast<void>(force_leave(context, members.name(id), false));  // it cannot fail for such a member
  }
}

void Intents::repeat_forced_leaves(Context& context) {
  const table::MemberTable& members = context.members;
  std::vector<MemberId> forced;
  std::map<std::string_view, MemberId> one_of_zone;
  for (const MemberId id : members.order()) {
    const table::Row& row = members.row(id);
    if (row.verdict == table::Verdict::dead && row.intent == Intent::leaving) forced.push_back(id);
    if (members.is_far(id) && table::is_up(row.verdict) && !members.is_unreachable(id))
      one_of_zone[members.zones().of(id)->name] = id;
  }
  // Not by gossip, because our own gateway passes on only what is new to it.
  for (const auto& [zone, receiver] : one_of_zone) {
    for (const MemberId id : forced)
      send_intent(context, receiver,
                  signed_leaves_.to_tell(context, {members.row(id).intent_time, members.name(id)}));
  }
}

void Intents::on_message(Context& context, const Origin& origin, const wire::JoinIntent& intent) {
  if (take(context, origin, {intent.node, intent.time, Intent::joining})) tell_on(context, origin, intent.node);
}

void Intents::on_message(Context& context, const Origin& origin, const wire::LeaveIntent& intent) {
  take_signature(context, origin, intent);
  if (!signed_leaves_.believes(context, origin, intent.node, removal_of(intent))) return;
  const IntentClaim claim{intent.node, counted(context, intent.node, intent.time), Intent::leaving, intent.prune};
  if (take(context, origin, claim)) tell_on(context, origin, intent.node);
  if (intent.prune)
    remember(context, intent.node, intent.time, context.config.serf.forget_after, evidence_from(origin));
}

void Intents::take_signature(Context& context, const Origin& origin, const wire::LeaveIntent& leave) const {
  if (!leave.proof.empty() && !has_joined_since(context, leave.node, leave.time))
    SignedLeaves::take(context, origin, {&leave, 1});
}

void Intents::take_signed_leaves(Context& context, const Origin& origin, ByteView state) {
  if (!signed_leaves_.are_needed(context)) return;
  auto leaves = wire::signed_leaves_in(state, context.config.limits.members_max + table::kPrunesMax);
  std::erase_if(leaves, [&](const wire::LeaveIntent& leave) {
    const bool is_of_use = leave.prune || context.members.find(leave.node).valid();
    return !is_of_use || has_joined_since(context, leave.node, leave.time);
  });
  SignedLeaves::take(context, origin, leaves);
}

void Intents::on_pruned(Context& context, const Origin& origin, const wire::Prune& prune) {
  if (!signed_leaves_.believes(context, origin, prune.name, trust::Removal::prune)) {
    if (!has_joined_since(context, prune.name, prune.time)) take_as_verdict(context, origin, prune.name);
    return;
  }
  if (prune.name == context.config.name)
    return on_message(context, origin, wire::LeaveIntent{prune.time, prune.name});
  const MemberId id = context.members.find(prune.name);
  const Duration keep =
      std::min<Duration>(std::chrono::seconds(prune.keep_seconds), context.config.serf.forget_after);
  remember(context, prune.name, prune.time, keep, evidence_from(origin));
  const auto pruned = context.members.prunes().time_of(prune.name);
  if (!pruned || !context.members.contains(id)) return;
  // A late rumor has brought it back in its last moments. If it still ran, it would have ended the prune by now.
  const table::Row& row = context.members.row(id);
  if (context.members.is_far(id) && table::is_up(row.verdict) &&
      context.now.steady - row.status_since >= kPruneAnsweredWithin)
    return component::declare_left(context, prune.name, evidence_from(origin));
  tell_pruned(context, id, *pruned);
}

void Intents::remember(Context& context, std::string_view name, LamportTime time, Duration keep,
                       const Evidence& evidence) {
  // The clock has passed every time that is believed.
  if (name.empty() || name.size() > kNameBytesMax || name == context.config.name || time >= clock_->reading())
    return;
  auto& members = context.members;
  const MemberId id = members.find(name);
  if (has_joined_since(context, name, time) || !members.prunes().add(std::string(name), time, context.after(keep)))
    return;
  prune_expires_ = members.prunes().next_deadline();
  if (!id.valid()) return;
  prune_if_down(context, id, evidence);
  if (members.is_far(id) && table::is_up(members.row(id).verdict)) component::declare_left(context, name, evidence);
}

bool Intents::has_joined_since(const Context& context, std::string_view name, LamportTime time) const {
  if (const MemberId id = context.members.find(name); id.valid())
    return context.members.row(id).intent != Intent::leaving && context.members.row(id).intent_time > time;
  const auto kept = kept_.find(name);
  return kept != kept_.end() && kept->second.intent == Intent::joining && kept->second.time > time;
}

LamportTime time_of_leave(LamportTime told, LamportTime held, Intent intent, bool up) {
  const bool counts = intent == Intent::joining || (intent == Intent::none && !up);
  return told == held && counts ? LamportTime{told.value + 1} : told;
}

void Intents::on_left(Context& context, const Origin& origin, std::string_view name, LamportTime told) {
  if (!signed_leaves_.believes(context, origin, name, trust::Removal::leave)) return;
  LamportTime time = counted(context, name, told);
  // A table dates a leave in progress one too early (see Sync). If that leave has the same time as our join, the
  // peer has ignored the join. So we date the leave later than our join, and then announce a new one.
  const auto& self = context.members.self_row();
  const bool tied = self.intent == Intent::joining && told.value + 1 == self.intent_time.value;
  if (tied && name == context.config.name) time.value += 2;
  take(context, origin, {name, time, Intent::leaving});
  maybe_report_tie(context, name, LamportTime{told.value + 1});
}

LamportTime Intents::counted(const Context& context, std::string_view name, LamportTime told) {
  const MemberId id = context.members.find(name);
  if (!id.valid()) return told;
  const auto& row = context.members.row(id);
  return time_of_leave(told, row.intent_time, row.intent, table::is_up(row.verdict));
}

bool Intents::take(Context& context, const Origin& origin, const IntentClaim& intent) {
  if (intent.name.empty() || intent.name.size() > kNameBytesMax ||
      !clock_->witness(context.now.steady, intent.time)) {
    context.counters.add(Count::dropped_malformed);
    return false;
  }
  if (intent.intent == Intent::joining) SignedLeaves::on_join(context.members, intent.name, intent.time);
  if (intent.intent == Intent::joining && !must_answer_first(context, origin, intent.name))
    end_prune(context, intent.name, intent.time);
  const Outcome outcome = context.submit({intent, evidence_from(origin)});
  switch (outcome.kind) {
    case Outcome::Kind::accepted:
      return true;
    case Outcome::Kind::refused:
      // A table also names the many members that are down, which we will never get to know.
      return !(origin.is_stream() && kept_.size() >= kBufferedMax / 2) && keep(context, intent);
    case Outcome::Kind::about_self:
      announce_join(context);
      return false;
    default:
      return false;
  }
}

bool Intents::keep(Context& context, const IntentClaim& intent) {
  const auto found = kept_.find(intent.name);
  if (found != kept_.end() && !(intent.time > found->second.time)) return false;
  if (found == kept_.end() && kept_.size() >= kBufferedMax) {
    context.counters.add(Count::dropped_intent_limit);
    return false;
  }
  const std::string name(intent.name);
  kept_[name] = {intent.time, intent.intent};
  expire_.set(name, context.after(context.config.serf.recent_intent_timeout));
  return true;
}

void Intents::announce_join(Context& context) {
  LamportTime time = clock_->reading();
  if (!std::exchange(has_joined_, true)) time.value += kFirstJoinGap;
  clock_->follow(time);
  table::Claim claim{IntentClaim{context.config.name, time, Intent::joining}, {}};
  claim.kind = table::Claim::Kind::own;
  context.submit(std::move(claim));
  tell(context, wire::JoinIntent{time, context.config.name});
}

bool Intents::must_end_earlier_leave(const Context& context) const {
  return !has_joined_ && component::has_restarted(context) && signed_leaves_.are_needed(context);
}

void Intents::announce_leave(Context& context) {
  const LamportTime time = clock_->tick();
  table::Claim claim{IntentClaim{context.config.name, time, Intent::leaving}, {}};
  claim.kind = table::Claim::Kind::own;
  claim.evidence.source = Evidence::Source::command;
  context.submit(std::move(claim));
  tell(context, signed_leaves_.sign(context, {time, context.config.name}));
}

std::optional<Error> Intents::force_leave(Context& context, std::string_view name, bool prune) {
  if (auto error = component::not_forced(context.members, name)) return error;
  const MemberId id = context.members.find(name);
  if (context.members.is_unreachable(id)) {
    Evidence command;
    command.source = Evidence::Source::command;
    component::declare_left(context, name, command);
    forced_at_[std::string(name)] = context.now.steady;
  }
  const Status status = table::status_of(context.members.row(id));
  if (status == Status::alive || status == Status::suspect) {
    return Error{Errc::wrong_state,
                 component::in_quotes(name) + " is " + name_of(status) + ": it would refute that it left, and stay",
                 status == Status::alive ? "make it leave itself with `hearsay leave` there, or end its agent first"
                                         : "wait until it has refuted or failed"};
  }
  if (!context.members.is_far(id)) forced_at_[std::string(name)] = context.now.steady;
  const LamportTime time = clock_->tick();
  table::Claim claim{IntentClaim{context.members.name(id), time, Intent::leaving, prune}, {}};
  claim.evidence.source = Evidence::Source::command;
  context.submit(claim);
  const wire::LeaveIntent leave = signed_leaves_.sign(context, {time, name, prune});
  tell(context, leave);
  if (!prune) return std::nullopt;
  remember(context, name, time, context.config.serf.forget_after, claim.evidence);
  tell_everybody(context, leave);
  return std::nullopt;
}

void Intents::on_outcome(Context& context, const Outcome& outcome) {
  const auto* forget = std::get_if<table::ForgetClaim>(&outcome.claim->body);
  if (forget != nullptr && outcome.accepted()) forced_at_.erase(forget->name);
  if (forget != nullptr && forget->prunes && outcome.accepted()) {
    const LamportTime now{clock_->reading().value - 1};
    return remember(context, forget->name, now, kEarlyPruneKept, outcome.claim->evidence);
  }
  // Somebody may have signed that leave. Only a later join ends the signature.
  const auto* dead = std::get_if<table::DeadClaim>(&outcome.claim->body);
  if (dead != nullptr && dead->from == dead->name && outcome.kind == Outcome::Kind::about_self &&
      outcome.after == Status::alive && signed_leaves_.are_needed(context))
    announce_join(context);
  if (component::is_overtaken(context, outcome)) return;
  if (!outcome.accepted()) return;
  if (const auto* intent = std::get_if<IntentClaim>(&outcome.claim->body)) {
    if (intent->prune && !context.members.is_self(outcome.member)) prune(context, outcome);
    return;
  }
  if (!context.members.contains(outcome.member)) return;
  const std::string_view name = context.members.name(outcome.member);
  // If it really runs, its zone is back long before this time.
  if (outcome.what == MemberChange::What::joined && context.members.is_far(outcome.member) &&
      forced_at_.contains(name))
    returns_in_doubt_.set(std::string(name), context.after(3 * context.config.zones.timeout));
  if (outcome.what == MemberChange::What::failed && !context.members.is_far(outcome.member) &&
      forced_at_.contains(name))
    returns_in_doubt_.set(std::string(name), context.now.steady);
  const auto waiting = outcome.appeared ? kept_.find(name) : kept_.end();
  if (waiting != kept_.end() && waiting->second.intent == Intent::joining)
    end_prune(context, name, waiting->second.time);
  const auto pruned = context.members.prunes().time_of(name);
  if (pruned && outcome.what == MemberChange::What::joined) tell_pruned(context, outcome.member, *pruned);
  if (pruned) prune_if_down(context, outcome.member, outcome.claim->evidence);
  if (waiting == kept_.end()) return;
  const auto kept = kept_.extract(waiting);
  expire_.cancel(kept.key());
  if (kept.mapped().intent == Intent::none) return;  // see prune()
  // It was pruned during a cut, and is back. It would never hear of this leave, and so could not refute it.
  if (context.members.is_far(outcome.member) && kept.mapped().intent == Intent::leaving) return;
  table::Claim claim{IntentClaim{context.members.name(outcome.member), kept.mapped().time, kept.mapped().intent},
                     {}};
  claim.evidence.source = Evidence::Source::gossip;
  context.submit(std::move(claim));
}

// Serf removes a pruned member in any state. A member that is up would return with its next message, so we keep it
// until it is down (prune_if_down).
void Intents::prune(Context& context, const Outcome& outcome) {
  // An earlier leave may still be gossiped. Without this entry, we would take it for news about an unknown member,
  // and it would replace this leave among the rumors. Only its time is kept: a member that takes the name is not
  // leaving.
  const auto& leave = std::get<IntentClaim>(outcome.claim->body);
  keep(context, {leave.name, leave.time, Intent::none});
  if (table::status_of(context.members.row(outcome.member)) != Status::left) return;
  // The prune may be that of an earlier run. Unless it is renewed, late news of this run's join would end it.
  const auto pruned = context.members.prunes().time_of(leave.name);
  const bool renews =
      pruned && leave.time.value > pruned->value + 1 && component::is_ephemeral(context.members, outcome.member);
  table::Claim forget{table::ForgetClaim{std::string(context.members.name(outcome.member)), renews}, {}};
  forget.evidence = outcome.claim->evidence;
  context.submit(std::move(forget));
}

void Intents::on_time(Context& context) {
  renew_undone_leaves(context);
  while (const auto due = expire_.take_due(context.now.steady)) kept_.erase(*due);
  context.members.prunes().expire(context.now.steady);
  prune_expires_ = context.members.prunes().next_deadline();
}

}  // namespace hearsay::serf
