#include "membership/heartbeat/verdicts.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

namespace hearsay::heartbeat {

using component::Context;
using table::Verdict;

namespace {
constexpr Duration kSizeWarning = std::chrono::hours(1);
}  // namespace

void Verdicts::on_time(Context& context) {
  if (context.now.steady < look_) return;
  look_ = context.after(context.config.heartbeat.interval);
  if (!table::is_up(context.members.self_row().verdict)) return;
  look(context);
  warn_of_size(context);
}

void Verdicts::look(Context& context) {
  const auto& config = context.config.heartbeat;
  heartbeats_->expect(news_of(config, context.members.up(), context.config.packet_bytes));
  doubts_.clear();
  told_ = false;
  for (const MemberId id : context.members.order()) {
    if (context.members.is_self(id) || !table::is_up(context.members.row(id).verdict)) continue;
    const Beat& beat = heartbeats_->at(id);
    const Duration silent = context.now.steady - beat.last;
    const Thresholds thresholds = heartbeats_->detector().thresholds(config, beat.arrivals);
    note({id, silent, static_cast<double>(silent.count()) / static_cast<double>(thresholds.suspect.count())});
    judge_one(context, id, silent, judge(thresholds, silent));
  }
}

std::vector<MemberId> Verdicts::take_doubted() {
  std::vector<MemberId> doubted;
  if (std::exchange(told_, true)) return doubted;
  for (const Doubt& doubt : doubts_) {
    if (doubt.share > 0.5) doubted.push_back(doubt.id);
  }
  return doubted;
}

void Verdicts::note(const Doubt& doubt) {
  if (doubts_.size() >= kWatchedMembers) {
    if (doubt.share <= doubts_.back().share) return;
    doubts_.pop_back();
  }
  doubts_.insert(std::ranges::upper_bound(doubts_, doubt.share, std::greater<>{}, &Doubt::share), doubt);
}

void Verdicts::judge_one(Context& context, MemberId id, Duration silent, Level level) {
  if (level == Level::fine) return;
  const auto& row = context.members.row(id);
  const Incarnation generation{row.incarnation};
  table::Claim claim;
  claim.evidence.source = Evidence::Source::silence;
  claim.evidence.accuser = context.config.name;
  claim.evidence.silent_for = silent;
  if (row.verdict == Verdict::alive) {
    claim.body = table::SuspectClaim{context.members.name(id), generation, context.config.name};
    if (context.submit(std::move(claim)).accepted()) context.counters.add(Count::suspicions);
    return;
  }
  if (context.members.excused_until(id) > context.now.steady) return;
  // A member that has said farewell is not silent because of a partition. If most members stop, a majority for
  // their failure would never come.
  const bool has_stopped = level == Level::failed && context.members.has_said_farewell(id);
  if (context.config.heartbeat.verdict == VerdictRule::majority && !has_stopped) {
    auto agree = opinions_->suspecting(context, *heartbeats_, id);
    // After a scale-in there may never be a majority again, and suspects must not pile up.
    const bool is_long_gone = silent >= context.config.serf.forget_after;
    if (!is_long_gone && !is_majority(agree.size(), context.members.up() - 1)) {
      // The verdict needs a majority, but this node's own clients need not wait for it.
      if (level != Level::failed || !context.members.is_serving(id)) return;
      claim.body = table::DoubtClaim{context.members.name(id), generation};
      context.submit(std::move(claim));
      return;
    }
    std::erase(agree, context.config.name);
    claim.evidence.confirmers = std::move(agree);
  } else if (level != Level::failed) {
    return;
  }
  claim.body = table::DeadClaim{context.members.name(id), generation, context.config.name};
  context.submit(std::move(claim));
}

void Verdicts::warn_of_size(Context& context) {
  const auto& config = context.config.heartbeat;
  if (context.members.up() <= config.expected_members) return;
  if (warned_ != Time{} && context.now.steady - warned_ < kSizeWarning) return;
  warned_ = context.now.steady;
  const Duration age = age_of_news(config, context.members.up(), context.config.packet_bytes);
  context.out.notify({context.now, Warning{std::to_string(context.members.up()) +
                                           " members are up, heartbeat.expected_members is " +
                                           std::to_string(config.expected_members) + ": news is up to " +
                                           std::to_string(std::chrono::ceil<std::chrono::seconds>(age).count()) +
                                           "s old, and timeouts below that suspect healthy members"}});
}

HeartbeatView Verdicts::seen(const HeartbeatConfig& config, MemberId id, Duration silent) const {
  const Beat& beat = heartbeats_->at(id);
  const SilenceDetector& detector = heartbeats_->detector();
  HeartbeatView view;
  view.heartbeat = beat.heartbeat;
  view.silent_for = silent;
  view.increases = beat.arrivals.count;
  if (beat.arrivals.count >= 2) {
    view.mean = detector.mean(config, beat.arrivals);
    view.deviation = detector.deviation(config, beat.arrivals);
  }
  if (config.detector == DetectorKind::phi) view.phi = detector.phi(config, beat.arrivals, silent);
  const Thresholds thresholds = detector.thresholds(config, beat.arrivals);
  view.suspect_at = thresholds.suspect;
  view.failed_at = thresholds.failed;
  return view;
}

HeartbeatView Verdicts::view(const Context& context, MemberId id) const {
  if (context.members.is_self(id)) {
    HeartbeatView view;
    view.heartbeat = heartbeats_->heartbeat();
    return view;
  }
  HeartbeatView view = seen(context.config.heartbeat, id, context.now.steady - heartbeats_->at(id).last);
  view.suspected_by = opinions_->suspecting(context, *heartbeats_, id);
  return view;
}

std::vector<WatchedMember> Verdicts::watched(const Config& config, const table::MemberTable& members) const {
  std::vector<WatchedMember> watched;
  for (const Doubt& doubt : doubts_) {
    if (members.contains(doubt.id))
      watched.push_back({std::string(members.name(doubt.id)), seen(config.heartbeat, doubt.id, doubt.silent)});
  }
  return watched;
}

}  // namespace hearsay::heartbeat
