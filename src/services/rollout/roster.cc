#include "services/rollout/roster.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "membership/component/ephemeral.h"
#include "services/rollout/permission.h"
#include "services/rollout/plan.h"
#include "services/rollout/queue.h"
#include "services/rollout/replacements.h"
#include "services/rollout/unheard_peers.h"

namespace hearsay::services::rollout {
namespace {

// A plan that names a member may arrive after that member is forgotten.
constexpr Duration kRemembered = std::chrono::minutes(1);

bool seems_failed(const table::MemberTable& members, MemberId id) {
  const Status status = table::status_of(members.row(id));
  return status == Status::failed || (status != Status::left && members.is_unreachable(id));
}

// The newcomer's open port hides the crash of this member until a probe fails.
bool has_lost_address(const Context& context, MemberId id) {
  const table::Row& row = context.members.row(id);
  return is_address_taken(context.members, id,
                          std::max({row.status_since, row.last_contact, context.now.steady - kReportWait}));
}

// A zone whose members have all shut down counts as cut off, also for some seconds after one of them has returned.
bool has_reported_behind_cut(const Context& context, MemberId id, Time reported_at) {
  if (!id.valid() || !context.members.is_unreachable(id)) return false;
  const std::optional<Time>& cut_off_since = context.members.zones().of(id)->cut_off_since;
  return cut_off_since && reported_at > std::max(*cut_off_since, context.now.steady - kReportWait);
}

// The gateways of a new zone first try members that may have just shut down, so they can miss a zone that is there.
bool is_in_unmet_zone(const table::MemberTable& members, MemberId id) {
  constexpr Duration kJoinMargin = std::chrono::seconds(1);
  const Time joined_at = members.arrival().joined_at;
  if (!id.valid() || !members.is_unreachable(id) || joined_at == kNever) return false;
  const std::optional<Time>& cut_off_since = members.zones().of(id)->cut_off_since;
  return cut_off_since && *cut_off_since <= joined_at + kJoinMargin;
}

// Losing its certificate gives a member no permission back.
bool is_barred(const Context& context, const Facts& facts, const std::string& name, bool was_barred) {
  const Permission permission = permission_of(context, name, facts.prefix);
  return permission == Permission::unknown ? was_barred : permission == Permission::barred;
}

// A barred member no longer counts. If it falls silent, the version may still be the cause.
Presence presence_of_barred(const table::MemberTable& members, MemberId id, const Participant& member,
                            const EndWitness& end, Duration absent_for) {
  if (!id.valid() || seems_failed(members, id)) return Presence::removed;
  // If it is back after a crash, its own report of that crash no longer counts. But others may have seen it end in
  // order, and say so once it has had the time to go back.
  if (members.row(id).incarnation != end.last_incarnation() && !end.has_vouched_for_end())
    return member.is_known() && absent_for < kAbsentWait + kReportWait ? Presence::unsure : Presence::removed;
  // It may have failed before this node started, and is no longer believed. Those that have its last report decide.
  if (!member.is_known()) return Presence::removed;
  return members.row(id).verdict == table::Verdict::suspect ? Presence::unsure : Presence::departed;
}

// The plan names a later run of the member than this node has a report of. So the orderly end that this node knows
// of may be that of an earlier run, and the member may have died of the version since.
bool has_missed_return(const Facts& facts, const std::string& name, const Participant& member) {
  const auto& plan = facts.present.plan;
  if (!plan) return false;
  const auto noted = plan->started.find(name);
  return noted != plan->started.end() && noted->second > member.report.started;
}

bool is_of_earlier_run(const Facts& facts, const std::string& name, const OrderlyEnd& end) {
  const auto& plan = facts.present.plan;
  return plan && plan->started.contains(name) && end.run < plan->started.at(name);
}

// A member also says farewell after its trial has failed, and the report of that may be lost. Only its last report
// or its hand-over has the result. Release 0.4 sends neither.
// A barred member that keeps running says itself that it has gone back, once it has had the time (own_end.h).
bool lacks_result_of_trial(const Facts& facts, const Participant& member, const EndWitness& end,
                           Duration absent_for) {
  const Report& report = member.report;
  const bool is_still_going_back = absent_for < kAbsentWait && !end.has_said_farewell();
  if (member.is_barred && (report.trial != facts.shown().trial() || is_still_going_back)) return false;
  const bool is_staged = report.trial == facts.present.trial() && !facts.is_present_good();
  const bool is_late = report.trial == facts.good.trial() && report.is_late && report.phase != Phase::passed;
  // An agent that only restarts also vouches for its end, but its sync runs the version for some seconds longer.
  const BarredWord& word = member.barred_word;
  const bool has_later_word =
      member.is_barred && ((member.is_agent_up && word.is_still_trying) || !word.note.empty());
  return has_begun(report.phase) && (is_staged || is_late) && report.format >= kReportFormat && !report.has_ended &&
         (!end.has_vouched_for_end() || has_later_word);
}

// Its agent is back from a shutdown in its trial, so the machine has not ended. But no sync has said that it has
// gone back. That may have been killed, or may have yet to follow a boot script.
bool may_keep_version_unwatched(const Facts& facts, const Participant& member) {
  const Report& report = member.report;
  const bool is_unfinished = report.phase == Phase::applying || report.phase == Phase::soaking;
  if (!member.is_agent_up || member.is_reporting || member.is_barred || !is_unfinished) return false;
  const bool is_current = report.trial == facts.present.trial() || report.trial == facts.good.trial();
  return is_current && !report.is_new && report.format >= kReportFormat;
}

Presence presence_without_result(const Participant& member, Duration absent_for) {
  // It will never clear up its doubt if it stays away.
  if (member.is_barred && member.has_said_farewell && !member.barred_word.note.empty()) return Presence::down;
  // The commands of a barred member may still be running, so its silence only blocks the rollout.
  return member.is_barred || absent_for < kReportWait ? Presence::unsure : Presence::down;
}

// A new machine has had no turn, so only its first start tells it from its successor. Release 0.4 reports neither.
bool has_lost_disk(const Report& before, const Report& after) {
  if (after.format < kReportFormat) return false;
  return after.turns < before.turns || (before.started != 0 && after.first_start() != before.first_start());
}

// The members that count even without a report.
std::set<std::string> expected_members(const Context& context, const Facts& facts) {
  std::set<std::string> names;
  if (const auto& plan = facts.present.plan) {
    names = plan->absent;
    names.insert(plan->order.begin(), plan->order.end());
  }
  // A rack that has restarted while it is cut off must not take itself for the whole fleet.
  if (const auto& plan = facts.good.plan; plan && std::ranges::count(plan->order, context.config.name) > 0) {
    for (const std::string& name : plan->order) {
      const MemberId id = context.members.find(name);
      const bool has_gone = facts.has_whole_saved_list && !facts.former.contains(name);
      if (id.valid() && seems_failed(context.members, id) && !has_gone) names.insert(name);
    }
  }
  return names;
}

std::set<std::string> unheard_excluded_members(const Context& context, const Facts& facts,
                                               const FormerParticipants& former) {
  std::set<std::string> names;
  if (!facts.present.plan || facts.is_present_good()) return names;
  for (const auto& [name, started] : facts.present.plan->excluded) {
    if (facts.member(name).is_known() || has_left_or_shut_down(context.members, context.members.find(name)))
      continue;
    const auto end = former.ends().find(facts.prefix, name, context.now);
    if (!former.has_ended(facts.prefix, name) && !(end && end->run >= started)) names.insert(name);
  }
  return names;
}

// From after the write.
bool has_saved_leave_of_writer(const Context& context, const Facts& facts, const FormerParticipants& former) {
  const auto end = former.ends().find(facts.prefix, facts.writer, context.now);
  return end && end->has_left && end->ago > uptime_of(context) && end->ago < facts.written_ago &&
         component::has_restarted(context);
}

}  // namespace

void Roster::on_report(const Context& context, Facts& facts, const std::string& name,
                       std::optional<Report> report) {
  if (!report && !facts.members.contains(name)) return;
  Participant& member = facts.members[name];
  const bool was_up = member.is_up();
  // A member that has restarted has forgotten what it had heard, even if nobody has missed it.
  const bool has_restarted = report && report->started != member.report.started;
  if (!member.is_reporting || has_restarted) seen_[name].reporting_since = context.now.steady;
  if (report && report->is_refused && !member.is_reporting) seen_[name].readmitted_until = context.after(kStepMax);
  if (member.is_reporting && !report) seen_[name].report_dropped_at = context.now.steady;
  member.is_reporting = report.has_value();
  if (report) {
    if (!member.is_known() || report->trial != member.report.trial || report->phase != member.report.phase)
      seen_[name].phase_at = context.now.steady;
    if (member.is_known() && *report != member.report) seen_[name].changed_at = context.now.steady;
    if (!member.is_known()) {
      member.known_since_start = report->started;
      take_place(context, facts, *former_, name, *report);
    }
    // This changes only with a restart, and decoding the tags for each report would be slow.
    if (const MemberId id = context.members.find(name); id.valid() && !was_up)
      member.is_ephemeral = component::is_ephemeral(context.members, id);
    // It may be back before anybody has missed it. It may have applied the version even if its last report was only
    // the announcement.
    const bool has_ended_in_order = seen_[name].end.has_ended_in_order() || member.report.has_ended;
    if (has_lost_disk(member.report, *report) && has_begun(member.report.phase) && !has_ended_in_order) {
      member.wiped_in = member.report.trial;
      member.was_wiped_in_late_turn = member.report.is_late && member.report.phase != Phase::passed;
    }
    seen_[name].end.on_report(context, context.members.find(name), member, *report);
    if (has_restarted) former_->ends().forget_before_run(facts.prefix, name, report->started);
    member.report = *std::move(report);
    if (member.barred_word.failed_in != member.report.trial) member.barred_word.note.clear();
    member.barred_word.is_still_trying = false;
  }
  observe(context, facts, name, member);
}

void Roster::on_outcome(const Context& context, Facts& facts, const component::Outcome& outcome) {
  const auto found = facts.members.find(std::string(context.members.name(outcome.member)));
  if (found == facts.members.end()) return;
  seen_[found->first].end.on_outcome(context, outcome, found->second);
  observe(context, facts, found->first, found->second);
}

void Roster::observe(const Context& context, const Facts& facts, const std::string& name, Participant& member) {
  const table::MemberTable& members = context.members;
  const Time now = context.now.steady;
  Seen& seen = seen_[name];
  const MemberId id = members.find(name);
  const Status status = id.valid() ? table::status_of(members.row(id)) : Status::left;
  member.has_left = status == Status::left;
  member.is_leaving = status == Status::leaving;
  member.is_younger_than_version = member.report.started >= unix_ms_of(context.now.wall - facts.written_ago);
  member.is_in_unmet_zone = is_in_unmet_zone(members, id);
  if (!id.valid()) member.is_reporting = false;
  // The report of a barred member is dropped, so only those without one need the look-up.
  const bool was_barred = member.is_barred;
  member.is_barred = !member.is_reporting && is_barred(context, facts, name, was_barred);
  if (was_barred && !member.is_barred && member.presence == Presence::removed) member.presence = Presence::down;
  member.is_agent_up = status == Status::alive && !members.is_unreachable(id) && !has_lost_address(context, id);
  const bool is_there = member.is_agent_up && member.is_reporting;
  // Its agent has reported the refused sync as stopped. A sync that still runs takes a step within this time.
  if (was_barred && !member.is_barred) seen.readmitted_until = later(now, kStepMax);
  if (member.is_barred || (member.is_reporting && !member.report.is_stopped)) seen.readmitted_until = Time::min();
  member.is_readmitted = member.is_agent_up && now < seen.readmitted_until;

  const Sighting sighting{id, status, is_there};
  // Behind a partition, it may have been down without a gap in what this node has of it.
  if (is_there && !member.may_be_up() && members.row(id).incarnation != seen.end.last_incarnation())
    seen.reporting_since = now;
  const auto told_end = former_->ends().find(facts.prefix, name, context.now);
  const bool has_gone = told_end && seen.end.on_told(context, id, member, *told_end);
  seen.end.on_sighting(context, id, member, is_there && !has_gone);
  member.has_said_farewell = seen.end.has_said_farewell();
  member.has_hidden_crash = seen.end.has_hidden_crash();
  const Time absent_since = std::min(seen.absent_since, now);
  Presence presence = presence_of(members, sighting, member, seen, now - absent_since);
  if (presence == Presence::down && has_reported_behind_cut(context, id, seen.changed_at))
    presence = Presence::unsure;
  const bool seems_silent = presence == Presence::down || presence == Presence::removed;
  if (seems_silent && member.is_reporting && seen.end.is_table_behind(members.row(id), now))
    presence = Presence::unsure;
  const bool knows_own_result = members.is_self(id) && !(member.is_barred && facts.lacks_own_result);
  member.lacks_result = presence == Presence::departed && !knows_own_result &&
                        lacks_result_of_trial(facts, member, seen.end, now - absent_since);
  // Meanwhile this node asks the others (missed_ends.h).
  if (member.lacks_result) presence = presence_without_result(member, now - absent_since);
  const bool seems_orderly = presence == Presence::departed || presence == Presence::stopped;
  const bool knows_latest_end = told_end && told_end->is_announced && !is_of_earlier_run(facts, name, *told_end);
  const bool may_have_run_since = has_missed_return(facts, name, member) && !knows_latest_end;
  if (seems_orderly && (may_have_run_since || may_have_forgotten_trial(facts, name))) {
    presence = status == Status::left || seems_failed(members, id) ? Presence::down : Presence::unsure;
    if (member.is_barred) presence = Presence::removed;  // no report will come
  }
  if (presence == Presence::departed && may_keep_version_unwatched(facts, member)) presence = Presence::unsure;
  CHECK(presence != Presence::up || (member.is_reporting && !member.is_barred));

  // The time that a member was away does not count as time that it has let its turn wait.
  if (presence == Presence::up && !member.is_up() && member.report.phase == Phase::waiting) seen.phase_at = now;
  member.presence = presence;
  if (member.is_up()) member.is_replaced = false;
  seen.absent_since = member.is_up() ? kNever : absent_since;
  if (status == Status::failed) seen.absent_since = std::min(absent_since, members.row(id).status_since);
  member.absent_for = member.is_up() ? Duration{} : now - seen.absent_since;
  const bool has_just_returned =
      member.is_agent_up && !member.is_reporting &&
      std::max(members.row(id).status_since, seen.report_dropped_at) > now - kFirstStepMax;
  member.may_be_restarting = member.is_known() && !member.is_up() && !member.is_barred &&
                             !member.report.is_stopped && (member.absent_for < kAbsentWait || has_just_returned);
  member.reporting_for = now - seen.reporting_since;
  member.phase_age = now - seen.phase_at;
}

// The first rule that applies decides. An orderly end comes early, because it must not be blamed on the version.
Presence Roster::presence_of(const table::MemberTable& members, const Sighting& sighting, const Participant& member,
                             const Seen& seen, Duration absent_for) {
  const auto [id, status, is_there] = sighting;
  if (seen.end.has_hidden_crash()) return status == Status::left ? Presence::removed : Presence::down;
  // While its agent runs, a sync that has ended may only be restarting.
  if (seen.end.has_said_farewell() ||
      (member.report.has_ended && status != Status::alive && status != Status::suspect))
    return Presence::departed;
  if (id.valid() && !member.is_barred && is_only_forgotten(members, id)) return Presence::down;
  // A leave without a farewell was declared by somebody else.
  if (id.valid() ? status == Status::left : member.presence == Presence::removed) return Presence::removed;
  if (member.is_barred) return presence_of_barred(members, id, member, seen.end, absent_for);
  if (member.report.is_stopped) return Presence::stopped;
  if (is_there) return Presence::up;
  if (id.valid() ? seems_failed(members, id) : member.is_known()) return Presence::down;
  // It is suspect, or its report may still be on the way.
  return member.is_reporting || absent_for < kReportWait ? Presence::unsure : Presence::down;
}

// A node may know of members only from a plan. If they block it, writing another version must not end that.
void Roster::update_awaited(const Facts& facts) {
  const Run& run = facts.present;
  if (run.halt || facts.is_present_good()) return awaited_.clear();
  if (!run.plan) return;
  awaited_ = planned_and_not_replaced(facts);
  for (const std::string& name : run.orders.skipped) awaited_.erase(name);
}

// The latest edition of a plan wins, even if its author was away, and has never seen the one before. A new machine
// that only the earlier one names may have died of the version, so it still counts, and gets back into the plan.
void Roster::update_placed(const Context& context, Facts& facts) {
  const Run& run = facts.present;
  const bool is_running = run.plan && !run.halt && !facts.is_present_good();
  const bool has_just_started = placed_in_.empty() && context.members.arrival().joined_at == kNever;
  if (std::exchange(placed_in_, run.trial()) != run.trial() || !is_running) placed_.clear();
  if (!is_running) return;
  // The plan is from this node's own disk. Saved members that it lacks came just before the node ended, and may
  // have got their places afterwards. Neither a peer's list nor a new machine says what has become of them.
  if (has_just_started) placed_ = facts.former;
  const Plan& plan = *run.plan;
  const std::set<std::string> order(plan.order.begin(), plan.order.end());
  std::erase_if(placed_, [&](const std::string& name) {
    return order.contains(name) || plan.absent.contains(name) || plan.gone.contains(name) ||
           plan.removed.contains(name) || facts.is_skipped(name) || facts.member(name).is_known() ||
           former_->has_ended(facts.prefix, name);
  });
  facts.former.insert(placed_.begin(), placed_.end());
  placed_.insert(order.begin(), order.end());
}

void Roster::update_former(const Context& context, Facts& facts) {
  const table::MemberTable& members = context.members;
  FormerParticipants::LastUp& former = former_->of(facts.prefix);
  const auto gone = std::erase_if(former, [&](const auto& entry) {
    const std::string& name = entry.first;
    return facts.is_skipped(name) || has_left_or_shut_down(members, members.find(name)) ||
           (former_->has_ended(facts.prefix, name) && !is_seen(members, name));
  });
  facts.has_seen_one_go = facts.has_seen_one_go || gone > 0;
  former_->expire(context.now.wall);
  const bool has_resumed = former_->has_resumed(facts.prefix);
  facts.has_outlived_fleet = !has_resumed && has_saved_leave_of_writer(context, facts, *former_);
  facts.has_saved_list = has_resumed || facts.has_outlived_fleet;
  facts.has_whole_saved_list = former_->was_whole(facts.prefix);
  facts.former.clear();
  const std::set<std::string> barred_before = std::exchange(barred_former_, {});
  for (const auto& [name, last_up] : former_->of(facts.prefix)) {
    // A barred member counts again if it gets the permission back.
    const bool was_barred = barred_before.contains(name) || facts.member(name).is_barred;
    (is_barred(context, facts, name, was_barred) ? barred_former_ : facts.former).insert(name);
  }
}

void Roster::on_told_end(const Context& context, Facts& facts, const std::string& name, const OrderlyEnd& end) {
  if (name == context.config.name || end.run < facts.member(name).report.started) return;
  former_->ends().remember(facts.prefix, name, end, context.now);
  const auto found = facts.members.find(name);
  if (found == facts.members.end()) return;
  // The table may have the end of a later run, which alone would not explain the silence of this one.
  seen_[name].end.on_told(context, context.members.find(name), found->second, end);
  observe(context, facts, name, found->second);
}

std::optional<OrderlyEnd> Roster::known_end(const Context& context, const Facts& facts,
                                            const std::string& name) const {
  const auto end = former_->ends().find(facts.prefix, name, context.now);
  if (!end || is_of_earlier_run(facts, name, *end)) return std::nullopt;
  const Participant& member = facts.member(name);
  if (!member.is_known()) return end;
  const bool is_about_to_end = end->is_announced && member.presence != Presence::departed &&
                               seen_.at(name).end.has_ended_in_order() && !member.is_silent();
  return is_about_to_end && member.report.phase != Phase::failed ? end : std::nullopt;
}

std::optional<OrderlyEnd> Roster::end_of(const Context& context, const Facts& facts,
                                         const std::string& name) const {
  const std::optional<OrderlyEnd>& end = facts.member(name).end;
  if (!end) return known_end(context, facts, name);
  // Others may have seen the next run come and go without a report, and need the member's word on both.
  const auto told = former_->ends().find(facts.prefix, name, context.now);
  return told && told->run_before != 0 && told->run_before == end->run ? told : end;
}

std::optional<OrderlyEnd> Roster::find_end(const Context& context, const Facts& facts,
                                           const std::string& name) const {
  const Participant& member = facts.member(name);
  const Report& report = member.report;
  const EndWitness& witness = seen_.at(name).end;
  const MemberId id = context.members.find(name);
  if (!member.is_known()) {
    const bool will_report = seems_running(context.members, id) && !member.is_barred;
    return will_report ? std::nullopt : known_end(context, facts, name);
  }
  // A failure must be recorded as a halt, and only the report has it.
  const bool has_failed = member.phase_in(facts.present.trial()) == Phase::failed;
  // A barred member may yet die of the version, until it has gone back or has ended.
  const bool may_still_try = member.is_barred && member.absent_for < kAbsentWait && !witness.has_said_farewell() &&
                             !witness.has_vouched_for_end();
  if (member.presence != Presence::departed || has_failed || may_still_try) return std::nullopt;
  const auto told = former_->ends().find(facts.prefix, name, context.now);
  return OrderlyEnd{.run = report.started,
                    .ago = member.absent_for,
                    .has_left = !id.valid() || table::is_leaving_or_left(context.members.row(id)),
                    .is_announced = report.has_ended || witness.has_announced_farewell(),
                    .was_trying = told && told->run == report.started && told->was_trying};
}

// The plan does not say when they ended, so they get the whole time to go back.
void Roster::take_ends_from_plan(const Context& context, const Facts& facts) {
  if (!facts.present.plan) return;
  for (const auto& [name, run] : facts.present.plan->ended) {
    if (!facts.member(name).is_known() && !seems_running(context.members, context.members.find(name)))
      former_->ends().remember(facts.prefix, name, {.run = run}, context.now);
  }
}

void Roster::update_ends(const Context& context, Facts& facts) {
  take_ends_from_plan(context, facts);
  for (auto& [name, member] : facts.members) {
    member.end = member.is_up() ? std::nullopt : find_end(context, facts, name);
    if (!member.end) continue;
    const bool is_new_leave = member.end->has_left && member.end->run != 0 && member.end->ago < kRemembered;
    // Without a report, the entry is needed for as long as the plan names the member.
    if (is_new_leave || !member.is_known()) former_->ends().remember(facts.prefix, name, *member.end, context.now);
  }
}

void Roster::refresh(const Context& context, Facts& facts) {
  update_former(context, facts);
  update_awaited(facts);
  update_placed(context, facts);
  std::set<std::string> expected = expected_members(context, facts);
  expected.insert(awaited_.begin(), awaited_.end());
  for (const std::string& name : expected) facts.members.try_emplace(name);
  for (auto& [name, member] : facts.members) {
    observe(context, facts, name, member);
    if (member.is_replaced || (member.is_known() && !is_counted(member, {}))) facts.has_seen_one_go = true;
  }
  update_ends(context, facts);
  std::erase_if(facts.members, [&](const auto& entry) {
    const Participant& member = entry.second;
    // An ephemeral member that is forgotten may only be cut off.
    const Duration remembered = member.is_barred ? kAbsenceCounted : kRemembered;
    const bool is_recent = member.is_known() && (member.absent_for < remembered || is_counted(member, {}));
    return !member.is_reporting && !is_recent && !expected.contains(entry.first);
  });
  std::erase_if(seen_, [&](const auto& entry) { return !facts.members.contains(entry.first); });
  facts.unheard_excluded = unheard_excluded_members(context, facts, *former_);
  find_unheard_peers(context, *former_, facts);
  view_.refresh(context, facts);
}

}  // namespace hearsay::services::rollout
