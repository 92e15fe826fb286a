#include "services/rollout/waits.h"

#include <algorithm>
#include <span>

#include "base/duration_text.h"
#include "base/listed.h"
#include "services/rollout/failures.h"
#include "services/rollout/plan.h"
#include "services/rollout/suspect_groups.h"
#include "services/rollout/trial.h"

namespace hearsay::services::rollout {
namespace {

using Cause = Rollout::Cause;

// After this time, a member that holds up its stage without a reason blocks the rollout.
constexpr Duration kSilenceMax = std::chrono::seconds(20);
constexpr const char* kNoMemberIsUp = "no member that takes part is up";
constexpr const char* kAwaitsGoingBack = "; the rollout continues once that one has had time to go back";

// "n1", "n1 and n2", or "n1 and 7 others", with the verb that fits.
std::string some_of(const std::vector<std::string>& names, const char* singular, const char* plural) {
  if (names.size() == 1) return names[0] + singular;
  return names[0] + " and " + (names.size() == 2 ? names[1] : std::to_string(names.size() - 1) + " others") +
         plural;
}

bool is_any_member_up(const Facts& facts) {
  return std::ranges::any_of(facts.members, [](const auto& member) { return member.second.is_up(); });
}

std::vector<std::string> those_not_up(std::vector<std::string> names, const Facts& facts) {
  std::erase_if(names, [&](const std::string& name) { return facts.member(name).is_up(); });
  return names;
}

Wait wait_with_outdated_plan(const Facts& facts) {
  if (!is_any_member_up(facts)) return {kNoMemberIsUp, Cause::too_few_members};
  const Plan plan = facts.present.plan.value_or(Plan{});
  std::vector<std::string> planned = plan.order;
  planned.insert(planned.end(), plan.absent.begin(), plan.absent.end());
  const std::vector<std::string> missing = those_not_up(std::move(planned), facts);
  const std::string way_out =
      missing.empty() ? "if there are none, `hearsay rollout resume` begins it again"
                      : "use `hearsay rollout skip` only for those that are gone (" + base::listed(missing) + ")";
  return {"this agent was away during the rollout, and others may have continued it, but it has not found them; " +
              way_out,
          Cause::too_few_members};
}

Wait wait_with_isolated_members(const Facts& facts) {
  const auto misses = [](const auto& entry) { return entry.second.report.misses_members; };
  const auto found = std::ranges::find_if(facts.members, misses);
  const std::string where = found == facts.members.end() ? "there" : "on " + found->first;
  const std::vector<std::string> missed(facts.missed_by_others.begin(), facts.missed_by_others.end());
  const std::string names = missed.empty() ? "" : " (" + base::listed(missed) + ")";
  return {"this agent has joined members that miss half of their cluster or more" + names + "; see the status " +
              where + ", and skip those that are gone",
          Cause::too_few_members};
}

Wait wait_for_bystanders(const JudgedRun& judged) {
  const std::vector<std::string>& missed = judged.queue.missed_bystanders;
  const auto is_down = [&](const std::string& name) {
    return judged.facts.bystanders.at(name).state == Bystander::State::down;
  };
  const std::string reason =
      "all members have restarted, and these agents may have given the version to new machines meanwhile: " +
      base::listed(missed);
  if (std::ranges::none_of(missed, is_down)) return {reason + "; it waits a few seconds for their records"};
  return {
      reason +
          "; it may have failed there, so start them, and use `hearsay rollout skip` only for those that are gone",
      Cause::too_few_members};
}

// A machine that shuts down stops its sync before its agent, and is a suspect to a node that joins just then. That
// needs no operator, because it stops counting in a moment.
std::optional<Wait> wait_for_ending_members(const Facts& facts, const std::vector<std::string>& needed_among) {
  constexpr Duration kEndingMax = std::chrono::seconds(5);
  std::vector<std::string> ending;
  std::vector<std::string> others;
  for (const std::string& name : needed_among) {
    const Participant& member = facts.member(name);
    const bool may_be_ending = member.presence == Presence::unsure || (!member.is_up() && member.report.has_ended);
    (may_be_ending && member.absent_for < kEndingMax ? ending : others).push_back(name);
  }
  if (ending.empty() || !(others.empty() || have_share(others, facts))) return std::nullopt;
  return Wait{some_of(ending, " has", " have") + " no present report, and may be starting or shutting down"};
}

Wait wait_for_any_member(const JudgedRun& judged) {
  if (const auto stranded = stranded_members(judged.facts, judged.queue); !judged.is_late && !stranded.empty())
    return {"only members that were skipped are left (" + base::listed(stranded) +
                "); `hearsay rollout resume` lets them try the version",
            Cause::too_few_members};
  const char* way_out = !judged.is_late && is_only_for_others(judged.facts, judged.queue)
                            ? "; it waits for one, unless `hearsay rollout resume --all` lets it pass untried"
                            : "";
  return {std::string("no member is left that could try the version; they have gone or were skipped, or its --tag "
                      "excludes them") +
              way_out,
          Cause::too_few_members};
}

// Release 0.4 has no field for that. Its sync cannot begin if the version has a file for other members.
bool is_stuck(const Report& report) {
  return report.is_stuck || (report.format < kReportFormat && report.note.starts_with("it cannot try "));
}

// It holds a turn that it cannot use.
std::optional<Wait> wait_for_hindered_member(const JudgedRun& judged, const std::string& name) {
  const Participant& member = judged.facts.member(name);
  if (member.is_up() && is_stuck(member.report)) return Wait{name + ": " + member.report.note, Cause::member_stuck};
  if (member.is_barred && member.presence == Presence::unsure && !member.barred_word.note.empty())
    return Wait{name + " has lost its permission, and " + member.barred_word.note, Cause::member_silent};
  if (member.is_barred && member.lacks_result && member.absent_for >= kAbsentWait + kReportWait)
    return Wait{name +
                    " has lost its permission, and has not confirmed that it went back without a failure; see its "
                    "services, and the log of its sync, which may also have been killed or still be busy",
                Cause::member_silent};
  const bool is_going_back = member.is_barred ? member.has_departed() || member.presence == Presence::unsure
                                              : member.is_going_back_from(judged.trial);
  if (!is_going_back || member.is_readmitted) return std::nullopt;
  return member.is_barred ? Wait{name + " may no longer take part" + kAwaitsGoingBack} : wait_for_going_back(name);
}

// It is up, has a turn, and says why it has not begun.
std::optional<Wait> wait_with_excuse(const JudgedRun& judged, const std::string& name) {
  const Report& report = judged.facts.member(name).report;
  if (!judged.is_late && judged.is_excluded(name))
    return Wait{"its --tag excludes " + name + ", so the next member takes that place"};
  if (report.note.empty()) return std::nullopt;
  if (report.awaits_sync) return Wait{name + ": " + report.note};
  if (report.phase == Phase::waiting && (report.is_held_up || report.format < kReportFormat))
    return Wait{name + ": " + report.note};
  if (report.phase == Phase::applying && report.is_new)
    return Wait{name + " may still be booting, so it tries its first files again: " + report.note};
  return std::nullopt;
}

// Those that hold up the stage, by what they are doing.
struct StageMembers {
  std::vector<std::string> waiting;
  std::vector<std::string> applying;
  std::vector<std::string> soaking;
  std::vector<std::string> away;
  std::vector<std::string> stopped;  // only their syncs
  std::vector<std::string> departed;
  Duration quiet_for{};  // since the last of them has changed
};

StageMembers sort_stage_members(const JudgedRun& judged) {
  const Queue& queue = judged.queue;
  StageMembers members;
  members.quiet_for = queue.stage_age;
  const auto add_absent = [&](const std::string& name) {
    const Participant& member = judged.facts.member(name);
    const bool is_stopped = member.presence == Presence::stopped && member.phase_in(judged.trial) == Phase::waiting;
    (member.has_departed() ? members.departed : is_stopped ? members.stopped : members.away).push_back(name);
  };
  const std::set<std::string> with_turn = queue.members_with_turn(judged.facts);
  for (const std::string& name : queue.head()) {
    const Participant& member = judged.facts.member(name);
    const Phase phase = member.phase_in(judged.trial);
    if (member.is_up() && phase == Phase::waiting && !with_turn.contains(name)) continue;  // its group goes first
    members.quiet_for = std::min(members.quiet_for, member.is_up() ? member.phase_age : member.absent_for);
    if (!member.is_up() && !member.is_readmitted) {
      add_absent(name);
    } else if (phase == Phase::waiting || phase == Phase::announced) {
      members.waiting.push_back(name);
    } else if (phase == Phase::applying) {
      members.applying.push_back(name);
    } else if (phase == Phase::soaking) {
      members.soaking.push_back(name);
    }
  }
  // A member of a later stage without a report may have died of the version.
  for (const std::string& name : std::span(queue.order).subspan(queue.open())) {
    if (!judged.facts.member(name).is_known()) add_absent(name);
  }
  return members;
}

// The next turn may have waited for that member's confirmation, and then begins with the next step.
bool has_any_command_just_ended(const Facts& facts) {
  constexpr Duration kNextStepMax = std::chrono::seconds(2);
  return std::ranges::any_of(facts.members, [&](const auto& entry) {
    const Participant& member = entry.second;
    return member.is_up() && member.report.phase == Phase::soaking && member.phase_age < kNextStepMax;
  });
}

Wait wait_for_silent_members(const JudgedRun& judged, const StageMembers& members, bool is_record_due) {
  const bool is_any_away = !members.away.empty();
  const std::string reason = is_any_away ? some_of(members.away, " does not report", " do not report")
                                         : some_of(members.waiting, " has not begun yet", " have not begun yet");
  const bool is_overdue = std::min(members.quiet_for, judged.facts.records_age) >= kSilenceMax && !is_record_due;
  const bool may_have_paused =
      !is_any_away && has_shutdown_in_trial_within(judged, kCalmBeforeLastTry + kSilenceMax);
  if (!is_overdue || may_have_paused || (!is_any_away && has_any_command_just_ended(judged.facts))) return {reason};
  if (const auto& missed = judged.facts.missed_by_others; !is_any_away && !missed.empty())
    return {reason + ", and members that have restarted are waiting for these: " +
                base::listed(std::vector<std::string>(std::from_range, missed)) +
                "; use `hearsay rollout skip` only for those that are gone",
            Cause::too_few_members};
  // Those that knew may all be gone, and a skip would then end a halt that the operator has never seen.
  std::vector<std::string> unheard = members.away;
  std::erase_if(unheard, [&](const std::string& name) { return judged.facts.member(name).is_known(); });
  if (unheard.empty()) return {reason, Cause::member_silent};
  return {reason + "; the version may have failed on " + base::listed(unheard) + " before this agent started",
          Cause::member_silent};
}

Wait wait_for_further_members(const JudgedRun& judged) {
  if (!judged.is_late && awaits_suspect_group(judged.facts, judged.queue))
    return {
        "it still has a change for some members (--tag) that was being tried when an earlier version was stopped, "
        "and none of those is left to try it; take that change back, start such a member, or let it pass untried "
        "with `hearsay rollout resume --all`",
        Cause::too_few_members};
  if (judged.is_late || !awaits_new_group_member(judged.run.plan.value(), judged.facts))
    return {"further members are being added to the plan"};
  return {"the members that get one of its changes have ended before it had passed, so it waits up to " +
          base::duration_text(kNewGroupMemberWait) + " for a new one"};
}

// An agent that has left, and starts without `join`, takes the running members for down.
bool may_be_outside_cluster(const Facts& facts) {
  const bool has_met_nobody = facts.is_alone && facts.may_predate_start && !facts.has_saved_list;
  return facts.may_have_outdated_plan || has_met_nobody;
}

}  // namespace

Wait wait_for_going_back(const std::string& name) { return {name + " has left or shut down" + kAwaitsGoingBack}; }

Wait wait_for_fleet(const Facts& facts) {
  if (facts.may_have_outdated_plan) return wait_with_outdated_plan(facts);
  if (!facts.misses_members) return wait_with_isolated_members(facts);
  if (facts.missed.empty())
    return {"since its start, this agent is still looking for members of its cluster", Cause::too_few_members};
  return {"since its start, this agent misses half of its cluster or more (" + base::listed(facts.missed) +
              "); it may be cut off, so use `hearsay rollout skip` only for members that are gone",
          Cause::too_few_members};
}

Wait wait_for_plan(const JudgedRun& judged) {
  const Facts& facts = judged.facts;
  const bool is_careful = !judged.run.orders.is_at_once;
  if (is_careful && !facts.unheard.empty())
    return {"these members are down, and may have tried or halted the version before this agent started: " +
                base::listed(facts.unheard) +
                "; start them, and use `hearsay rollout skip` only for those that are gone",
            Cause::member_silent};
  if (!is_any_member_up(facts)) return {kNoMemberIsUp, Cause::too_few_members};
  if (is_careful && facts.awaits_reports)
    return {"it waits for the members that this agent has not heard since its start"};
  return {"it begins in a moment"};
}

Wait wait_for_share(const JudgedRun& judged) {
  const Queue& queue = judged.queue;
  const bool has_counted_share = have_share(queue.counted, judged.facts);
  if (has_counted_share && !queue.missed_bystanders.empty()) return wait_for_bystanders(judged);
  if (queue.counted.empty()) return wait_for_any_member(judged);
  const std::vector<std::string>& names = has_counted_share ? queue.steady : queue.counted;
  if (const auto wait = wait_for_ending_members(judged.facts, names)) return *wait;
  const std::size_t needed = std::max((names.size() + 1) / 2, count_up(names, judged.facts) + 1);
  const char* which = !has_counted_share ? " members"
                      : judged.is_late   ? " members that were there during the stages"
                                         : " members that were there at the write, and have not restarted";
  const char* advice = has_counted_share && !judged.is_late
                           ? "; they may have continued without the others, so use `hearsay rollout skip` "
                             "only for those that are gone"
                           : "";
  return {"it needs " + std::to_string(needed) + " of " + std::to_string(names.size()) + which +
              ", but these are down, cut off or without a sync: " +
              base::listed(those_not_up(names, judged.facts)) + advice,
          Cause::too_few_members};
}

Wait wait_for_other_run(const JudgedRun& judged) {
  if (judged.is_late) return {"it has an untried change for some members, and those wait for the newer version"};
  return {"it has an untried change for some members, and one of those is trying that with the last good version"};
}

// The first rule that fits decides.
Wait wait_in_stage(const JudgedRun& judged, bool is_record_due) {
  for (const std::string& name : judged.queue.head()) {
    if (auto wait = wait_for_hindered_member(judged, name)) return *std::move(wait);
  }
  const StageMembers members = sort_stage_members(judged);
  if (members.applying.size() == 1 && judged.facts.member(members.applying[0]).report.awaits_sync)
    return {members.applying[0] + ": " + judged.facts.member(members.applying[0]).report.note};
  if (!members.applying.empty()) return {some_of(members.applying, " is applying it", " are applying it")};
  if (!members.soaking.empty())
    return {some_of(members.soaking, " has applied it, and is being watched",
                    " have applied it, and are being watched")};
  if (awaits_calm(judged))
    return {"members have shut down while they tried the version, so it pauses for up to " +
            base::duration_text(kCalmBeforeLastTry) + " in case that is a scale-in"};
  for (const std::string& name : members.waiting) {
    if (auto wait = wait_with_excuse(judged, name)) return *std::move(wait);
  }
  if (members.away.empty() && !members.departed.empty())
    return {some_of(members.departed, " has", " have") +
            " left or shut down; the others continue in a few seconds"};
  if (members.away.empty() && !members.stopped.empty())
    return {some_of(members.stopped, " has", " have") + " no sync running; the others continue in a few seconds"};
  if (members.away.empty() && members.waiting.empty()) return wait_for_further_members(judged);
  return wait_for_silent_members(judged, members, is_record_due);
}

std::optional<Wait> wait_for_busy_members(const JudgedRun& judged, const std::set<std::string>& unconfirmed_by) {
  const auto is_not_ready_to_begin = [&](const std::string& name) {
    const Participant& member = judged.facts.member(name);
    return !member.is_up() || member.report.is_held_up || is_trying(member.phase_in(judged.trial));
  };
  if (unconfirmed_by.empty() || std::ranges::any_of(judged.queue.head(), is_not_ready_to_begin))
    return std::nullopt;
  std::vector<std::string> busy(std::from_range, unconfirmed_by);
  std::erase_if(busy, [&](const std::string& name) {
    const Report& report = judged.facts.member(name).report;
    const bool has_no_task = report.fallback.empty() && !is_trying(report.phase);
    return !report.has.empty() || !report.note.empty() || has_no_task;
  });
  if (busy.empty()) return std::nullopt;
  return Wait{"most members must confirm the next turn, but " +
              some_of(busy, " is still running a command", " are still running commands")};
}

// Otherwise writing the last good values would end the alert, and leave a broken machine behind.
std::optional<Wait> wait_at_end(const JudgedRun& judged) {
  if (!judged.facts.is_present_good()) return std::nullopt;
  for (const auto& [name, member] : judged.facts.members) {
    if (member.is_up() && !judged.is_skipped(name) && cannot_take_good(member, judged.facts))
      return Wait{name + " cannot take this version: " + member.report.note, Cause::member_stuck};
  }
  return std::nullopt;
}

std::string remark_on_result(const Run& run) {
  if (!run.plan) return "";
  if (run.plan->order.empty() && run.plan->passed_earlier.empty())
    return "its changes have not passed a stage, because no member was there that gets them";
  if (run.plan->missed_groups.empty()) return "";
  return "one of its changes has not passed a stage, because the members that get it had ended, or were down or "
         "skipped";
}

std::string further_advice(const JudgedRun& judged, Cause cause) {
  std::string advice;
  const bool misses_members = cause == Cause::too_few_members || cause == Cause::member_silent;
  if (misses_members && may_be_outside_cluster(judged.facts))
    advice += "; if this agent had left, and its cluster still runs, use `hearsay join`";
  if (!judged.is_late && !judged.facts.unconfirmed_failure.empty())
    advice += "; " + judged.facts.unconfirmed_failure + ", so consider `hearsay rollout abort`";
  return advice;
}

}  // namespace hearsay::services::rollout
