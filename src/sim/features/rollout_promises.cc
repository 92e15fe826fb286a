#include "sim/features/rollout_promises.h"

#include <algorithm>
#include <utility>

#include "base/listed.h"
#include "sim/features/calm.h"

namespace hearsay::sim {

bool has_only_orderly_churn(const ClusterPlan& plan) {
  using What = Fault::What;
  static constexpr What kOrderly[] = {What::leave, What::stop, What::join_storm, What::mass_restart};
  const auto is_orderly = [](const Fault& fault) { return std::ranges::count(kOrderly, fault.what) > 0; };
  return !is_lossy(plan) && std::ranges::all_of(faults_between(plan, {}, plan.duration), is_orderly);
}

void RolloutPromises::note_soaked_machines() {
  for (const auto& [place, machine] : machines_) {
    if (machine.version.empty() || versions_.at(machine.version).flaw_at(place) != RolledVersion::Flaw::none)
      continue;
    if (!machine.is_watched) continue;
    // A machine's clock may run fast by a tenth.
    if (agents_.cluster().elapsed() - machine.since < agents_.plan().rollout_soak * 9 / 10) continue;
    History& history = histories_[machine.version];
    if (const RolledVersion& rolled = versions_.at(machine.version); rolled.is_in_group(place))
      tried_files_.insert(rolled.file_of_group());
    if (machine.turn == MachineLog::Turn::resumed) history.staged.proven.insert(place);
    for (Group* group : {&history.staged, &history.late}) {
      if (group->exposed.erase(place) > 0 || history.at_once.contains(place)) group->proven.insert(place);
    }
  }
}

void RolloutPromises::on_disk_replaced(Place place) {
  machines_[place].printed_halts.clear();
  machines_[place].has_lost_disk = true;
}

void RolloutPromises::on_told_good(Place place, const std::string& version) {
  machines_[place].printed_good.insert(version);
  if (!version.empty()) machines_[place].has_lost_disk = false;
}

bool RolloutPromises::has_cluster_begun_again(Place observer) const {
  return std::ranges::all_of(machines_, [&](const auto& entry) {
    const auto& [place, machine] = entry;
    const bool is_new =
        place >= agents_.plan().nodes && machine.printed_good.size() == machine.printed_good.count("");
    // A wiped agent learns of others from its seed. If that is wiped too, a machine that is cut off from it is the
    // same as one that is down.
    constexpr Place kSeed = 0;
    const bool is_hidden = machines_.at(kSeed).has_lost_disk &&
                           agents_.cluster().network().is_blocked(place, kSeed) &&
                           machines_.at(observer).has_lost_disk && !agents_.node(observer).member(name_of(place));
    return !agents_.cluster().is_up(place) || is_hidden || machine.has_lost_disk || is_new;
  });
}

void RolloutPromises::on_runs(Place place, const std::string& version, FilesBefore before) {
  const bool had_none = before == FilesBefore::none;
  note_soaked_machines();
  MachineLog& machine = machines_[place];
  if (!machine.version.empty() && versions_.at(machine.version).flaw_at(place) == RolledVersion::Flaw::none) {
    for (Group* group : histories_[machine.version].groups()) group->exposed.erase(place);
  }
  machine.version = version;
  machine.was_barred_in_turn = false;
  machine.turn = MachineLog::Turn::usual;
  machine.since = agents_.cluster().elapsed();
  if (version.empty()) return;
  History& history = histories_[version];
  // The initial value may have been overwritten before any agent was ready.
  const bool has_nothing_run =
      std::ranges::all_of(histories_, [](const auto& entry) { return entry.second.ran.empty(); });
  const bool is_new = before != FilesBefore::version;
  if (versions_.at(version).is_initial || has_nothing_run || (is_new && has_cluster_begun_again(place)))
    history.is_first = true;
  const bool is_again = !history.ran.insert(place).second;
  if (history.is_first && is_new) history.at_once.insert(place);
  if (history.is_first) tried_files_.insert(versions_.at(version).file_of_group());
  if (history.at_once.contains(place)) return;
  const bool is_good = machine.printed_good.contains(version);
  if (is_good) check_untried_file(place, version);
  check_other_version(place, version);
  Group& group = is_good ? history.late : history.staged;
  if (versions_.at(version).flaw_at(place) == RolledVersion::Flaw::none && is_good && (is_again || had_none))
    group.proven.insert(place);
  // Going back takes no turn, and neither do the first files of a machine once they have worked elsewhere.
  if (is_good && (is_again || had_none)) return;
  if (history.staged.proven.contains(place)) return;
  group.exposed.insert(place);
  check_turn(place, version);
}

// It proves nothing about the version, and needs no turn.
void RolloutPromises::on_unaffected(Place place, const std::string& version) {
  note_soaked_machines();
  machines_[place].version = version;
  machines_[place].turn = MachineLog::Turn::usual;
  histories_[version].ran.insert(place);
}

void RolloutPromises::check_limit(Place place, const std::string& version, const Group& group, std::size_t allowed,
                                  const char* promise) {
  if (group.exposed.size() <= allowed) return;
  std::vector<std::string> names;
  for (const Place exposed : group.exposed) names.push_back(name_of(exposed));
  agents_.found(place, promise,
                base::listed(names) + " have had \"" + versions_.at(version).value + "\", and it has worked on " +
                    std::to_string(group.proven.size()));
}

void RolloutPromises::check_untried_file(Place place, const std::string& version) {
  const RolledVersion& rolled = versions_.at(version);
  if (!rolled.is_in_group(place) || has_tried_file(rolled)) return;
  Group& group = histories_[version].first_in_group;
  group.exposed.insert(place);
  check_limit(place, version, group, 1, "new machines take turns with a change that no member has tried");
}

// After an accident, a machine that nobody can see may still have the other version.
void RolloutPromises::check_other_version(Place place, const std::string& version) {
  const RolledVersion& rolled = versions_.at(version);
  if (!rolled.is_in_group(place) || has_tried_file(rolled) || !has_only_orderly_churn(agents_.plan())) return;
  for (const auto& [other, machine] : machines_) {
    if (other == place || machine.version.empty() || !rolled.is_in_group(other)) continue;
    const RolledVersion& its = versions_.at(machine.version);
    if (its.good_before == &rolled || rolled.good_before == &its)
      agents_.found(place, "an untried change is on one machine at a time",
                    name_of(other) + " has \"" + its.value + "\" while this one gets \"" + rolled.value + "\"");
  }
}

void RolloutPromises::check_turn(Place place, const std::string& version) {
  const History& history = histories_[version];
  const Group& group = machines_[place].printed_good.contains(version) ? history.late : history.staged;
  const RolledVersion& rolled = versions_.at(version);
  const std::size_t allowed = group.proven.empty() ? 1 : group.proven.size() < 3 ? 2 : SIZE_MAX;
  check_limit(place, version, group, allowed, "a version stays in its stage until it has passed there");
  const bool is_file_unchanged = rolled.good_before != nullptr && has_tried_file(rolled);
  Group with_file = group;
  for (std::set<Place>* places : {&with_file.exposed, &with_file.proven})
    std::erase_if(*places, [&](Place other) { return !rolled.is_in_group(other); });
  if (with_file.proven.empty() && !is_file_unchanged)
    check_limit(place, version, with_file, 1, "a change for some members has a first stage among them");
}

void RolloutPromises::on_started(Place place) { machines_[place].up_since = agents_.clock(); }

// A machine that is shut down during its turn has found nothing, so the next one takes its place.
void RolloutPromises::on_shutdown(Place place) {
  note_soaked_machines();
  for (Group* group : histories_[machines_[place].version].groups()) group->exposed.erase(place);
}

void RolloutPromises::on_unwatched(Place place) {
  note_soaked_machines();
  machines_[place].is_watched = false;
}

void RolloutPromises::on_watched(Place place) {
  MachineLog& machine = machines_[place];
  if (!std::exchange(machine.is_watched, true)) machine.since = agents_.cluster().elapsed();
}

// Like a shutdown, but the next machine must have waited until now.
void RolloutPromises::on_unwatched_turn_over(Place place, const std::string& version) {
  MachineLog& machine = machines_[place];
  if (machine.version == version && histories_[version].staged.exposed.contains(place))
    machine.turn = MachineLog::Turn::resumed;
  for (Group* group : histories_[version].groups()) group->exposed.erase(place);
}

void RolloutPromises::check_time_without_agent(Place place, Duration away_for) {
  // The others give its turn away after this time.
  constexpr Duration kUnwatchedMax = std::chrono::seconds(12);
  const std::string& version = machines_[place].version;
  if (away_for < kUnwatchedMax || version.empty() || histories_[version].at_once.contains(place)) return;
  agents_.found(place, "a sync without its agent takes back a version that is on trial",
                "it still has \"" + versions_.at(version).value + "\"");
}

void RolloutPromises::on_barred(Place place) {
  note_soaked_machines();
  MachineLog& machine = machines_[place];
  if (histories_[machine.version].staged.exposed.contains(place) || machine.turn == MachineLog::Turn::resumed)
    machine.turn = MachineLog::Turn::interrupted;
  machine.was_barred_in_turn = histories_[machine.version].staged.exposed.contains(place);
  // The refused step has told its agent if the version has already failed.
  const bool has_failed = !machine.version.empty() &&
                          versions_.at(machine.version).flaw_at(place) == RolledVersion::Flaw::does_not_start;
  if (!has_failed) on_shutdown(place);
  machine.up_since = Duration::max();
}

// Its turn has found the flaw after all, so no other machine may take its place.
void RolloutPromises::on_broken_while_barred(Place place) {
  const MachineLog& machine = machines_[place];
  if (machine.was_barred_in_turn) histories_[machine.version].staged.exposed.insert(place);
}

// The time in which it was barred proves nothing, because nobody has watched it.
void RolloutPromises::on_allowed_again(Place place) {
  MachineLog& machine = machines_[place];
  if (machine.turn != MachineLog::Turn::interrupted) return;
  machine.turn = MachineLog::Turn::resumed;
  machine.since = agents_.cluster().elapsed();
}

// The operator has decided to try it again.
void RolloutPromises::on_order(const std::string& version) {
  History& history = histories_[version];
  history.has_orders = true;
  for (Group* group : history.groups())
    std::erase_if(group->exposed,
                  [&](Place place) { return versions_.at(version).flaw_at(place) != RolledVersion::Flaw::none; });
}

void RolloutPromises::on_status(Place place, const Rollout& rollout) {
  note_soaked_machines();
  if (!versions_.contains(rollout.version)) return;
  const History& history = histories_[rollout.version];
  for (const Rollout::Member& row : rollout.members) {
    const auto is_it = [&](Place other) { return name_of(other) == row.name; };
    const bool is_said_to_have_it = row.version == rollout.version || row.status == Rollout::MemberState::passed;
    if (is_said_to_have_it && std::ranges::none_of(history.ran, is_it))
      agents_.found(place, "the status of a rollout shows what members have done",
                    row.name + " never ran " + versions_.at(rollout.version).value);
    if (row.status == Rollout::MemberState::passed && std::ranges::any_of(history.at_once, is_it) &&
        std::ranges::none_of(history.staged.proven, is_it))
      agents_.found(place, "no member applies a version unwatched",
                    row.name + " has passed without a soak with " + versions_.at(rollout.version).value);
  }
  check_stage(place, rollout);
  check_halt(place, rollout);
  check_pace(place, rollout);
  if (rollout.good == rollout.version) check_success(place, rollout);
}

// The stage of a halt tells the operator how many machines the version may have harmed.
void RolloutPromises::check_stage(Place place, const Rollout& rollout) {
  if (rollout.state != Rollout::State::halted || rollout.version == rollout.good) return;
  const std::size_t proven = histories_[rollout.version].staged.proven.size();
  const std::uint32_t reached = proven == 0 ? 1 : proven < 3 ? 2 : 3;
  if (rollout.stage > reached)
    agents_.found(place, "the status of a rollout shows what members have done",
                  "it has worked on " + std::to_string(proven) + ", but is " + rollout.line());
}

void RolloutPromises::check_halt(Place place, const Rollout& rollout) {
  const RolledVersion& version = versions_.at(rollout.version);
  std::set<std::string>& printed = machines_[place].printed_halts;
  if (rollout.state == Rollout::State::halted) {
    printed.insert(rollout.version);
    // The file cannot be blamed before its group has had a machine.
    if (std::ranges::any_of(machines_, [&](const auto& entry) { return version.is_in_group(entry.first); }))
      halted_files_.insert(version.file_of_group());
    if (version.is_flawless() && has_only_orderly_churn(agents_.plan()))
      agents_.found(place, "ordinary churn halts no rollout", rollout.line());
  } else if (rollout.cause != Rollout::Cause::incomplete && printed.contains(rollout.version) &&
             !histories_[rollout.version].has_orders) {
    agents_.found(place, "only an operator or a new version ends a halt", version.value + " is " + rollout.line());
  }
}

// A real autoscaler never stops, so it is not enough that a rollout ends after the last replacement.
void RolloutPromises::check_pace(Place place, const Rollout& rollout) {
  // An agent that has just joined must first ask the others who has shut down.
  constexpr Duration kBlockedMax = std::chrono::seconds(10);
  const Duration limit = agents_.plan().rollout_max;
  if (limit == Duration{} || !versions_.at(rollout.version).is_flawless()) return;
  History& history = histories_[rollout.version];
  const Duration now = agents_.clock();
  std::optional<Duration>& blocked_since = machines_[place].blocked_since;
  const bool is_blocked = rollout.state == Rollout::State::blocked && rollout.cause != Rollout::Cause::incomplete;
  blocked_since = is_blocked ? std::optional(blocked_since.value_or(now)) : std::nullopt;
  const bool is_overdue = !history.is_done && now > history.written_at + limit;
  const bool stays_blocked = blocked_since && now > *blocked_since + kBlockedMax;
  if ((is_overdue || stays_blocked) && !std::exchange(history.is_held_up, true))
    agents_.found(place, "replaced machines do not hold up a good version", rollout.line());
}

bool RolloutPromises::has_halted_file(const RolledVersion& version) const {
  if (version.good_before == nullptr) return version.halted_before != nullptr;
  return halted_files_.contains(version.file_of_group());
}

bool RolloutPromises::has_passed_in_group(const std::string& version) {
  return std::ranges::any_of(histories_[version].staged.proven,
                             [&](Place place) { return versions_.at(version).is_in_group(place); });
}

void RolloutPromises::check_success(Place place, const Rollout& rollout) {
  History& history = histories_[rollout.version];
  const RolledVersion& version = versions_.at(rollout.version);
  if (std::exchange(history.is_done, true) || history.is_first) return;
  const bool has_worked_since = version.good_before != nullptr && has_tried_file(version);
  if (version.halted_before != nullptr && !has_passed_in_group(rollout.version) && !has_worked_since)
    agents_.found(place, "a halted change does not become good with other changes",
                  version.value + " has worked on no member of its group");
  // The machines that have run from the beginning, and whose role and tags let them take part. Those that have
  // passed are members in any case, however often they have restarted.
  std::size_t steady = 0;
  for (const auto& [other, machine] : machines_) {
    // Behind a cut, the machine itself does not hear that it is barred. The status lags behind the end of a bar.
    const auto barred = agents_.last_barred.find(other);
    const bool is_barred =
        barred != agents_.last_barred.end() && agents_.clock() - barred->second < std::chrono::seconds(5);
    const bool has_stayed =
        !is_barred && version.is_for(other) && machine.up_since == Duration{} && agents_.runs(other);
    if (other < agents_.plan().nodes && (has_stayed || history.staged.proven.contains(other))) ++steady;
  }
  const std::size_t proven = history.staged.proven.size();
  if (proven == 0 || 2 * proven < steady)
    agents_.found(place, "a rollout is done only if half of the members have passed",
                  version.value + " has worked on " + std::to_string(proven) + " of " + std::to_string(steady));
}

std::string RolloutPromises::disagreement(const std::vector<Place>& together, const Rollout& rollout) {
  if (!versions_.contains(rollout.version)) return {};
  const RolledVersion& present = versions_.at(rollout.version);
  const bool is_halted = rollout.state == Rollout::State::halted;
  const bool may_stay_halted = !present.is_flawless();
  const bool is_for_nobody = std::ranges::none_of(together, [&](Place place) { return present.is_for(place); });
  const bool lacks_group = has_halted_file(present) &&
                           std::ranges::none_of(together, [&](Place place) { return present.is_in_group(place); });
  if ((is_for_nobody || lacks_group) && rollout.cause == Rollout::Cause::too_few_members) return {};
  if (rollout.state != Rollout::State::done && !(is_halted && may_stay_halted))
    return "the rollout of \"" + present.value + "\" is " + rollout.line();
  for (const Place place : together) {
    const MachineLog& machine = machines_[place];
    if (!is_halted && machine.printed_halts.contains(rollout.version) && !histories_[rollout.version].has_orders)
      return name_of(place) + " has shown a halt that others do not show";
    const bool has_it = machine.version == rollout.version;
    if (!is_halted && !has_it) return name_of(place) + " lacks \"" + present.value + "\", which is done";
    if (!is_halted && present.flaw_at(place) != RolledVersion::Flaw::none)
      return "\"" + present.value + "\" fails on " + name_of(place) + ", but is done";
  }
  return {};
}

}  // namespace hearsay::sim
