// This member's own part in the rollouts of one prefix: what it is to apply, and whether it has passed.
#pragma once

#include "services/rollout/judge.h"

namespace hearsay::services::rollout {

// The others hear that a member will apply a version this long before it does, in case that kills it.
inline constexpr Duration kAnnouncement = std::chrono::milliseconds(500);
inline constexpr Duration kStepMax = std::chrono::seconds(10);
// A member that was healthy before has at most this long to be healthy again after it has applied a version.
inline constexpr Duration kRecoveryMax = std::chrono::seconds(15);

class Session {
 public:
  Session(std::string self, const StepRollout& first);

  // `is_alone`: no other member of the cluster is up.
  RolloutTask step(Time now, const StepRollout& step, const Facts& facts, const Verdict& verdict, bool is_alone);
  // The next step has not come by the deadline.
  void stop();
  Time deadline() const { return deadline_; }
  // This node was paused, so it could take no steps.
  void extend(Time now) { deadline_ = std::max(deadline_, later(now, kStepMax)); }
  const Report& report() const { return report_; }
  const std::string& holder() const { return holder_; }

 private:
  void watch(Time now, const StepRollout& step, bool is_alone);
  RolloutTask choose_task(Time now, const Facts& facts, const Verdict& verdict) const;
  void fail(const std::string& why);

  std::string self_;
  std::string holder_;
  Report report_;
  RolloutTask task_;
  std::string passed_;  // a version that it has passed with, and may keep until its next turn
  Time deadline_ = kNever;
  Time since_{};  // of the phase
  Time healthy_since_ = kNever;
  bool was_healthy_ = false;  // before it applied the version
  bool was_alone_ = false;
};

}  // namespace hearsay::services::rollout
