#include "membership/swim/suspicion.h"

#include <algorithm>

#include "base/math.h"

namespace hearsay::swim {

using table::Outcome;
using table::Verdict;

namespace {

// A member that has been silent since before this node joined may have an excuse, which this node has missed. Then
// the verdict is left to the others, for as long as that excuse can last.
Duration time_for_missed_excuse(const component::Context& context, MemberId suspect) {
  const Time joined_at = context.members.arrival().joined_at;
  if (!context.config.crash.watch || joined_at == kNever || context.members.row(suspect).last_contact != Time{})
    return {};
  return std::max(Duration{}, context.config.crash.pause_max - (context.now.steady - joined_at));
}

}  // namespace

Duration suspicion_timeout(const component::SuspicionBounds& bounds, unsigned confirmed) {
  if (bounds.confirmations == 0) return bounds.least;
  const double share = base::natural_log(confirmed + 1.0) / base::natural_log(bounds.confirmations + 1.0);
  const double milliseconds = static_cast<double>((bounds.most - bounds.least).count()) * share / 1e6;
  const double most = static_cast<double>(bounds.most.count()) / 1e6;
  const auto timeout = std::chrono::milliseconds(static_cast<std::int64_t>(std::max(0.0, most - milliseconds)));
  return std::max<Duration>(bounds.least, timeout);
}

void Suspicion::on_outcome(component::Context& context, const Outcome& outcome) {
  if (outcome.kind == Outcome::Kind::confirmed) {
    const auto found = started_.find(outcome.member);
    if (found == started_.end() || found->second.prolonged) return;
    const unsigned confirmed = outcome.accusers - 1u;
    if (confirmed > found->second.bounds.confirmations) return;
    // memberlist ends the suspicion at once if it has lasted long enough. We wait for one more probe interval,
    // because after a partition others may repeat our own accusation before the suspect has heard of it.
    const Time ends = later(found->second.at, suspicion_timeout(found->second.bounds, confirmed));
    const Time soonest = std::min(expiry_.at(outcome.member), context.after(context.config.swim.probe_interval));
    expiry_.set(outcome.member, std::max(ends, soonest));
    return;
  }
  if (!outcome.accepted()) return;
  if (outcome.verdict == Verdict::suspect && !started_.contains(outcome.member)) {
    context.counters.add(Count::suspicions);
    auto bounds = component::suspicion_bounds(context.config.swim, context.members.near_up());
    bounds.least = std::max(bounds.least, time_for_missed_excuse(context, outcome.member));
    bounds.most = std::max(bounds.most, bounds.least);
    started_.emplace(outcome.member, Started{context.now.steady, bounds});
    expiry_.set(outcome.member, context.after(suspicion_timeout(bounds, 0)));
  } else if (outcome.verdict != Verdict::suspect) {
    expiry_.cancel(outcome.member);
    started_.erase(outcome.member);
  }
}

void Suspicion::on_pause(Time now, Duration length) {
  for (auto& [member, started] : started_) {
    // An accusation that has waited in the socket has lost no time.
    const Duration lost = std::clamp(now - started.at, Duration{}, length);
    started.at += lost;
    expiry_.set(member, later(expiry_.at(member), lost));
  }
}

// After a partition, a suspect may not have heard yet that it is accused. This is likely if we have heard from it
// since, or if nobody else accuses it. Then we tell it, and give it more time to answer. We do so only once: a
// member that sends but never answers cannot hear us.
bool Suspicion::maybe_prolong(component::Context& context, MemberId member) {
  const auto found = started_.find(member);
  if (found == started_.end() || !context.members.contains(member)) return false;
  const auto& row = context.members.row(member);
  Started& started = found->second;
  const bool alone = started.bounds.confirmations > 0 && context.members.accusers(member).size() < 2;
  if (started.prolonged || (!alone && row.last_contact <= started.at)) return false;
  started.prolonged = true;
  context.out.send_bare(component::peer_of(context.members, member),
                        wire::Suspect{Incarnation{row.incarnation}, context.members.name(member),
                                      context.members.name(context.members.self())});
  expiry_.set(member, context.after(2 * context.config.swim.probe_interval));
  return true;
}

void Suspicion::on_time(component::Context& context) {
  while (const auto due = expiry_.take_due(context.now.steady)) {
    if (const Time excused = context.members.excused_until(*due); excused > context.now.steady) {
      expiry_.set(*due, excused);
      continue;
    }
    if (maybe_prolong(context, *due)) continue;
    started_.erase(*due);
    if (!context.members.contains(*due)) continue;
    const auto& row = context.members.row(*due);
    if (row.verdict != Verdict::suspect) continue;
    table::Claim claim{table::DeadClaim{context.members.name(*due), Incarnation{row.incarnation},
                                        context.members.name(context.members.self())},
                       {}};
    auto accusers = context.members.accusers(*due);
    claim.evidence.source = Evidence::Source::own_timer;
    claim.evidence.local_health = health_->score();
    if (!accusers.empty()) {
      claim.evidence.accuser = std::move(accusers.front());
      accusers.erase(accusers.begin());
      claim.evidence.confirmers = std::move(accusers);
    }
    if (row.last_contact != Time{}) claim.evidence.silent_for = context.now.steady - row.last_contact;
    context.submit(std::move(claim));
  }
}

}  // namespace hearsay::swim
