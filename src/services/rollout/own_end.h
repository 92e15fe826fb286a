// The steps of a barred member are refused, and its reports are dropped. So the others cannot tell whether its sync
// has gone back, or has died of the version. Its agent still sees that in the refused steps, and is believed about
// this one thing (missed_ends.h and hand_over.h).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "services/rollout/facts.h"
#include "services/rollout/records.h"

namespace hearsay::services::rollout {

class OwnEnds {
 public:
  // The member has lost the permission while its sync was running, as this process and with this report.
  void on_barred(Time now, const Report& report, const std::string& process, bool is_healthy_in_soak);
  void on_refused_step(Time now, const StepRollout& step);
  void on_accepted_step(const std::string& prefix) { runs_.erase(prefix); }
  // The orderly ends, by prefix.
  std::map<std::string, OrderlyEnd> all(Time now) const;
  // Its sync is still going back, or has failed.
  bool lacks_orderly_end(const std::string& prefix) const;
  // Meanwhile it publishes this report, which is still in the trial, in case the permission returns.
  std::optional<Report> unfinished_report(const std::string& prefix) const;
  // Its sync has failed, or has fallen silent before it could go back.
  bool may_have_failed(Time now, const std::string& prefix) const;
  // The run of which that holds. 0: none.
  std::uint64_t failed_run(Time now, const std::string& prefix) const;

 private:
  enum class Result : std::uint8_t { going_back, orderly, failed };
  struct LastRun {
    std::uint64_t run = 0;  // Report::started
    Result result = Result::failed;
    Time known_since{};
    Time last_step_at{};
    std::string process{};
    bool was_healthy_in_soak = false;
    // A sync goes back kStepMax later. Heartbeats do not count, because its trial's commands are still running.
    Time refused_since = kNever;
    std::optional<Report> unfinished{};
  };
  static Result result_after(Time now, const LastRun& last, const StepRollout& step);

  std::map<std::string, LastRun> runs_;  // by prefix
};

}  // namespace hearsay::services::rollout
