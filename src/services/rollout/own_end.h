// The steps of a barred member are refused, so only its agent can tell whether its sync has gone back, or has died
// of the version. It sees that in the refused steps (session_barred.cc), and is believed about this one thing
// (barred_word.h, missed_ends.h and hand_over.h). This class keeps which runs have ended, and when, and whether
// anything casts doubt on such an end.
#pragma once

#include <map>
#include <optional>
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
  void on_accepted_step(const std::string& prefix);
  // The sync has left its trial, but the next member must not simply take its place.
  struct Doubt {
    std::string why;
    bool is_failed_rollback = false;
    bool operator==(const Doubt&) const = default;
  };
  std::optional<Doubt> doubt(const std::string& prefix) const;
  // Adds that doubt, if there is one, to the report that the member publishes.
  Report with_doubt(Report report) const;
  // For an agent that has started since the member was barred: what it must publish after this step. None: nothing
  // new.
  std::optional<Report> report_to_pass_on(const StepRollout& step);
  // By prefix, without those in doubt. An end is orderly unless the session of its prefix is still going back, or
  // has failed.
  std::map<std::string, OrderlyEnd> all(Time now) const;

 private:
  struct LastRun {
    std::uint64_t run = 0;  // Report::started
    Time known_since{};
  };
  void note_doubt(const StepRollout& step, const Report& saved);

  // All by prefix.
  std::map<std::string, LastRun> runs_;
  std::map<std::string, std::string> unhealthy_;  // by the last refused step with the version
  std::map<std::string, Doubt> doubts_;
  std::map<std::string, Report> passed_on_;
};

}  // namespace hearsay::services::rollout
