#include "services/rollout/barred_word.h"

#include "base/shorten.h"

namespace hearsay::services::rollout {
namespace {

// By the last report that it was allowed to make.
bool holds_turn_in_run(const Participant& member, std::uint64_t run) {
  const Report& report = member.report;
  return report.started == run && has_begun(report.phase) && report.phase != Phase::passed;
}

}  // namespace

void believe_barred_report(Participant& member, const Report& told) {
  if (told.started != member.report.started || told.trial != member.report.trial) return;
  BarredWord& word = member.barred_word;
  if (told.has_ended) word.ended_run = told.started;
  if (told.phase != Phase::failed || !holds_turn_in_run(member, told.started)) return;
  word.failed_in = told.trial;
  word.failure = base::with_ellipsis(told.note, kReasonBytesMax);
}

void believe_failed_run(Participant& member, std::uint64_t run) {
  BarredWord& word = member.barred_word;
  if (!holds_turn_in_run(member, run) || word.failed_in == member.report.trial) return;
  word.failed_in = member.report.trial;
  word.failure = "its trial failed, or its sync was killed, after it had lost its permission";
}

}  // namespace hearsay::services::rollout
