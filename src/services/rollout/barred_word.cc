#include "services/rollout/barred_word.h"

#include "base/shorten.h"

namespace hearsay::services::rollout {
namespace {

// By the last report that it was allowed to make.
bool is_watched_in_run(const Participant& member, std::uint64_t run) {
  const Report& report = member.report;
  return report.started == run && has_begun(report.phase) && !(report.is_late && report.phase == Phase::passed);
}

}  // namespace

void believe_barred_report(Participant& member, const Report& told, bool has_turn) {
  // Its last permitted report may have been replaced before it had arrived here.
  const bool has_begun_unseen = has_turn && told.started == member.report.started && is_trying(told.phase) &&
                                member.phase_in(told.trial) == Phase::waiting;
  if (has_begun_unseen) {
    member.report.trial = told.trial;
    member.report.tried = told.tried;
    member.report.phase = Phase::applying;  // it is not believed if it says that it has passed
  }
  if (told.started != member.report.started || told.trial != member.report.trial) return;
  BarredWord& word = member.barred_word;
  const bool has_gone_back = told.has_ended && told.has != told.tried;
  word.ended_run = has_gone_back ? std::optional(told.started) : std::nullopt;
  word.is_still_trying = told.is_refused && is_trying(told.phase);
  if (!is_watched_in_run(member, told.started) || has_begun(told.phase)) return;
  if (told.phase == Phase::failed) word.failed_in = told.trial;
  // An agent that has restarted may have forgotten its doubt, which is no reason to continue.
  if (told.phase == Phase::failed || (word.failed_in != told.trial && !told.note.empty()))
    word.note = base::with_ellipsis(told.note, kReasonBytesMax);
}

void believe_failed_run(Participant& member, std::uint64_t run) {
  BarredWord& word = member.barred_word;
  if (!is_watched_in_run(member, run) || word.failed_in == member.report.trial) return;
  word.failed_in = member.report.trial;
  word.note = "its trial failed, or its sync was killed, after it had lost its permission";
}

}  // namespace hearsay::services::rollout
