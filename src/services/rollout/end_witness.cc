#include "services/rollout/end_witness.h"

#include <algorithm>

namespace hearsay::services::rollout {

using component::Context;

namespace {

// From the beginning of a hand-over to the end of the process.
constexpr Duration kShutdownMax = std::chrono::seconds(5);
// A member's last report may arrive this long after its farewell.
constexpr Duration kLastReportDelay = std::chrono::seconds(2);

// Nobody reports the restart of a member that was down. In the heartbeat protocol, only a start raises the
// incarnation of one that is up.
bool may_be_restart(const Context& context, const component::Outcome& outcome) {
  const bool was_down = outcome.appeared || outcome.before == Status::failed || outcome.before == Status::left;
  return (was_down && outcome.after == Status::alive) || outcome.what == MemberChange::What::restarted ||
         (outcome.raised && context.config.family == Family::heartbeat);
}

}  // namespace

bool seems_running(const table::MemberTable& members, MemberId id) {
  return id.valid() && table::status_of(members.row(id)) == Status::alive && !members.is_unreachable(id) &&
         !members.has_said_farewell(id) && !members.row(id).refuses;
}

bool has_taken_effect(const Context& context, MemberId id, const OrderlyEnd& end) {
  if (!seems_running(context.members, id)) return true;
  const Time over_at = context.now.steady - end.ago + kShutdownMax;
  return context.now.steady >= over_at && context.members.row(id).last_contact < over_at;
}

void EndWitness::on_report(const Context& context, MemberId id, const Participant& member, const Report& report) {
  has_ended_in_order_ = has_vouched_for_end_ = false;
  const bool has_moved_on =
      member.is_known() && (report.started > member.report.started || report.turns > member.report.turns);
  // Unlike the table, another node has said which run has ended. This one must not pass that on as the next one's.
  if (farewell_ && farewell_->told_run != 0 && report.started > farewell_->told_run) farewell_.reset();
  if (farewell_ && has_moved_on && context.now.steady - farewell_->heard_at > kLastReportDelay) {
    outlived_incarnation_ = farewell_->incarnation;
    farewell_.reset();
  }
  if (id.valid() && member.is_known() && report.started > member.report.started) {
    const table::Row& row = context.members.row(id);
    if (!table::is_up(row.verdict) && row.incarnation == reported_in_)
      unlisted_run_ = {row.incarnation, context.now.steady};
  }
  if (report != member.report) crash_ = Crash::none;
  reported_at_ = context.now.steady;
  if (id.valid()) reported_in_ = context.members.row(id).incarnation;
}

void EndWitness::on_outcome(const Context& context, const component::Outcome& outcome, const Participant& member) {
  leave_.on_outcome(outcome);
  // The table only catches up with the run whose reports have just come.
  if (outlived_incarnation_ && context.now.steady - reported_at_ <= kLastReportDelay)
    reported_in_ = context.members.row(outcome.member).incarnation;
  const bool has_old_report = context.members.row(outcome.member).incarnation != reported_in_;
  if (may_be_restart(context, outcome) && has_old_report && has_begun(member.report.phase) && !has_ended_in_order_)
    crash_ = std::max(crash_, Crash::unreported);
}

void EndWitness::on_sighting(const Context& context, MemberId id, const Participant& member, bool is_there) {
  there_since_ = is_there ? std::min(there_since_, context.now.steady) : kNever;
  if (!id.valid()) return;
  const table::MemberTable& members = context.members;
  const table::Row& row = members.row(id);
  if (is_there) last_incarnation_ = row.incarnation;
  leave_.on_row(row);
  if (row.verdict == table::Verdict::left && row.intent != table::Intent::leaving && is_address_taken(members, id))
    leave_.on_displaced();
  // The leave of a later run says nothing about the run that had begun.
  const bool is_later_run = row.incarnation != last_incarnation_ && has_begun(member.report.phase);
  const bool leaves =
      member.is_known() && !member.is_silent() && leave_.has_left_in_order(context, id) && !is_later_run;
  // A barred member cannot report its crash in that later run.
  const bool shuts_down = members.has_said_farewell(id) && !(member.is_barred && is_later_run);
  if (crash_ != Crash::none && members.has_said_farewell(id)) crash_ = Crash::never_reported;
  if (seems_running(members, id)) outlived_incarnation_.reset();
  if (crash_ == Crash::none && (leaves || shuts_down) && row.incarnation != outlived_incarnation_)
    return note_farewell(context.now.steady, member, row.incarnation, shuts_down);
  if (farewell_ && is_back(context.now.steady, member, row.incarnation)) farewell_.reset();
  if (farewell_) has_ended_in_order_ = true;
}

bool EndWitness::on_told(const Context& context, MemberId id, const Participant& member, const OrderlyEnd& end) {
  const Report& report = member.report;
  const bool has_open_trial = has_begun(report.phase) && !has_ended_in_order_;
  // A run may be too short for its reports to spread.
  const bool covers_both_runs = end.run_before != 0 && end.run_before == report.started;
  const bool is_of_last_run =
      end.run == report.started || covers_both_runs || (end.run > report.started && !has_open_trial);
  if (!member.is_known() || !end.is_announced || !is_of_last_run) return false;
  // This node has only missed the farewell before that restart.
  if (covers_both_runs || (crash_ == Crash::unreported && end.run == report.started)) crash_ = Crash::none;
  if (crash_ != Crash::none) return false;
  has_ended_in_order_ = has_vouched_for_end_ = true;
  if (!has_taken_effect(context, id, end)) return false;
  note_farewell(context.now.steady, member, id.valid() ? context.members.row(id).incarnation : last_incarnation_,
                true);
  farewell_.value().told_run = end.run;
  return true;
}

bool EndWitness::is_table_behind(const table::Row& row, Time now) const {
  return unlisted_run_ && unlisted_run_->old_incarnation == row.incarnation && !table::is_up(row.verdict) &&
         now - unlisted_run_->reported_at < kReportWait;
}

void EndWitness::note_farewell(Time now, const Participant& member, std::uint32_t incarnation, bool is_announced) {
  farewell_ = Farewell{.run = farewell_ ? farewell_->run : member.report.started,
                       .incarnation = incarnation,
                       .is_announced = is_announced || has_announced_farewell(),
                       .heard_at = farewell_ ? farewell_->heard_at : now};
  has_ended_in_order_ = true;
}

bool EndWitness::is_back(Time now, const Participant& member, std::uint32_t incarnation) const {
  const Farewell& farewell = farewell_.value();
  // Reports of a later run may come through others while its zone is cut off from this node.
  if (incarnation > farewell.incarnation && !has_ended_in_order_) return true;
  if (there_since_ == kNever) return false;
  // A member may return, and shut down again before it has found anybody to tell. Meanwhile the others have only
  // the report from before its farewell, by which it would be in the middle of its trial.
  const Report& report = member.report;
  const bool may_be_old_report = report.started != 0 && report.started == farewell.run && has_begun(report.phase);
  return !may_be_old_report || now - there_since_ >= kReportWait;
}

}  // namespace hearsay::services::rollout
