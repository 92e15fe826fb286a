#include "membership/join/reap.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "membership/component/ephemeral.h"
#include "membership/component/far_leave.h"

namespace hearsay::join {

using component::Context;
using component::Outcome;

void Reap::on_outcome(Context& context, const Outcome& outcome) {
  if (!outcome.accepted()) return;
  watch_if_stopped(context, outcome.member);
  limit_joins_during_cuts(context, outcome);
  if (!context.members.contains(outcome.member) || table::is_up(outcome.verdict)) {
    // A member that has restarted or refuted has shown that it lives, although its status is the same.
    const Time kept_until = outcome.raised                    ? context.after(kUnreachableEphemeralKept)
                            : outcome.before == outcome.after ? time_to_forget(outcome.member)
                                                              : Time{};
    cancel(outcome.member);
    if (context.members.contains(outcome.member)) watch_if_unreachable(context, outcome.member, kept_until);
  } else if (!context.members.is_self(outcome.member) && outcome.before != outcome.after) {
    schedule(context, outcome.member, outcome.after);
  }
  make_room(context);
  if (context.members.zones().is_full() && (outcome.appeared || outcome.before != outcome.after))
    make_room_for_zones(context);
}

void Reap::on_zone_changed(Context& context) {
  for (const MemberId id : context.members.order()) {
    watch_if_unreachable(context, id, time_to_forget(id));
    watch_if_stopped(context, id);
    if (!context.members.is_unreachable(id)) joined_during_cut_.cancel(id);
  }
}

// If the members of a zone that is cut off are killed before any ends its roll call (swim/roll_call), the zone
// never comes back, and each of them stays alive.
void Reap::limit_joins_during_cuts(Context& context, const Outcome& outcome) {
  const table::MemberTable& members = context.members;
  const MemberId member = outcome.member;
  if (!members.contains(member) || !table::is_up(members.row(member).verdict) || !members.is_unreachable(member))
    return joined_during_cut_.cancel(member);
  // A new node also learns of those that were there before the cut.
  if (!outcome.appeared || outcome.claim->unheard || outcome.claim->is_from_last_run()) return;
  joined_during_cut_.set(member, context.after(kFarewellOverdue * context.config.crash.pause_max));
  while (joined_during_cut_.size() > kJoinedDuringCutMax) {
    const auto oldest = joined_during_cut_.take_due(context.now.steady);
    if (!oldest) break;  // a large zone may just be starting
    if (members.contains(*oldest)) component::give_up_on(context, *oldest);
  }
}

// If all members of a zone live for seconds, none lives long enough to declare a stopped one failed. Those would
// pile up as alive. While a zone is cut off, we would not hear of a return.
void Reap::watch_if_stopped(const Context& context, MemberId member) {
  const table::MemberTable& members = context.members;
  const bool is_awaited = members.has_said_farewell(member) && members.is_far(member) &&
                          table::is_up(members.row(member).verdict) && !members.is_unreachable(member);
  if (!is_awaited) return overdue_.cancel(member);
  if (!overdue_.is_set(member))
    overdue_.set(member, context.after(kFarewellOverdue * context.config.crash.pause_max));
}

Time Reap::time_to_forget(MemberId member) const { return early_.is_set(member) ? early_.at(member) : Time{}; }

// Only its own zone can declare a member failed. If that zone has gone as a whole, nobody ever will.
void Reap::watch_if_unreachable(Context& context, MemberId member, Time kept_until) {
  const table::MemberTable& members = context.members;
  if (!members.is_far(member) || !table::is_up(members.row(member).verdict)) return;
  if (members.is_unreachable(member) && table::status_of(members.row(member)) == Status::leaving)
    return component::give_up_on(context, member);  // it began to leave, or a member without a zone forced it to
  const auto cut_off_since = members.zones().of(member)->cut_off_since;
  if (cut_off_since && component::is_ephemeral(members, member)) {
    // One that has joined since the cut may bring its zone back. If it were forgotten at once, each echo of its
    // join would add it again.
    const Time since = std::max(*cut_off_since, members.row(member).status_since);
    early_.set(member, std::max({context.now.steady, kept_until, later(since, kUnreachableEphemeralKept)}));
  } else {
    early_.cancel(member);
  }
}

void Reap::cancel(MemberId member) {
  for (auto* timers : {&left_, &failed_, &early_}) timers->cancel(member);
}

void Reap::schedule(const Context& context, MemberId member, Status status) {
  cancel(member);
  const SerfConfig& serf = context.config.serf;
  // For a member that had failed before this node's restart, this is earlier than now.
  const Time since = context.members.row(member).status_since;
  if (component::is_ephemeral(context.members, member)) {
    early_.set(member, context.after(kEphemeralKept));
  } else if (status == Status::left) {
    left_.set(member, context.after(serf.tombstone_timeout));
  } else {
    failed_.set(member, later(since, serf.forget_after));
  }
}

void Reap::make_room(const Context& context) {
  const auto forget_oldest = [&](base::Timers<MemberId>& timers) {
    if (const auto oldest = timers.take_due(timers.next_deadline())) early_.set(*oldest, context.now.steady);
  };
  while (left_.size() > kLeftKeptMax) forget_oldest(left_);
  most_up_ = std::max<std::size_t>(most_up_, context.members.up());
  while (failed_.size() > std::max(kFailedKeptMin, most_up_)) forget_oldest(failed_);
  // A sixteenth of the table stays free, because many members may come in one message.
  const std::size_t most = context.config.limits.members_max;
  while (left_.size() + failed_.size() > 0 && context.members.size() + most / 16 >= most + early_.size())
    forget_oldest(left_.size() > 0 ? left_ : failed_);
}

void Reap::make_room_for_zones(const Context& context) {
  const table::MemberTable& members = context.members;
  std::set<std::string_view> living;
  for (const MemberId id : members.order()) {
    if (members.is_far(id) && table::is_up(members.row(id).verdict)) living.insert(members.zones().of(id)->name);
  }
  for (const MemberId id : members.order()) {
    if (!members.is_far(id) || living.contains(members.zones().of(id)->name)) continue;
    cancel(id);
    early_.set(id, context.now.steady);
  }
}

void Reap::on_time(Context& context) {
  while (const auto due = overdue_.take_due(context.now.steady)) {
    if (context.members.has_said_farewell(*due)) component::give_up_on(context, *due);
  }
  for (auto* timers : {&left_, &failed_, &early_}) {
    while (const auto due = timers->take_due(context.now.steady)) {
      if (!context.members.contains(*due)) continue;
      // Nobody finds out by itself that a member of another zone is down. One that has missed the verdict would
      // bring the member back as alive.
      const bool prunes = timers == &early_ || context.members.zones().is_on();
      table::Claim claim{table::ForgetClaim{std::string(context.members.name(*due)), prunes}, {}};
      claim.evidence.source = Evidence::Source::own_timer;
      context.submit(std::move(claim));
    }
  }
}

}  // namespace hearsay::join
