// The steps of a barred member are refused, and its reports are dropped. So the others cannot tell whether its sync
// has gone back, or has died of the version. Its agent still sees that in the refused steps (session_barred.cc),
// and is believed about this one thing (missed_ends.h and hand_over.h). This class keeps which runs have ended, and
// when.
#pragma once

#include <map>
#include <string>

#include "services/rollout/facts.h"
#include "services/rollout/records.h"

namespace hearsay::services::rollout {

class OwnEnds {
 public:
  // The member has lost the permission while its sync was running with this report.
  void on_barred(Time now, const Report& report) { runs_[report.prefix] = {report.started, now}; }
  // If this agent has started since, only the sync knows how the run has ended.
  void on_refused_step(Time now, const StepRollout& step);
  void on_accepted_step(const std::string& prefix) { runs_.erase(prefix); }
  // By prefix. An end is orderly unless the session of its prefix is still going back, or has failed.
  std::map<std::string, OrderlyEnd> all(Time now) const;

 private:
  struct LastRun {
    std::uint64_t run = 0;  // Report::started
    Time known_since{};
  };
  std::map<std::string, LastRun> runs_;  // by prefix
};

}  // namespace hearsay::services::rollout
