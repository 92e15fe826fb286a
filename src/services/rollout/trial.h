// How the events of phases.h change a member's report. Its agent applies them in a Session. A sync that has lost
// its agent applies them to its saved report.
#pragma once

#include <string>

#include "services/rollout/records.h"

namespace hearsay::services::rollout {

// More restarts during one trial are no coincidence.
inline constexpr std::uint32_t kInterruptionsMax = 2;
// Before the last try, so that ends which have nothing to do with the version do not halt it.
inline constexpr Duration kCalmBeforeLastTry = std::chrono::seconds(30);

// Makes every transition between phases. False: the event means nothing in the present one.
bool apply_event(Report& report, Event event);
// One too many fails the trial, if the member has first run for a while without the version. A new one has no
// other.
void count_interruption(Report& report);
void fail_trial(Report& report, const std::string& why);
// The soak begins again, unless that has happened too often.
void restart_trial(Report& report);
// The same for a crash of the program, which is never ordinary, so the third one fails the trial in any case.
void restart_trial_after_crash(Report& report);
// The trial ends without a result, and the member goes back.
void withdraw_from_trial(Report& report);
// The same, if the version may be the cause. That counts as a failure if it happens too often.
void interrupt_trial(Report& report);
// The sync was told to end. A version that has passed stays.
void end_in_order(Report& report);
// Whether a sync has saved this when it went back or ended. Any other report without a trial may be from a backup
// that was made before the trial.
bool has_left_trial_by_itself(const Report& saved);
// Whether the program leaves its trial if its steps fail for kStepMax. Those for release 0.4 do not.
inline bool goes_back_by_itself(const StepRollout& step) { return step.has_gone_back.has_value(); }
// With or without a failure. If the step has a fault and no `done`, going back has not worked.
bool says_it_has_gone_back(const StepRollout& step);

}  // namespace hearsay::services::rollout
