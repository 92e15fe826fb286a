#include "services/rollout/tracker.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "hearsay/readiness.h"
#include "hearsay/state.h"
#include "membership/component/stopped.h"
#include "membership/trust/permissions.h"
#include "services/kv/questions.h"
#include "services/readiness/questions.h"
#include "services/rollout/barred_word.h"
#include "services/rollout/bystanders.h"
#include "services/rollout/permission.h"
#include "services/rollout/plan.h"
#include "services/rollout/untried_groups.h"
#include "services/rollout/witnesses.h"

namespace hearsay::services::rollout {
namespace {

constexpr Duration kSettling = std::chrono::milliseconds(100);
// Each review looks at all members, and in a large fleet one of them always has news.
constexpr Duration kSettlingPerMember = std::chrono::milliseconds(5);
constexpr Duration kReview = std::chrono::seconds(1);
// Even without news, members that are down stop counting as time passes.
constexpr Duration kFactsAgeMax = std::chrono::minutes(1);
constexpr Duration kWriteAgain = std::chrono::seconds(5);
// For a halt by silence. Other members may know of an orderly end (missed_ends.h).
constexpr Duration kAnswersWait = std::chrono::seconds(2);
// The node that wrote the version writes the records first.
constexpr Duration kWriterWait = std::chrono::seconds(3);
constexpr Duration kUnwrittenMax = std::chrono::seconds(15);

// A node without `join` is a complete cluster by itself. When others find it, their records are still on the way
// until it has compared its keys with one of them.
bool was_just_found(const Context& context, Time compared_at) {
  const table::MemberTable& members = context.members;
  if (!context.config.contact.seeds.empty()) return false;
  Time first_came = kNever;
  for (const MemberId id : members.order()) {
    const table::Row& row = members.row(id);
    if (!members.is_self(id) && table::is_up(row.verdict) && !row.is_plain)
      first_came = std::min(first_came, row.status_since);
  }
  return first_came != kNever && compared_at < first_came;
}

Duration age_of(const Context& context, WallTime written) {
  return std::clamp<WallTime::duration>(context.now.wall - written, {}, std::chrono::hours(24));
}

std::string attempt_of(const Run& run) { return run.version + "." + std::to_string(run.orders.attempt); }

}  // namespace

void Tracker::note_change(const Context& context) {
  is_stale_ = true;
  const Duration settling = kSettlingPerMember * static_cast<Duration::rep>(facts_.members.size());
  due_ = std::min(due_, context.after(std::clamp(settling, kSettling, kReview)));
}

void Tracker::on_report(const Context& context, const std::string& member, std::optional<Report> report) {
  // The halt must be in the history before a script writes the next version.
  if (report && report->phase == Phase::failed) due_ = context.now.steady;
  roster_.on_report(context, facts_, member, std::move(report));
  note_change(context);
}

void Tracker::on_outcome(const Context& context, const component::Outcome& outcome) {
  if (context.members.contains(outcome.member)) roster_.on_outcome(context, facts_, outcome);
  note_change(context);
}

void Tracker::on_doubts(const Context& context) {
  doubts_.note_change();
  note_change(context);
}

bool Tracker::is_deserted() const {
  // A halt is shown until an operator or a new version ends it, also when the fleet is scaled to zero. So is
  // a version whose stages have begun, because the next machines would continue with it.
  const bool is_unfinished =
      !facts_.is_present_good() && (facts_.present.plan || facts_.present.orders.attempt > 0);
  const bool is_halted = facts_.shown().halt || shown().due == Verdict::Due::halt;
  const auto is_reporting = [](const auto& member) { return member.second.is_reporting; };
  return !is_stale_ && !is_halted && !is_unfinished && !doubts_.are_published() &&
         std::ranges::none_of(facts_.members, is_reporting);
}

bool Tracker::is_listed() const {
  const auto takes_part = [](const auto& member) { return member.second.is_reporting && !member.second.has_left; };
  return !is_deserted() &&
         (shown().rollout.state != Rollout::State::done || std::ranges::any_of(facts_.members, takes_part));
}

void Tracker::on_key(const Context& context, const std::string& key) {
  if (key.starts_with(facts_.prefix)) {
    has_new_values_ = true;
  } else if (is_rollout_key(key) && key.starts_with(ledger.key(""))) {
    has_new_copy_ = has_new_copy_ || key.starts_with(ledger.key("good/"));
    records_since_ = context.now.steady;
    // A saved plan must be read before a peer's edition replaces it (Roster::update_placed).
    if (!has_read_values_ && key.starts_with(ledger.key("plan/"))) due_ = context.now.steady;
  } else {
    return;
  }
  has_new_records_ = true;
  note_change(context);
}

// A write that is dated after its arrival comes from a clock that is ahead. Unless this node has watched the prefix
// without it for a while, it may be of any age.
bool Tracker::may_be_older_than_dated(const Context& context, const KvVersion& write) const {
  constexpr Duration kUsualSkew = std::chrono::seconds(1);
  return write.written() > context.now.wall + kUsualSkew && (!has_read_values_ || uptime_of(context) < kReportWait);
}

std::uint32_t Tracker::life_of(const Context& context, const std::string& member) const {
  const ReadState question{member, {std::string(state_keys::kRelease)}};  // any one key, so that not all are copied
  const auto state = answer_in<ReadState>(services_.read(question, context.now.steady));
  return state ? state->life : 0;
}

void Tracker::read_values(const Context& context) {
  const Time now = context.now.steady;
  if (std::exchange(has_new_values_, false)) {
    const Ledger::Values values = ledger.present();
    const std::string version = values.version();
    if (facts_.present.version != version) version_since_ = now;
    facts_.present.version = version;
    if (written_ != values.latest) is_date_in_doubt_ = may_be_older_than_dated(context, values.latest);
    has_read_values_ = true;
    written_ = values.latest;
    limit_error_ = values.error;
  }
  facts_.lacks_room = answer_in<ReadKvOverflow>(services_.read(ReadKvOverflow{}, now));
  facts_.writer = written_.writer;
  facts_.version_age = now - version_since_;
  facts_.written_ago = age_of(context, written_.written());
  facts_.wall_time = context.now.wall;
  facts_.may_predate_start = is_date_in_doubt_ || facts_.written_ago > uptime_of(context);
  facts_.records_age = now - records_since_;
  facts_.blocked_by = limit_error_.empty() ? Rollout::Cause::none : Rollout::Cause::too_large;
  facts_.blocked_reason = limit_error_;
  if (const std::string why = why_incomplete(context); !why.empty()) {
    facts_.blocked_by = Rollout::Cause::incomplete;
    facts_.blocked_reason = context.config.name + why;
  }
}

// The same values get the same run again, so writing them again must not end the wait for those that may have
// halted it while this node was down.
void Tracker::keep_age_of_repeated_write(const Context& context) {
  if (facts_.is_present_good()) return;
  if (facts_.present.id == old_run_.id) {
    facts_.may_predate_start = true;
    facts_.written_ago = std::max(facts_.written_ago, age_of(context, old_run_.written));
  } else if (facts_.may_predate_start) {
    old_run_ = {facts_.present.id, written_.written()};
  }
}

// Such a node could take itself for the whole fleet, a part of the keys for a version, or any version for the
// first.
std::string Tracker::why_incomplete(const Context& context) const {
  const Time now = context.now.steady;
  const bool has_copy = answer_in<HasFirstCopy>(services_.read(HasFirstCopy{}, now));
  // A node counts as complete until its driver has asked for a copy, and a sync may come before that. Even one that
  // has run before may have crashed before it had saved its copy.
  const Time compared_at = answer_in<kv::ReadLastComparison>(services_.read(kv::ReadLastComparison{}, now));
  // The table is also empty when all members that it has met have left, and are forgotten.
  const bool has_met_cluster = compared_at != Time{};
  const bool may_lack_records =
      !has_copy || lacks_seed(context) || (facts_.good.version.empty() && !has_met_cluster);
  // A member that has left starts again with all keys, but without a list of the members that it lacks.
  const table::Arrival& arrival = context.members.arrival();
  const bool has_left = component::has_restarted(context) && arrival.saved_peers.empty() && !facts_.has_saved_list;
  const bool is_returning =
      has_left && arrival.open_joins > 0 && arrival.joined_at == kNever && !facts_.has_met_old_member;
  if ((may_lack_records && is_still_joining(context)) || is_returning) return " has not joined its cluster yet";
  const bool is_copying =
      has_copy ? facts_.good.version.empty() && was_just_found(context, compared_at) : context.members.up() > 1;
  if (is_copying || !answer_in<kv::IsComplete>(services_.read(kv::IsComplete{}, now)))
    return " is still comparing its keys with those of another member";
  if (facts_.lacks_room) return " has no room for all keys (kv.bytes_max)";
  return "";
}

void Tracker::refresh(const Context& context) {
  if (is_stale_ || context.now.steady - refreshed_at_ >= kFactsAgeMax) judge_again(context);
  if (!is_halt_unsaved()) return;
  const std::string halts = ledger.key("halt/");
  if (!answer_in<kv::IsWaitingForDisk>(services_.read(kv::IsWaitingForDisk{halts}, context.now.steady)))
    saved_halt_ = attempt_of(facts_.shown());
}

bool Tracker::is_halt_unsaved() const {
  const Rollout::State state = shown().rollout.state;
  return (state == Rollout::State::halted || state == Rollout::State::aborted) &&
         saved_halt_ != attempt_of(facts_.shown());
}

Rollout Tracker::as_told(Rollout rollout) const {
  if (!is_halt_unsaved()) return rollout;
  rollout.state = Rollout::State::running;
  rollout.reason = "stopping: " + rollout.reason;
  return rollout;
}

void Tracker::judge_again(const Context& context) {
  is_stale_ = false;
  refreshed_at_ = context.now.steady;
  read_values(context);
  if (has_new_records_) ledger.read_records(facts_, written_);
  has_new_records_ = false;
  keep_age_of_repeated_write(context);
  doubts_.read(context, facts_);
  roster_.refresh(context, facts_);
  maybe_suspend_urgent_order(facts_);
  if (facts_.writer == context.config.name && !facts_.may_predate_start && !facts_.present.plan &&
      !facts_.is_present_good())
    former_.ends().date_leaves_after_own_write(facts_.prefix, written_.written());
  find_bystanders(context, former_, [&](const std::string& member) { return life_of(context, member); }, facts_);
  facts_.awaits_records = context.now.steady < records_due_;
  facts_.awaits_late_records = context.now.steady < late_records_due_;
  verdicts_ = judge(facts_);
  if (verdicts_.present.may_lack_records()) records_due_ = context.after(kRecordsWait);
  if (verdicts_.late.may_lack_records()) late_records_due_ = context.after(kRecordsWait);
  // Two members that wrote the copy at once may have left a mixture.
  if (facts_.is_present_good() && facts_.blocked_by == Rollout::Cause::none) {
    if (std::exchange(has_new_copy_, false)) copy_version_ = ledger.good().version();
    if (copy_version_ != facts_.good.version) verdicts_.present.due = Verdict::Due::good;
  }
  note_duty(context);
  doubt_empty_prefix(context);
}

// No decision depends on it, but an agent that never got its first copy must not say that there are no keys.
void Tracker::doubt_empty_prefix(const Context& context) {
  Rollout& rollout = verdicts_.present.rollout;
  if (!facts_.present.version.empty() || rollout.state != Rollout::State::done) return;
  if (answer_in<HasFirstCopy>(services_.read(HasFirstCopy{}, context.now.steady))) return;
  rollout.state = Rollout::State::blocked;
  rollout.cause = Rollout::Cause::incomplete;
  rollout.reason = context.config.name + " has not got the keys of its cluster yet";
}

void Tracker::note_duty(const Context& context) {
  const Time now = context.now.steady;
  const auto number = [](const Verdict& verdict) { return std::to_string(static_cast<int>(verdict.due)); };
  const bool is_revision = verdicts_.present.due == Verdict::Due::plan;
  const std::string duty =
      id_of({facts_.present.trial(), facts_.good.trial(), number(verdicts_.present), number(verdicts_.late),
             is_revision ? encode(facts_.present.plan.value_or(Plan{})) : ""});
  if (duty_ != duty) duty_since_ = next_write_ = now;
  duty_ = duty;
  // Without the records of late turns, the members go by the reports.
  const bool is_needed = verdicts_.present.due != Verdict::Due::nothing || verdicts_.late.due == Verdict::Due::halt;
  if (!is_needed || now - duty_since_ <= kUnwrittenMax || facts_.shown().halt) return;
  Verdict& verdict = facts_.is_present_good() ? verdicts_.late : verdicts_.present;
  verdict.rollout.state = Rollout::State::blocked;
  verdict.rollout.cause = Rollout::Cause::records;
  verdict.rollout.reason =
      (verdict.due == Verdict::Due::halt ? verdict.failure.failure + "; " : "") +
      "no member can write its records: their disks or the store (kv.bytes_max) are full, or those "
      "that may write this prefix are down or have just restarted";
  if (permission_of(context, context.config.name, facts_.prefix) == Permission::barred)
    verdict.rollout.reason +=
        "; the latter do not believe what this agent has seen, because its role lacks rollout:" + facts_.prefix;
}

std::optional<Duration> Tracker::delay(const Context& context) const {
  const std::string key = ledger.key("");
  const auto may_write = [&](MemberId id) {
    if (context.keys == nullptr) return true;
    const wire::Record* certificate = context.keys->records.certificate(context.key_of(id));
    return certificate != nullptr && trust::allows(certificate->role, trust::kv_subject(key));
  };
  if (!may_write(context.members.self())) return std::nullopt;
  const std::string& self = context.config.name;
  const Verdict& urgent = verdicts_.late.due == Verdict::Due::halt ? verdicts_.late : verdicts_.present;
  const bool is_halt = urgent.due == Verdict::Due::halt;
  // A node that is being cut off loses the others one by one, and needs a moment to see that it is the minority.
  const bool is_certain = urgent.has_unrecorded_failure();
  if (is_certain && (written_.writer == self || urgent.failure.member == self)) return Duration{};
  // Two nodes that disagree on a member would otherwise revise the plan in turn, as fast as they can.
  const bool is_revision = urgent.due == Verdict::Due::plan && facts_.present.plan;
  if (written_.writer == self && is_halt) return kAnswersWait;
  if (written_.writer == self) return is_revision ? kReview : kSettling;
  unsigned before = 0;
  for (const MemberId id : context.members.order()) {
    if (context.members.is_self(id)) break;
    if (component::may_be_running(context.members, id) && may_write(id)) ++before;
  }
  // Where machines are replaced, the writer is soon gone, and the facts would change during each wait for it. A
  // node that has just started still waits, because reports may be on their way.
  const bool takes_over = !is_halt && facts_.present.plan && uptime_of(context) >= kRecordsWait &&
                          !component::may_be_running(context.members, context.members.find(written_.writer));
  return (takes_over ? kReview : kWriterWait) + std::chrono::seconds(std::bit_width(before));
}

void Tracker::write_records(Context& context) {
  const auto wait = delay(context);
  if (!wait) return;
  if (const Time at = std::max(next_write_, duty_since_ + *wait); context.now.steady < at) {
    due_ = std::min(due_, at);
    return;
  }
  next_write_ = context.after(kWriteAgain);
  read_zones(context);
  for (const auto& writes : {ledger.writes_for(facts_, facts_.good, verdicts_.late),
                             ledger.writes_for(facts_, facts_.present, verdicts_.present)}) {
    for (const WriteKv& write : writes) services_.on_command(context, Ask(CommandId{}, write));
  }
}

bool Tracker::can_revise_plan(const Context& context) const {
  const bool may_write = delay(context).has_value() && facts_.blocked_by == Rollout::Cause::none;
  return may_write && facts_.present.plan && !facts_.present.halt && !facts_.is_present_good();
}

void Tracker::maybe_add_newcomers_to_plan(Context& context) {
  refresh(context);
  const Queue& queue = verdicts_.present.queue;
  if (!can_revise_plan(context) || !is_left_to_newcomers(facts_, queue, context.config.name)) return;
  const WriteKv write{std::vector{ledger.plan_change(facts_.present, revise_plan(facts_, queue))}};
  services_.on_command(context, Ask(CommandId{}, write));
}

void Tracker::maybe_count_returned_members(Context& context) {
  refresh(context);
  if (!can_revise_plan(context)) return;
  Plan plan = plan_with_returned_members(facts_);
  if (plan == facts_.present.plan) return;
  const WriteKv write{std::vector{ledger.plan_change(facts_.present, std::move(plan))}};
  services_.on_command(context, Ask(CommandId{}, write));
}

void Tracker::write_last_records(Context& context, const EndsByName& ends) {
  refresh(context);
  const Run& run = facts_.present;
  const Verdict& verdict = verdicts_.present;
  if (!can_revise_plan(context)) return;
  std::vector<WriteKv> writes;
  if (verdict.has_unrecorded_failure()) {
    writes = ledger.writes_for(facts_, run, verdict);
  } else if (Plan plan = plan_with_ends(facts_, ends); plan != run.plan) {
    writes.push_back({std::vector{ledger.plan_change(run, std::move(plan))}});
  }
  for (const WriteKv& write : writes) services_.on_command(context, Ask(CommandId{}, write));
}

void Tracker::read_zones(const Context& context) {
  for (auto& [name, member] : facts_.members) {
    const MemberId id = context.members.find(name);
    if (!id.valid()) continue;
    member.zone = context.members.describe(id).zone;
    const ReadState question{name, {std::string(state_keys::kDc), std::string(state_keys::kZone)}};
    const auto state = answer_in<ReadState>(services_.read(question, context.now.steady));
    if (member.zone.empty() && state && !state->items.empty()) member.zone = state->items.back().value;
  }
}

// A script may write the next version as soon as it sees a halt, and that may arrive here first.
void Tracker::announce_missed_halt(Context& context) {
  if (running_ && running_->run.version != facts_.present.version) replaced_ = running_;
  running_.reset();
  if (!facts_.is_present_good() && (!facts_.present.halt || is_halt_unsaved()))
    running_ = {{facts_.present.version, facts_.present.id}, shown().rollout.stages};
  if (!replaced_) return;
  Run& run = replaced_->run;
  ledger.read_run(run);
  if (!run.halt) return;
  const auto state = run.orders.is_aborted ? Rollout::State::aborted : Rollout::State::halted;
  context.out.notify({context.now, RolloutChanged{{facts_.prefix, run.version, facts_.good.version, state,
                                                   run.halt->stage, replaced_->stages, run.halt->failure}}});
  replaced_.reset();
}

// Reports each new stage and state.
void Tracker::announce(Context& context) {
  const Rollout& now = shown().rollout;
  const bool is_starting =
      now.cause == Rollout::Cause::incomplete || (now.state == Rollout::State::running && now.stage == 0);
  const std::string news = now.version + name_of(now.state) + std::to_string(now.stage);
  if (is_starting || is_halt_unsaved() || news == told_) return;
  const bool is_old = told_.empty() && now.state == Rollout::State::done;
  told_ = news;
  if (is_old) return;
  Rollout summary{now.prefix, now.version, now.good, now.state, now.stage, now.stages, now.reason};
  summary.cause = now.cause;
  context.out.notify({context.now, RolloutChanged{std::move(summary)}});
}

wire::RolloutCensus Tracker::answer_census(const Context& context) {
  refresh(context);
  return census_.make_answer(context, facts_);
}

void Tracker::on_census(const Context& context, StreamId stream, const wire::RolloutCensus& answer) {
  census_.on_answer(context, facts_, stream, answer);
  note_change(context);
}

wire::RolloutEnds Tracker::answer_ends(const Context& context, const wire::RolloutEnds& request) {
  refresh(context);
  wire::RolloutEnds answer{request.key};
  for (const auto& asked : request.members) {
    if (const auto end = roster_.end_of(context, facts_, std::string(asked.name)))
      answer.members.push_back(to_wire(asked.name, *end));
  }
  return answer;
}

void Tracker::on_ends(const Context& context, const std::vector<wire::RolloutEnds::Member>& ends) {
  for (const auto& told : ends) roster_.on_told_end(context, facts_, std::string(told.name), from_wire(told));
  if (!ends.empty()) note_change(context);
}

// A barred member may still write the records, and would otherwise drop itself from the plan.
void Tracker::set_lacks_own_result(const Context& context, bool lacks_it) {
  if (std::exchange(facts_.lacks_own_result, lacks_it) != lacks_it) note_change(context);
}

void Tracker::on_barred_report(const Context& context, const std::string& member, const Report& report) {
  const bool has_turn =
      report.trial == facts_.present.trial() && std::ranges::contains(verdicts_.present.queue.head(), member);
  if (const auto found = facts_.members.find(member); found != facts_.members.end())
    believe_barred_report(found->second, report, has_turn);
  on_report(context, member, std::nullopt);
}

void Tracker::on_failed_run(const std::string& name, std::uint64_t run) {
  if (const auto found = facts_.members.find(name); found != facts_.members.end())
    believe_failed_run(found->second, run);
}

void Tracker::update_with_own_view(const Context& context, EndsByName& ends) {
  refresh(context);
  for (const auto& [name, member] : facts_.members) {
    ends.erase(name);
    if (const auto end = roster_.end_of(context, facts_, name)) ends.emplace(name, *end);
  }
}

void Tracker::on_time(Context& context) {
  if (context.now.steady < next_deadline()) return;
  if (context.now.steady >= due_) review(context);
  census_.on_time(context, facts_);
}

void Tracker::review(Context& context) {
  is_stale_ = true;
  refresh(context);
  const auto is_over = [](const Verdict& verdict) {
    return verdict.rollout.state != Rollout::State::running && verdict.rollout.state != Rollout::State::blocked;
  };
  const auto is_unsure = [](const auto& member) {
    return member.second.presence == Presence::unsure || member.second.is_readmitted ||
           member.second.may_be_restarting;
  };
  const bool is_at_rest = is_over(verdicts_.present) && is_over(verdicts_.late) && !has_duty() &&
                          facts_.blocked_by == Rollout::Cause::none &&
                          std::ranges::none_of(facts_.members, is_unsure);
  due_ = is_at_rest ? kNever : context.after(kReview);
  if (is_halt_unsaved()) due_ = context.after(kSettling);
  announce_missed_halt(context);
  if (table::is_up(context.members.self_row().verdict))
    doubts_.publish(context, facts_, verdicts_, context.now.steady - duty_since_);
  if (is_deserted()) return;
  announce(context);
  if (!table::is_up(context.members.self_row().verdict)) return;
  missed_ends_.maybe_ask(context, facts_, silent_members(context, facts_, verdicts_));
  if (has_duty()) write_records(context);
}

}  // namespace hearsay::services::rollout
