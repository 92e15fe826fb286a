// The words and checks of hearsay/rollouts.h.
#include <algorithm>
#include <array>

#include "hearsay/rollouts.h"
#include "services/rollout/records.h"
#include "services/rollout/stages.h"

namespace hearsay {
namespace {

// With the line that each takes in a report.
std::size_t bytes_of(const std::vector<std::string>& names) {
  constexpr std::size_t kLineBytes = 16;
  std::size_t bytes = 0;
  for (const std::string& name : names) bytes += name.size() + kLineBytes;
  return bytes;
}

}  // namespace

std::optional<Error> fault_of(const StepRollout& step) {
  const auto wrong = [](const char* cause, const char* cure) { return Error{Errc::invalid_argument, cause, cure}; };
  const std::string& prefix = step.prefix;
  if (!prefix.ends_with('/') || prefix.size() > 256 || prefix.contains("//") ||
      prefix.starts_with(kRolloutKeyPrefix) || fault_of_kv_key(prefix))
    return wrong(
        "a rollout needs a prefix of up to 256 bytes that ends with one slash, is a valid key, and is not under "
        "_rollouts/",
        "give one such as web/");
  if (step.soak < Duration{} || step.soak > std::chrono::hours(24 * 7))
    return wrong("the soak time is out of range", "use 0s to 7d");
  if (step.task_max <= Duration{}) return wrong("a task has no time", "allow some");
  if (step.health_age < Duration{} || step.health_pending < Duration{})
    return wrong("the age of the health is negative", "give 0 or more");
  if (std::max(step.groups.size(), step.all_groups.size()) > kRolloutGroupsMax)
    return Error{Errc::invalid_argument,
                 "a version can have at most " + std::to_string(kRolloutGroupsMax) + " groups",
                 "roll out the changes in several versions"};
  if (!services::rollout::do_group_names_fit(step.all_groups))
    return wrong("a name in `all_groups` has more than 512 bytes or a line break, or all have more than 40 KiB",
                 "use short names, such as hashes");
  if (step.files && bytes_of(step.files->tagged) + bytes_of(step.files->kept) > RolloutFiles::kBytesMax)
    return wrong("the names of the files have more than 160 KiB", "name only those that are tagged or kept");
  if (step.is_heartbeat &&
      (!step.done.empty() || !step.fault.empty() || !step.unhealthy.empty() || step.is_stopping))
    return wrong("a heartbeat cannot report the result of a task, the health, or an end",
                 "send `done`, `fault`, `unhealthy` and `stopping` only in ordinary steps");
  const auto stages = services::rollout::parse_stages(step.stages);
  return stages ? std::nullopt : std::optional(stages.error());
}

const char* name_of(Rollout::State state) {
  constexpr std::array kNames{"running", "blocked", "halted", "aborted", "done", "replaced"};
  return kNames[static_cast<std::size_t>(state)];
}

const char* name_of(Rollout::Cause cause) {
  constexpr std::array kNames{
      "", "incomplete", "too_large", "too_few_members", "member_silent", "member_stuck", "records"};
  return kNames[static_cast<std::size_t>(cause)];
}

const char* name_of(Rollout::MemberState state) {
  constexpr std::array kNames{"waiting", "applying", "soaking", "passed", "failed", "down", "skipped"};
  return kNames[static_cast<std::size_t>(state)];
}

std::string Rollout::line() const {
  const std::string place = "stage " + std::to_string(stage) + " of " + std::to_string(stages);
  const std::string head = stage == 0                ? name_of(state)
                           : state == State::running ? place
                                                     : name_of(state) + (" in " + place);
  return reason.empty() ? head : head + ": " + reason;
}

void RolloutChanged::fields(Fields& to) const {
  to.text("prefix", rollout.prefix);
  to.text("version", rollout.version);
  to.text("state", name_of(rollout.state));
  to.number("stage", rollout.stage);
  to.number("stages", rollout.stages);
  to.text("reason", rollout.reason);
}
std::string RolloutChanged::line() const { return "rollout of " + rollout.prefix + ", " + rollout.line(); }

void RolloutFigures::fields(Fields& to) const {
  to.number("running", running, "rollouts that are in one of their stages");
  to.number("blocked", blocked, "rollouts that cannot continue, for example because a member is down");
  to.number("halted", halted, "rollouts that a failure has stopped");
  using enum Rollout::Cause;
  const auto add = [&](Rollout::Cause cause, const char* help) {
    to.number(std::string("blocked_") + name_of(cause), blocked_by.contains(cause) ? blocked_by.at(cause) : 0,
              help);
  };
  add(incomplete, "rollouts that are blocked because this agent does not have all keys yet");
  add(too_large, "rollouts that are blocked because their prefix is beyond a limit");
  add(too_few_members, "rollouts that are blocked because fewer than half of their members are up");
  add(member_silent, "rollouts that are blocked by a member that does not report during its turn");
  add(member_stuck, "rollouts that are blocked by a member that cannot begin, for example on a full disk");
  add(records, "rollouts that are blocked because no member can write their records");
}
std::string RolloutFigures::line() const { return std::to_string(halted) + " rollouts are halted"; }

}  // namespace hearsay
