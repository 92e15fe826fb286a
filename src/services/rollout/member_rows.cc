#include "services/rollout/member_rows.h"

#include <algorithm>
#include <set>
#include <span>

#include "base/listed.h"

namespace hearsay::services::rollout {
namespace {

using MemberState = Rollout::MemberState;

// `is_for_all`: the version has passed its stages.
MemberState reported_state(const Facts& facts, const Participant& member, bool is_for_all) {
  switch (member.phase_in(facts.shown().trial())) {
    case Phase::announced:
      return MemberState::waiting;
    case Phase::applying:
      // Its sync tries again, but no member has got any further.
      if (member.report.is_new && !is_for_all && !member.report.note.empty()) return MemberState::failed;
      return MemberState::applying;
    case Phase::soaking:
      return MemberState::soaking;
    case Phase::passed:
      return MemberState::passed;
    case Phase::failed:
      return MemberState::failed;
    case Phase::waiting:
      break;
  }
  const Report& report = member.report;
  if (report.halted.trial == facts.shown().trial()) return MemberState::failed;
  if (!is_for_all || is_behind(report, facts)) return MemberState::waiting;
  if (report.has == facts.present.version) return MemberState::passed;
  if (cannot_take_good(member, facts)) return MemberState::failed;
  return report.has.empty() && report.phase == Phase::waiting ? MemberState::applying : MemberState::waiting;
}

// Every member without a present report has the state `down`, but only some of them are.
const char* why_not_up(const Participant& member) {
  if (member.has_said_farewell && (!member.is_agent_up || member.is_reporting))
    return "it has left or shut down, and has not reported how its trial ended";
  if (member.is_agent_up) return "its agent is up, but its sync has not reported since that agent started";
  return member.presence == Presence::unsure ? "it is suspect, or has just returned" : "";
}

std::string note_of(const Facts& facts, const Participant& member) {
  const Run& run = facts.shown();
  const Report& report = member.report;
  if (const std::string& note = member.barred_word.note; member.is_barred)
    return "its role does not allow it to take part" + (note.empty() ? "" : "; " + note);
  if (!member.is_known() && !member.end) return "it has no sync, is down, or was removed or revoked";
  const bool has_failed = member.phase_in(run.trial()) == Phase::failed;
  const bool was_unhealthy = report.trial == run.trial() && report.has_turned_unhealthy;
  const std::string failure = has_failed      ? "; before: " + report.note
                              : was_unhealthy ? "; before, it had turned unhealthy with this version"
                                              : "";
  if (member.is_readmitted)
    return "its permission has just returned, and its sync has not reported since" + failure;
  if (member.has_departed()) return "it has left or shut down" + failure;
  if (report.is_stopped) return "its sync does not run" + failure;
  if (!has_failed && report.halted.trial == run.trial()) return report.halted.failure;
  if (!has_failed && member.phase_in(facts.good.trial()) == Phase::failed)
    return "it has failed with the last good version: " + report.note;
  // That version is over, but the member has not heard of it yet.
  if (!has_failed && report.phase == Phase::failed) return report.is_still_unhealthy ? kStillUnhealthy : "";
  const bool tries_another = is_trying(report.phase) && !report.tried.empty() && report.tried != run.version;
  if (member.is_up() && tries_another && report.note.empty())
    return facts.is_good(report.tried) ? "it is still trying the last good version"
                                       : "it is still busy with another version";
  // That has halted only the other version, and the group of an untried change gets another turn with this one.
  if (member.is_silent() && tries_another && report.is_late && report.phase != Phase::passed)
    return kWentDownInOtherTrial + report.tried + ", so check that this was not the cause";
  if (member.is_up() && report.has == kEmptyVersion && !is_trying(report.phase) && report.note.empty())
    return "it is new, and waits for a turn, because the last good version has an untried change for it (--tag)";
  if (!member.is_up() && report.note.empty()) return why_not_up(member);
  return report.note;
}

bool is_on_trial(const Report& report) { return is_trying(report.phase) && report.fallback != report.tried; }

// Its agent has ended before its sync, or refuses its steps. The sync then goes back unless it is killed first. One
// of release 0.4 does not.
bool may_have_gone_back(const Participant& member) {
  const Report& report = member.report;
  return (member.has_departed() || member.is_barred) && is_on_trial(report) && report.can_go_back() &&
         report.format >= kReportFormat;
}

Rollout::Member row_of(const Facts& facts, const std::string& name, std::uint32_t stage, bool is_for_all) {
  const Run& run = facts.shown();
  const Participant& member = facts.member(name);
  const auto is_this = [&](const std::string& version) { return !version.empty() && version == run.version; };
  Rollout::Member row{.name = name, .stage = stage, .version = member.report.has, .note = note_of(facts, member)};
  row.has_tried = is_this(member.report.tried) || is_this(member.report.has) || member.wiped_in == run.trial();
  row.is_on_trial = member.is_up() && is_on_trial(member.report);
  row.status = member.is_up() ? reported_state(facts, member, is_for_all) : MemberState::down;
  if (member.is_readmitted && member.report.phase != Phase::failed) row.status = MemberState::waiting;
  if ((is_for_all ? run.orders.left_out : run.orders.skipped).contains(name)) row.status = MemberState::skipped;
  row.has_departed = member.has_departed();
  if (member.report.names_files) row.files = RolloutFiles{member.report.tagged_files, member.report.kept_files};
  // A sync that ends in order goes back by itself.
  if (!member.is_up() && row.version.empty() && !member.report.has_ended) row.last_tried = member.report.tried;
  if (may_have_gone_back(member)) {
    row.version.clear();
    row.last_tried = member.barred_word.ended_run == member.report.started ? "" : member.report.tried;
  }
  row.is_excluded = is_this(member.report.excluded);
  if (!is_for_all && row.is_excluded) {
    row.status = MemberState::skipped;
    if (row.note.empty()) row.note = "the changes are for other members (--tag)";
  }
  if (row.note.empty() && row.status == MemberState::passed && !member.report.kept_files.empty())
    row.note =
        "this version has no file for it, so it keeps earlier ones: " + base::listed(member.report.kept_files);
  if (row.note.empty() && was_replaced_before_halt(run, name))
    row.note = "it had left or shut down during its turn, and another member had taken its place";
  row.state = name_of(row.status);
  return row;
}

// Members may have come or gone since a turn or a halt, but their rows must still tell how far the version had got.
std::uint32_t stage_shown(const Facts& facts, const Verdict& verdict, std::size_t place) {
  const Queue& queue = verdict.queue;
  const Run& run = facts.shown();
  const std::string& name = queue.order[place];
  const Participant& member = facts.member(name);
  if (run.halt && run.halt->stage != 0 && run.halt->member == name) return run.halt->stage;
  const std::string trial = run.trial();
  // Late members take their turns in the same trial as the stages did.
  const bool is_stopped_in_stages = verdict.course == Verdict::Course::go_back && !facts.is_present_good();
  const bool awaits_turn = member.is_up() && member.phase_in(trial) == Phase::waiting && !is_stopped_in_stages;
  if (!awaits_turn && member.stage_in(trial) != 0) return member.stage_in(trial);
  const bool follows_ended_members = queue.passed > 0 && place >= queue.passed;
  const std::uint32_t stage = queue.stage_at(place + (follows_ended_members ? queue.passed_earlier.size() : 0));
  return was_replaced_before_halt(run, name) && stage > run.halt->stage ? 0 : stage;
}

// Their stage has begun, so an operator would otherwise look for a fault on them. `rows` are those of the queue.
void note_waits_for_groups(const Facts& facts, const Queue& queue, std::vector<Rollout::Member>& rows) {
  if (rows.empty() || queue.groups.are_all_proven()) return;
  const std::set<std::string> with_turn = queue.members_with_turn(facts);
  for (Rollout::Member& row : std::span(rows).first(queue.open())) {
    if (row.status == MemberState::waiting && row.note.empty() && !with_turn.contains(row.name))
      row.note = "only some members get one of its changes, and it waits until the first of those have passed";
  }
}

// The records have those that the cluster has forgotten, and the reports have those that no record names yet.
std::vector<std::string> members_ended_in_trial(const Facts& facts, const Queue& queue) {
  const Run& run = facts.shown();
  std::set<std::string> names;
  if (run.plan) {
    names = run.plan->interrupted;
    names.insert(run.plan->interrupted_last.begin(), run.plan->interrupted_last.end());
  }
  for (const LateEnd& end : queue.late_ends) names.insert(end.member);
  for (const auto& [name, member] : facts.members) {
    const Report& report = member.report;
    const bool is_unfinished = report.phase == Phase::applying || report.phase == Phase::soaking ||
                               (report.phase == Phase::waiting && report.has.empty());
    const bool has_tried = !run.version.empty() && report.tried == run.version;
    if (member.has_departed() && !member.is_barred && has_tried && is_unfinished) names.insert(name);
    if (member.is_up() || member.is_readmitted ||
        (!run.version.empty() && report.passed == run.version && report.has == run.version))
      names.erase(name);
  }
  return {names.begin(), names.end()};
}

std::vector<std::string> members_that_may_return(const Facts& facts) {
  std::vector<std::string> names;
  if (!facts.is_present_good()) return names;
  for (const auto& [name, member] : facts.members) {
    const Report& report = member.report;
    const bool is_unfinished =
        report.has != facts.good.version || (is_on_trial(report) && report.phase != Phase::passed);
    if (member.may_be_restarting && is_unfinished && !facts.is_skipped(name)) names.push_back(name);
  }
  return names;
}

}  // namespace

Rollout with_member_rows(const Facts& facts, const Verdict& verdict) {
  Rollout rollout = verdict.rollout;
  const Queue& queue = verdict.queue;
  const bool is_for_all = facts.is_present_good();
  std::set<std::string> listed;
  const auto add = [&](const std::string& name, std::uint32_t stage) {
    if (listed.insert(name).second) rollout.members.push_back(row_of(facts, name, stage, is_for_all));
  };
  for (std::size_t place = 0; rollout.stages > 0 && place < queue.order.size(); ++place)
    add(queue.order[place], std::min(stage_shown(facts, verdict, place), rollout.stages));
  if (verdict.course == Verdict::Course::take_turns) note_waits_for_groups(facts, queue, rollout.members);
  std::ranges::stable_sort(rollout.members, {},
                           [](const Rollout::Member& row) { return std::pair(row.stage == 0, row.stage); });
  const std::string stages = facts.present.plan ? facts.present.plan->stages : common_stages(facts);
  for (const auto& [name, member] : facts.members) {
    if ((member.is_reporting && !member.has_left) || member.is_readmitted) add(name, 0);
    if (member.is_up() && member.report.stages != stages) rollout.other_stages.push_back(name);
  }
  for (const std::string& name : queue.counted) add(name, 0);
  // The cluster may have forgotten them, and then no other list tells a program whom to skip.
  for (const std::string& name : facts.unheard) add(name, 0);
  for (const std::string& name : facts.missed_by_others) add(name, 0);
  for (const std::string& name : facts.missed) {
    if (facts.former.contains(name)) add(name, 0);
  }
  if (rollout.state == Rollout::State::blocked) {
    for (const std::string& name : queue.steady) add(name, 0);
    for (const std::string& name : queue.missed_bystanders) add(name, 0);
  }
  // A sync of release 0.4 does not go back without its agent.
  for (const auto& [name, member] : facts.members) {
    const bool keeps_it =
        member.is_known() && member.report.format < kReportFormat && member.report.has == facts.shown().version;
    if (keeps_it && verdict.course == Verdict::Course::go_back) add(name, 0);
  }
  // It no longer counts, but may still run a version that has not passed.
  for (const auto& [name, member] : facts.members) {
    const bool is_unconfirmed = member.barred_word.ended_run != member.report.started;
    const bool may_keep_it = member.is_barred && may_have_gone_back(member) && is_unconfirmed;
    if (may_keep_it && !facts.once_good.contains(member.report.tried)) add(name, 0);
  }
  if (!verdict.lost.empty()) add(verdict.lost, 0);  // it holds up the rollout even after `force-leave`
  rollout.ended_in_trial = members_ended_in_trial(facts, queue);
  rollout.may_return = members_that_may_return(facts);
  rollout.untried_groups.assign_range(facts.untried_groups);
  return rollout;
}

}  // namespace hearsay::services::rollout
