#include "sim/features/rolled_machine.h"

#include <algorithm>
#include <utility>

#include "base/duration_text.h"
#include "services/rollout/records.h"

namespace hearsay::sim {
namespace {

constexpr Duration kHealthyAtFirst = std::chrono::seconds(1);  // with Flaw::turns_unhealthy
// Longer than any wait for a member that is silent.
constexpr Duration kSlowCommandMax = std::chrono::seconds(20);
constexpr const char* kNoRoom = "no space left on device";

}  // namespace

RolledVersion::Flaw RolledMachine::flaw() const {
  return directory.present.empty() ? RolledVersion::Flaw::none : versions_.at(directory.present).flaw_at(place_);
}

void RolledMachine::add_health(StepRollout& step) const {
  if (agents_.cluster().elapsed() < booted_at) {
    step.unhealthy = "it is booting";
    return;
  }
  const Duration broken_for = agents_.cluster().elapsed() - since_ - kHealthyAtFirst;
  if (flaw() == RolledVersion::Flaw::none || broken_for < Duration{}) return;
  const Duration check_timeout = 2 * agents_.plan().rollout_soak;
  if (hangs_when_broken && flaw() == RolledVersion::Flaw::turns_unhealthy && broken_for < check_timeout) {
    step.health_pending = broken_for;
  } else {
    step.unhealthy = kBrokenService;
  }
}

void RolledMachine::run_boot_script() {
  namespace rollout = services::rollout;
  if (!has_fallback() || directory.present == directory.fallback) return;
  const auto values = agents_.node(place_).read(ReadRolloutVersion{kRolledPrefix, std::string(kLastGoodVersion)});
  const std::string good = values ? rollout::version_of(*values) : "";
  const rollout::BootCourse course = rollout::boot_course(directory.memory, kRolledPrefix, good);
  if (course == rollout::BootCourse::keep) keep_as_fallback();
  if (course != rollout::BootCourse::go_back && course != rollout::BootCourse::start_again) return;
  go_back();
  static_cast<void>(save_memory(rollout::memory_after_going_back(directory.memory)));
}

bool RolledMachine::is_disk_full() const {
  const Duration now = agents_.clock();
  return std::ranges::any_of(agents_.plan().faults, [&](const Fault& fault) {
    return fault.what == Fault::What::full_disk && fault.place == place_ && now > fault.at && now < end_of(fault);
  });
}

bool RolledMachine::are_alike(const std::string& left, const std::string& right) const {
  return versions_.contains(left) && versions_.contains(right) &&
         &versions_.at(left).files_at(place_) == &versions_.at(right).files_at(place_);
}

Result<void> RolledMachine::save_memory(const std::string& memory) {
  if (is_disk_full()) return fail(Errc::io, kNoRoom);
  directory.memory = memory;
  return {};
}

RolledMachine::Readiness RolledMachine::prepare(const std::string& version, const RolloutTask& task) {
  const std::string& good = task.good;
  has_good_version_ = !good.empty();
  const bool is_excluded = version != good && are_alike(version, good);
  const bool is_late_without_change =
      version == good && version != directory.fallback && are_alike(version, directory.fallback);
  if (is_excluded || is_late_without_change) {
    excluded_from_ = version;
  } else if (excluded_from_ == version && version != good) {
    excluded_from_.clear();  // it had not heard of the last good version yet, and now gets a real turn
  }
  Readiness readiness{.is_excluded = is_excluded};
  if (!versions_.contains(version)) return readiness;
  const RolledVersion& rolled = versions_.at(version);
  const std::string& file = rolled.file_of_group();
  const bool is_change = version == good || !versions_.contains(good) || versions_.at(good).file_of_group() != file;
  if (!rolled.has_group() || !(is_change || std::ranges::contains(task.untried_groups, file))) return readiness;
  // Others than the tagged machines may take part if the writer lacked a change for them.
  readiness.all_groups = {file};
  if (rolled.is_in_group(place_)) readiness.groups = readiness.all_groups;
  return readiness;
}

Result<RolledMachine::Applied> RolledMachine::apply(const std::string& version, bool is_trial) {
  if (std::exchange(owes_result_, false)) return Applied::changed;
  if (!agents_.node(place_).read(ReadRolloutVersion{kRolledPrefix, version}))
    return fail(Errc::not_found, "its agent lacks the version");
  if (is_trial && has_good_version_ && !has_files() && !has_fallback() && !is_disk_full())
    directory.fallback = services::rollout::kEmptyVersion;
  if (is_disk_full() && !are_alike(version, directory.present)) {
    unwritten_ = version;
    return Applied::unchanged;
  }
  const Applied applied = run(version);
  owes_result_ = applied == Applied::changed && is_command_running();
  return owes_result_ ? Applied::interrupted : applied;
}

void RolledMachine::maybe_retry() {
  if (!unwritten_.empty() && !is_disk_full()) run(std::string(unwritten_));
}

std::string RolledMachine::error() const {
  if (!unwritten_.empty()) return kNoRoom;
  const bool starts = flaw() == RolledVersion::Flaw::none || flaw() == RolledVersion::Flaw::turns_unhealthy;
  return starts ? "" : "it does not start";
}

void RolledMachine::end_command() {
  command_ends_at_ = {};
  owes_result_ = false;
}

void RolledMachine::start_command() {
  const bool is_slow = agents_.plan().slow_commands && rng_.chance(0.3);
  const Duration takes = is_slow ? rng_.within(kSlowCommandMax) : Duration{};
  since_ = command_ends_at_ = agents_.cluster().elapsed() + takes;
  if (is_slow)
    agents_.say(place_,
                "runs a command for " + base::duration_text(std::chrono::ceil<std::chrono::seconds>(takes)));
}

RolledMachine::Applied RolledMachine::run(const std::string& version) {
  using services::rollout::kEmptyVersion;
  using services::rollout::kLocalVersion;
  unwritten_.clear();
  if (directory.present == version && is_running) return Applied::unchanged;
  const bool has_the_files = are_alike(version, directory.present) && is_running;
  directory.present = version;
  if (has_the_files && version == excluded_from_) {
    agents_.say(place_, "keeps its files for: " + versions_.at(version).value);
    promises_.on_unaffected(place_, version);
    return Applied::unchanged;
  }
  is_running = true;
  agents_.say(place_, "applies: " + versions_.at(version).value);
  if (!has_the_files) start_command();
  const auto before = !has_fallback() || directory.fallback == kEmptyVersion ? FilesBefore::none
                      : directory.fallback == kLocalVersion                  ? FilesBefore::own
                                                                             : FilesBefore::version;
  promises_.on_runs(place_, version == kLocalVersion || version == kEmptyVersion ? "" : version, before);
  if (flaw() == RolledVersion::Flaw::kills_machine &&
      agents_.clock() < versions_.at(version).files_at(place_).deadly_until)
    agents_.later(place_, {}, [this] { agents_.kill_machine(place_); });
  return has_the_files ? Applied::unchanged : Applied::changed;
}

}  // namespace hearsay::sim
