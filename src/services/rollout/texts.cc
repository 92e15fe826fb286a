// The words and checks of hearsay/rollouts.h.
#include <array>

#include "hearsay/rollouts.h"
#include "services/rollout/stages.h"

namespace hearsay {

std::optional<Error> fault_of(const StepRollout& step) {
  const auto wrong = [](const char* cause, const char* cure) { return Error{Errc::invalid_argument, cause, cure}; };
  const std::string& prefix = step.prefix;
  if (!prefix.ends_with('/') || prefix.size() > 256 || prefix.find("//") != std::string::npos ||
      prefix.starts_with(kRolloutKeyPrefix) || fault_of_kv_key(prefix))
    return wrong(
        "a rollout needs a prefix of up to 256 bytes that ends with one slash, is a valid key, and is not under "
        "_rollouts/",
        "give one such as web/");
  if (step.soak < Duration{} || step.soak > std::chrono::hours(24 * 7))
    return wrong("the soak time is out of range", "use 0s to 7d");
  if (step.task_max <= Duration{}) return wrong("a task has no time", "allow some");
  const auto stages = services::rollout::parse_stages(step.stages);
  return stages ? std::nullopt : std::optional(stages.error());
}

const char* name_of(Rollout::State state) {
  constexpr std::array kNames{"running", "blocked", "halted", "aborted", "done", "replaced"};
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
}
std::string RolloutFigures::line() const { return std::to_string(halted) + " rollouts are halted"; }

}  // namespace hearsay
