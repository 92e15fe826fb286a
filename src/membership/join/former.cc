#include "membership/join/former.h"

#include "membership/component/join_target.h"

namespace hearsay::join {

using component::Context;
using component::Outcome;

namespace {

bool is_far(const FormerMember& former) { return !former.meta.empty(); }

}  // namespace

// The wall clock may be set back after the start, and that must not begin the time again.
Duration Former::down_for(const Context& context, const FormerMember& former) const {
  const WallTime now = std::max(context.now.wall, started_.wall + (context.now.steady - started_.steady));
  return former.down_since ? std::max(now - *former.down_since, Duration{}) : Duration{};
}

void Former::add_row(Context& context, const FormerMember& former, table::Claim::Kind kind) const {
  if (!table::is_up(context.members.self_row().verdict)) return;  // we have left meanwhile
  table::Claim claim{table::AliveClaim{former.name, Incarnation{0}, former.address.ip_view(), former.address.port,
                                       former.meta, context.members.our_versions()},
                     {}};
  claim.kind = kind;
  claim.down_for = down_for(context, former);
  claim.evidence.source = Evidence::Source::missed;
  context.submit(std::move(claim));
}

void Former::start(const Context& context) {
  started_ = context.now;
  context.members.arrival().started = started_.wall;
  stop_missing(context, [&](const FormerMember& former) {
    return former.name == context.config.name || down_for(context, former) >= context.config.serf.forget_after;
  });
  for (const FormerMember& former : missed_) {
    if (!former.down_since) context.members.arrival().saved_peers.insert(former.name);
  }
  if (missed_.empty()) return;
  alone_ = context.after(kFindWithin);
  due_ = context.after(std::max<Duration>(kFindWithin, context.config.crash.pause_max));
}

void Former::on_outcome(const Context& context, const Outcome& outcome) {
  if (missed_.empty() || !outcome.accepted() || !context.members.contains(outcome.member)) return;
  stop_missing(context,
               [&](const FormerMember& former) { return former.name == context.members.name(outcome.member); });
}

void Former::on_datagram(Context& context, const Address& from) {
  // Before that, the first join is still running, and it usually brings all members.
  if (missed_.empty() || !is_back_ || context.now.steady < next_join_) return;
  if (context.members.is_known_address(from) || !table::is_up(context.members.self_row().verdict)) return;
  const auto sender =
      std::ranges::find_if(missed_, [&](const FormerMember& member) { return same_place(member.address, from); });
  if (sender == missed_.end()) return;
  next_join_ = context.after(kFindWithin);
  context.out.join({component::join_target(sender->name, sender->address)});
}

void Former::on_time(Context& context) {
  if (context.now.steady >= alone_) {
    alone_ = kNever;
    is_back_ = true;
    list_far_members(context);
  }
  if (context.now.steady < due_) return;
  due_ = kNever;
  fail_now(context, [](std::string_view) { return true; });
}

void Former::list_far_members(Context& context) {
  for (const FormerMember& former : missed_) {
    // If a peer has told us of the zone, it knows better who is in it.
    if (is_far(former) && !context.members.zones().has(component::zone_tags_in(former.meta).zone))
      far_.push_back(former);
  }
  if (stop_missing(context, is_far) == 0) return;
  for (const FormerMember& former : far_) add_row(context, former, table::Claim::Kind::remembered);
}

void Former::fail(Context& context, std::vector<FormerMember> gone) {
  failed_ = std::move(gone);
  std::erase_if(failed_, is_far);
  for (const FormerMember& former : failed_) add_row(context, former, table::Claim::Kind::missed);
}

}  // namespace hearsay::join
