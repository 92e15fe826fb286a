// One running check: what its results make of its health, and when it is due. Has neither timer nor clock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/checks/definition.h"
#include "hearsay/state_values.h"
#include "hearsay/time.h"

namespace hearsay::agent {

inline constexpr std::size_t kCheckOutputBytesMax = 4096;
// Valid UTF-8 of at most this size, without white space at the end.
std::string clean_output(std::string_view output);

class RunningCheck {
 public:
  // A check that runs is due at once, later ones every interval. `spread`, 0 .. 1, moves the second run to an
  // earlier time, so that checks that began together do not go on together.
  RunningCheck(CheckDefinition definition, Health start, double spread, Time now);

  const CheckDefinition& definition() const { return definition_; }
  Health health() const { return health_; }
  const std::string& output() const { return output_; }
  std::uint64_t flaps() const { return flaps_; }
  std::optional<WallTime> checked() const { return checked_; }
  // When the last run began that found the present health; Time{}: none has. None: its health is always up to date.
  std::optional<Time> observed_at() const;
  // When the first run began that may still change the health: it has not ended, or a threshold holds its result
  // back.
  std::optional<Time> pending_since() const { return pending_since_; }
  // kNever: it is not critical.
  Time critical_since() const { return critical_since_; }
  // Its health was observed, also if that was before a restart or a change of its definition.
  bool is_known() const { return is_known_; }
  // It must run before its health is known.
  bool is_awaited() const;
  // It is of a kind that this agent runs.
  bool is_probe() const;

  // When it is due to run, or when the health that was reported expires. kNever while it runs.
  Time deadline() const { return is_running_ ? kNever : next_; }
  bool is_running() const { return is_running_; }
  // REQUIRES: it is a probe, and does not run.
  void on_start(Time now);
  // Runs again now, or as soon as the present run has ended.
  void run_soon(Time now);
  // The result of a run, what an application reports, or the health of another instance. The first one counts
  // at once. True: the health has changed, or this was the first result.
  bool on_result(Health found, std::string_view output, Now now);
  // Makes a ttl check critical if its deadline has passed. True: that changed its health.
  bool maybe_expire(Now now);
  // Begins with an earlier result, until it has its own.
  void continue_with(Health health, std::string output, Time now);
  // Continues with what was reported before a restart of this agent, for the rest of its time. Without any time
  // left, it is critical until the next report. REQUIRES: kind ttl.
  void restore(Health health, std::string output, Duration left, Time now);

 private:
  Health judge(Health found);
  bool change(Health health, Time now);

  CheckDefinition definition_;
  double spread_;
  Health health_;
  std::string output_;
  std::uint64_t flaps_ = 0;
  std::optional<WallTime> checked_;
  Time started_at_{};  // the last run
  Time observed_at_{};
  std::optional<Time> pending_since_;
  Time critical_since_;
  Time next_ = kNever;
  bool is_running_ = false;
  bool has_run_ = false;
  bool is_known_ = false;
  unsigned successes_;  // in a row
  unsigned failures_;   // in a row
};

}  // namespace hearsay::agent
