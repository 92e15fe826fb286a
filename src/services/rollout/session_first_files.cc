// The part of a session that gives a new machine its first files. It has nothing that a turn would protect, and an
// autoscaler is waiting for it. So it takes the last good version at once, unless a part of that is untried
// (untried_groups.h).
#include <algorithm>

#include "services/rollout/groups.h"
#include "services/rollout/session.h"

namespace hearsay::services::rollout {

bool Session::has_no_files() const {
  return report_.fallback == kEmptyVersion ||
         (report_.fallback.empty() && report_.tried.empty() && report_.has.empty());
}

void Session::maybe_take_first_files(const Input& in) {
  if (has_missed_first_files(in)) {
    move(in, Event::withdrawal);
    return in.facts.untried_groups.empty() ? take_first_files(in) : wait_without_files();
  }
  if (has_only_failed_files(in) && !in.facts.untried_groups.empty()) return wait_with_failed_files();
  // A boot script has fetched them, or it has taken another version for the first one.
  if (report_.fallback.empty() && !has_no_files()) return take_first_files(in);
  const bool is_idle = report_.phase == Phase::waiting || report_.phase == Phase::announced;
  if (!has_no_files() || !is_idle || !report_.passed.empty()) return;
  if (needs_no_turn(in)) {
    forget_lost_groups(in);
    move(in, Event::withdrawal);
    take_first_files(in);
  } else if (report_.fallback.empty() && in.is_prepared_for(in.facts.good.version)) {
    wait_without_files();
  }
}

bool Session::needs_no_turn(const Input& in) const {
  const Facts& facts = in.facts;
  const StepRollout& step = in.step;
  if (report_.fallback == kEmptyVersion && facts.good.orders.left_out.contains(self_)) return false;
  const bool names_no_groups = !step.prepared && step.groups.empty();
  if (facts.untried_groups.empty() || names_no_groups) return true;
  const auto is_untried = [&](const std::string& name) { return facts.untried_groups.contains(name); };
  const bool has_found_groups = step.not_ready.empty() || !step.all_groups.empty();
  return in.is_prepared_for(facts.good.version) && has_found_groups &&
         std::ranges::none_of(step.groups, is_untried);
}

// It may have lost a tag while it waited. Its pass would then count for a change that it does not get.
void Session::forget_lost_groups(const Input& in) {
  const std::string& good = in.facts.good.version;
  if (!in.is_prepared_for(good)) return;
  const std::set<std::string> own = group_ids(good, in.step.groups);
  std::erase_if(report_.groups, [&](const std::string& id) { return id.starts_with(good) && !own.contains(id); });
}

// Its program has yet to say whether it is in an untried group.
bool Session::awaits_own_groups(const Input& in) const {
  return report_.fallback.empty() && has_no_files() && !in.facts.good.version.empty();
}

// From now on it is a late member.
void Session::wait_without_files() {
  report_.has = report_.fallback = kEmptyVersion;
  report_.is_unproven = true;
}

// It has tried versions while there was no good one, and none of them has worked here.
bool Session::has_only_failed_files(const Input& in) const {
  return report_.fallback.empty() && !report_.tried.empty() && !in.facts.is_good(report_.tried);
}

// From now on it is a late member, like one that had files of its own.
void Session::wait_with_failed_files() {
  report_.fallback = kLocalVersion;
  if (!is_trying(report_.phase)) report_.has = kLocalVersion;
  report_.is_unproven = true;
}

// The script has said nothing about the service, which starts only now.
void Session::follow_boot_script(const Input& in) {
  has_boot_script_fetched_ = true;
  was_ever_healthy_ = false;
  was_healthy_.reset();
  running_since_ = in.now;
  const bool is_step_of_sync = !in.step.process.empty();
  if (is_step_of_sync) report_.awaits_sync = false;
}

bool Session::is_taking_first_files() const {
  return has_taken_good_ && report_.is_new && report_.phase == Phase::applying;
}

// Another version has become the last good one before it had fetched its first files, so the cluster has them no
// more.
bool Session::has_missed_first_files(const Input& in) const {
  return is_taking_first_files() && in.step.done.empty() && !has_boot_script_fetched_ &&
         !in.facts.is_good(report_.tried);
}

void Session::take_first_files(const Input& in) {
  report_.fallback = in.facts.good.version;
  report_.is_unproven = true;
  has_taken_good_ = report_.phase == Phase::waiting;  // otherwise it has taken another version for the first one
  begin_without_turn(in, in.facts.good);
}

// If the commands fail with the last good version, the machine is probably still booting. In a turn, their first
// failure would halt the next version.
bool Session::awaits_first_commands(const Input& in) const {
  const bool is_in_first_turn =
      report_.fallback == kEmptyVersion && report_.is_late && report_.phase == Phase::applying;
  return (is_taking_first_files() || is_in_first_turn) && in.step.not_ready.empty() &&
         in.now - since_ < recovery_time(in.step) && !in.facts.shown().orders.is_at_once;
}

}  // namespace hearsay::services::rollout
