#include "services/rollout/queue.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>

#include "services/rollout/late_ends.h"
#include "services/rollout/stages.h"

namespace hearsay::services::rollout {
namespace {

constexpr std::size_t kRanks = 4;

// Members that are equally far keep their order.
std::size_t progress_rank(Phase phase) {
  if (phase == Phase::passed) return 0;
  if (phase == Phase::announced) return 2;
  return phase == Phase::waiting ? 3 : 1;
}

// Those that count by this plan, with or without a place.
std::set<std::string> listed_members(const Plan& plan) {
  std::set<std::string> names = plan.absent;
  names.insert(plan.order.begin(), plan.order.end());
  return names;
}

void count_former_participants(Queue& queue, const Facts& facts, const Run& run) {
  if (facts.former.empty()) return;
  std::set<std::string> counted(queue.counted.begin(), queue.counted.end());
  for (const std::string& name : facts.former) {
    if (!run.orders.skipped.contains(name) && !(run.plan && run.plan->gone.contains(name))) counted.insert(name);
  }
  queue.counted.assign(counted.begin(), counted.end());
}

// Members that the version is not for pass without a soak, which must not open a stage for the others. So they
// catch up only while no other late member is waiting.
void postpone_excluded_members(Queue& queue, const Facts& facts) {
  const std::string trial = facts.good.trial();
  const auto is_excluded = [&](const std::string& name) {
    return facts.member(name).report.excluded == facts.good.version;
  };
  const bool is_other_waiting = std::ranges::any_of(queue.order, [&](const std::string& name) {
    const Participant& member = facts.member(name);
    return !is_excluded(name) && !member.report.is_held_up && member.phase_in(trial) != Phase::passed;
  });
  // One whose files change all the same is in a real trial, and holds its place until that is over.
  const auto can_wait = [&](const std::string& name) {
    const Phase phase = facts.member(name).phase_in(trial);
    return is_excluded(name) && (!has_begun(phase) || phase == Phase::passed);
  };
  if (is_other_waiting) std::erase_if(queue.order, can_wait);
}

// Excluded members take no turns, but they write plans, and give the version to new machines. So if all others were
// away, only they know what has happened meanwhile.
std::vector<std::string> steady_excluded_members(const Facts& facts) {
  std::vector<std::string> names;
  for (const auto& [name, started] : facts.present.plan.value().excluded) {
    const Participant& member = facts.member(name);
    const bool has_stayed = member.is_known() && member.report.started <= started && is_counted(member, {});
    const bool is_missed = facts.former.contains(name) || facts.unheard_excluded.contains(name);
    if ((has_stayed || is_missed) && !facts.is_skipped(name)) names.push_back(name);
  }
  return names;
}

// The plan may then come from the disk of an agent without a sync, and be as old as that agent's last run.
bool have_all_bystanders_been_away(const Facts& facts) {
  const auto is_in = [&](Bystander::State state) {
    return [&facts, state](const auto& entry) {
      return entry.second.state == state && facts.present.plan.value().bystanders.contains(entry.first);
    };
  };
  return std::ranges::none_of(facts.bystanders, is_in(Bystander::State::steady)) &&
         (std::ranges::any_of(facts.bystanders, is_in(Bystander::State::restarted)) ||
          std::ranges::any_of(facts.bystanders, is_in(Bystander::State::awaited)));
}

// Those that have restarted cannot vouch for the time in which they were down themselves.
std::vector<std::string> missed_bystanders(const Facts& facts) {
  std::vector<std::string> missed;
  std::size_t steady = 0;
  for (const auto& [name, bystander] : facts.bystanders) {
    if (!facts.present.plan.value().bystanders.contains(name) || facts.is_skipped(name)) continue;
    if (bystander.state == Bystander::State::steady) ++steady;
    if (bystander.state == Bystander::State::down || bystander.state == Bystander::State::awaited)
      missed.push_back(name);
  }
  if (steady > missed.size()) missed.clear();
  return missed;
}

// Once a member runs the version, it is watched, so no other part of the cluster can begin without it.
void find_steady_members(Queue& queue, const Facts& facts) {
  const std::string trial = facts.present.trial();
  const auto is_trying_it = [&](const std::string& name) { return is_trying(facts.member(name).phase_in(trial)); };
  if (std::ranges::any_of(queue.order, is_trying_it)) return;
  const Plan& plan = facts.present.plan.value();
  const std::set<std::string> listed = listed_members(plan);
  const auto is_back = [&](const std::string& name) {
    const Participant& member = facts.member(name);
    // It had shut down, so it does not count for those that have not seen it return.
    const bool is_back_from_shutdown = member.report.is_resumed() && !listed.contains(name);
    return member.is_up() && (is_back_from_shutdown || has_returned(facts, name));
  };
  const bool is_any_back = std::ranges::any_of(queue.counted, is_back);
  // Those that ran while others were shut down may never have heard of it, so it cannot vouch for that time.
  const auto is_newcomer = [&](const std::string& name) {
    return (plan.added.contains(name) || !listed.contains(name)) && facts.member(name).is_up();
  };
  // One that was there after the write may have taken the version to the other side of a partition.
  const bool is_any_cut_off = std::ranges::any_of(queue.order, [&](const std::string& name) {
    const Presence presence = facts.member(name).presence;
    return (presence == Presence::down || presence == Presence::unsure) && !plan.suspects.contains(name);
  });
  const auto is_steady = [&](const std::string& name) {
    return !is_back(name) && !((is_any_back || is_any_cut_off) && is_newcomer(name));
  };
  std::ranges::remove_copy_if(queue.counted, std::back_inserter(queue.original), is_newcomer);
  if (queue.original.empty() && have_all_bystanders_been_away(facts)) {
    queue.steady = steady_excluded_members(facts);
    if (!queue.steady.empty()) return;
  }
  std::ranges::copy_if(queue.counted, std::back_inserter(queue.steady), is_steady);
  if (is_any_back && queue.steady.empty()) queue.steady = steady_excluded_members(facts);
  queue.were_all_away = is_any_back && queue.steady.empty();
  if (queue.were_all_away) queue.missed_bystanders = missed_bystanders(facts);
}

std::set<std::string> members_passed_earlier(const Queue& queue, const Facts& facts) {
  const Run& run = facts.present;
  const std::string trial = run.trial();
  std::set<std::string> names = run.plan.value().passed_earlier;
  for (const std::string& name : queue.order) {
    const Participant& member = facts.member(name);
    if (member.phase_in(trial) == Phase::passed) {
      names.erase(name);
    } else if (has_ever_passed(member, run)) {
      names.insert(name);
    }
  }
  return names;
}

// How many of Queue::passed it took to open the present stage. REQUIRES: that is not the first.
std::size_t passes_before_stage(const Queue& queue) {
  const std::size_t before = queue.ends[queue.stage() - 2];
  return before - std::min(queue.passed_earlier.size(), before - 1);
}

// Sorts the queue, and fills in its numbers.
void arrange(Queue& queue, const Facts& facts, const Run& run, const std::string& stages) {
  const std::string trial = run.trial();
  const auto phase_of = [&](const std::string& name) { return facts.member(name).phase_in(trial); };
  const auto rank_of = [&](const std::string& name) -> std::size_t {
    if (was_replaced_before_halt(run, name)) return 1;
    // After a halt, those that had passed are waiting again.
    if (run.halt)
      return facts.member(name).report.tried == run.version || facts.member(name).wiped_in == trial ? 0 : 1;
    return progress_rank(phase_of(name));
  };
  std::array<std::vector<std::string>, kRanks> by_rank;
  for (std::string& name : queue.order) by_rank[rank_of(name)].push_back(std::move(name));
  queue.order.clear();
  for (std::vector<std::string>& names : by_rank) std::ranges::move(names, std::back_inserter(queue.order));
  const std::string stages_in_force = run.orders.is_at_once ? "100%" : stages;
  queue.ends = stage_ends(stages_in_force, queue.order.size());
  queue.groups = Groups(facts, run, queue.order, stages_in_force);
  std::vector<Duration> passed_ago;
  for (const std::string& name : queue.order) {
    const Phase phase = phase_of(name);
    if (has_begun(phase)) ++queue.begun;
    if (phase == Phase::passed) passed_ago.push_back(facts.member(name).phase_age);
  }
  queue.passed = passed_ago.size();
  std::ranges::sort(passed_ago, std::greater());
  queue.stage_age = queue.stage() == 1 ? facts.version_age : passed_ago[passes_before_stage(queue) - 1];
  queue.reachable = count_up(queue.counted, facts);
  queue.has_share = have_share(queue.counted, facts) && (queue.steady.empty() || have_share(queue.steady, facts)) &&
                    queue.missed_bystanders.empty();
}

}  // namespace

std::size_t count_up(const std::vector<std::string>& names, const Facts& facts) {
  return static_cast<std::size_t>(
      std::ranges::count_if(names, [&](const std::string& name) { return facts.member(name).is_up(); }));
}

bool have_share(const std::vector<std::string>& names, const Facts& facts) {
  const std::size_t up = count_up(names, facts);
  return 2 * up > names.size() || (up > 0 && 2 * up == names.size() && facts.sees_writer);
}

std::uint32_t Queue::stage_at(std::size_t place) const {
  const auto earlier = static_cast<std::size_t>(std::ranges::upper_bound(ends, place) - ends.begin());
  return static_cast<std::uint32_t>(std::min(earlier + 1, ends.size()));
}

bool has_ever_passed(const Participant& member, const Run& run) {
  const Report& report = member.report;
  return (report.phase == Phase::passed || report.passed == run.version) && report.trial == run.trial();
}

bool is_counted(const Participant& member, Duration version_age) {
  if (member.may_be_up()) return member.is_known();
  return member.presence != Presence::departed && member.presence != Presence::removed && !member.is_replaced &&
         member.absent_for < version_age + kAbsenceCounted;
}

bool is_in_fleet(const Facts& facts, const std::string& name) {
  const Participant& member = facts.member(name);
  const bool has_left_for_good = member.end && member.end->has_left;
  const bool may_count_again = member.is_barred && member.absent_for < kAbsenceCounted && !has_left_for_good;
  return member.is_known() && (is_counted(member, {}) || may_count_again) &&
         (member.is_up() || !facts.is_skipped(name));
}

bool has_returned(const Facts& facts, const std::string& name) {
  const Plan& plan = facts.present.plan.value();
  if (plan.returned.contains(name)) return true;
  const Participant& member = facts.member(name);
  if (const auto noted = plan.started.find(name); noted != plan.started.end())
    return member.report.started > noted->second;
  // The plan names no run of a member that has no place.
  return plan.absent.contains(name) && !plan.added.contains(name) && member.is_younger_than_version;
}

bool may_have_forgotten_trial(const Facts& facts, const std::string& name) {
  const auto& plan = facts.present.plan;
  if (!plan || !plan->started.contains(name)) return false;
  const Participant& member = facts.member(name);
  const bool has_tried_again = member.report.tried == plan->version;
  return !has_tried_again &&
         std::min(member.report.first_start(), member.known_since_start) > plan->started.at(name);
}

Queue planned_queue(const Facts& facts) {
  const Run& run = facts.present;
  const Plan& plan = run.plan.value();
  const std::string trial = run.trial();
  Queue queue;
  std::set<std::string> placed = run.orders.skipped;
  for (const std::string& name : plan.order) {
    if (placed.insert(name).second) queue.order.push_back(name);
  }
  for (const auto& [name, member] : facts.members) {
    const bool is_gone = member.has_departed() || (plan.gone.contains(name) && !member.is_up());
    if (is_gone || run.orders.skipped.contains(name) || member.report.excluded == run.version) continue;
    // It has begun by another edition of the plan. Nobody else may take its turn.
    if (is_trying(member.phase_in(trial)) && placed.insert(name).second) queue.order.push_back(name);
    const bool is_listed = placed.contains(name) || plan.absent.contains(name);
    if (is_listed ? member.presence != Presence::removed : is_counted(member, facts.version_age))
      queue.counted.push_back(name);
  }
  count_former_participants(queue, facts, run);
  find_steady_members(queue, facts);
  queue.passed_earlier = members_passed_earlier(queue, facts);
  arrange(queue, facts, run, plan.stages);
  return queue;
}

bool is_behind(const Report& report, const Facts& facts) {
  const std::string& good = facts.good.version;
  if (report.format < kReportFormat || good.empty() || report.fallback.empty() || report.passed == good)
    return false;
  return report.fallback != good || report.is_unproven;
}

bool cannot_take_good(const Participant& member, const Facts& facts) {
  const Report& report = member.report;
  if (!report.has.empty() || report.note.empty()) return false;
  if (report.is_held_up) return report.is_stuck && (report.is_new || !is_behind(report, facts));
  return report.phase == Phase::waiting && !is_behind(report, facts);
}

Queue late_queue(const Facts& facts) {
  const Run& run = facts.good;
  const std::string trial = run.trial();
  // Otherwise each newer version would pass the unfinished turn on to another member.
  const auto keeps_turn = [&](const std::string& name) {
    return facts.is_good(facts.member(name).report.postponed);
  };
  Queue queue;
  for (const auto& [name, member] : facts.members) {
    if (run.orders.left_out.contains(name)) continue;
    const bool is_excused = run.orders.skipped.contains(name) || (run.plan && run.plan->gone.contains(name));
    if (member.is_up() || (!is_excused && is_counted(member, {}))) queue.counted.push_back(name);
    const Report& report = member.report;
    const bool tries_another = has_begun(report.phase) && report.trial != trial;
    const bool is_there = member.may_be_up() || (member.is_going_back_from(trial) && report.is_late);
    if (!is_there || (tries_another && !keeps_turn(name)) || report.is_new) continue;
    if (is_behind(report, facts) || (report.is_late && member.phase_in(trial) == Phase::passed))
      queue.order.push_back(name);
  }
  postpone_excluded_members(queue, facts);
  count_former_participants(queue, facts, run);
  if (run.plan && !queue.order.empty())
    std::ranges::set_intersection(queue.counted, listed_members(*run.plan), std::back_inserter(queue.steady));
  std::stable_partition(queue.order.begin(), queue.order.end(), keeps_turn);
  // One that cannot begin yet must not hold up the others.
  std::stable_partition(queue.order.begin(), queue.order.end(),
                        [&](const std::string& name) { return !facts.member(name).report.is_held_up; });
  arrange(queue, facts, run, run.plan ? run.plan->stages : common_stages(facts));
  queue.late_ends = counted_late_ends(facts);
  return queue;
}

bool was_replaced_before_halt(const Run& run, const std::string& name) {
  const bool is_halted_in_stage = run.halt && run.halt->stage != 0;
  return is_halted_in_stage && run.halt->member != name && run.plan && run.plan->interrupted.contains(name);
}

std::vector<std::string> stranded_members(const Facts& facts, const Queue& queue) {
  const Run& run = facts.present;
  if (facts.is_present_good() || !run.plan || !queue.counted.empty()) return {};
  std::vector<std::string> names;
  std::ranges::copy_if(run.orders.skipped, std::back_inserter(names), [&](const std::string& name) {
    const Participant& member = facts.member(name);
    return member.is_up() && member.report.excluded != run.version && !run.orders.left_out.contains(name);
  });
  return names;
}

bool is_only_for_others(const Facts& facts, const Queue& queue) {
  if (!queue.order.empty() || !queue.counted.empty()) return false;
  std::vector<std::string> excluded;
  for (const auto& [name, member] : facts.members) {
    const bool counts = is_counted(member, facts.version_age) && !facts.is_skipped(name);
    if (counts && member.report.excluded == facts.present.version) excluded.push_back(name);
  }
  return have_share(excluded, facts);
}

std::string common_stages(const Facts& facts) {
  std::map<std::string, std::ptrdiff_t> votes;
  for (const auto& [name, member] : facts.members) {
    if (member.is_known()) votes[member.report.stages] += member.is_up() ? 1 : 0;
  }
  const auto best = std::ranges::min_element(votes, {}, [&](const auto& vote) {
    return std::pair(-vote.second, stage_ends(vote.first, facts.members.size()));
  });
  return best == votes.end() ? "" : best->first;
}

}  // namespace hearsay::services::rollout
