#include "services/rollout/tracker.h"

#include <bit>
#include <utility>

#include "hearsay/state.h"
#include "membership/trust/permissions.h"
#include "services/kv/questions.h"

namespace hearsay::services::rollout {
namespace {

constexpr Duration kSettling = std::chrono::milliseconds(100);
constexpr Duration kReview = std::chrono::seconds(1);
constexpr Duration kWriteAgain = std::chrono::seconds(5);
constexpr Duration kUnwrittenMax = std::chrono::seconds(30);

}  // namespace

void Tracker::note_change(const Context& context) {
  is_stale_ = true;
  due_ = std::min(due_, context.after(kSettling));
}

void Tracker::on_report(const Context& context, const std::string& member, std::optional<Report> report) {
  if (report) {
    // The halt must be in the history before a script writes the next version.
    if (report->phase == Phase::failed) due_ = context.now.steady;
    if (facts_.members[member].report != *report) reported_at_[member] = context.now.steady;
    facts_.members[member].report = *std::move(report);
  } else {
    facts_.members.erase(member);
    reported_at_.erase(member);
  }
  note_change(context);
}

void Tracker::on_key(const Context& context, const std::string& key) {
  if (key.starts_with(facts_.prefix)) {
    has_new_values_ = true;
  } else if (is_rollout_key(key) && key.starts_with(ledger.key(""))) {
    has_new_copy_ = has_new_copy_ || key.starts_with(ledger.key("good/"));
  } else {
    return;
  }
  note_change(context);
}

void Tracker::read_members(const Context& context) {
  const table::MemberTable& members = context.members;
  const auto is_forgotten = [&](const auto& one) { return !members.find(one.first).valid(); };
  std::erase_if(facts_.members, is_forgotten);
  std::erase_if(reported_at_, is_forgotten);
  for (auto& [name, one] : facts_.members) {
    const MemberId id = members.find(name);
    const Status status = table::status_of(members.row(id));
    one.report_age = context.now.steady - reported_at_[name];
    const bool is_down = status == Status::failed || status == Status::left;
    one.down_for = is_down ? context.now.steady - members.row(id).status_since : Duration{};
    if (one.report.is_stopped) one.down_for = std::max(one.down_for, one.report_age);
    if (members.is_unreachable(id))
      one.down_for =
          std::max(one.down_for, context.now.steady - members.zones().of(id)->cut_off_since.value_or(Time{}));
    one.presence = status == Status::left ? Presence::left
                   : status == Status::failed || one.report.is_stopped || members.is_unreachable(id)
                       ? Presence::down
                   : status == Status::alive ? Presence::up
                                             : Presence::suspect;
  }
}

void Tracker::refresh(const Context& context) {
  if (!std::exchange(is_stale_, false)) return;
  const Time now = context.now.steady;
  if (std::exchange(has_new_values_, false)) {
    const Ledger::Values values = ledger.present();
    if (const std::string version = values.version(); std::exchange(facts_.version, version) != version)
      version_since_ = now;
    writer_ = values.latest.writer;
    limit_fault_ = values.fault;
  }
  facts_.version_age = now - version_since_;
  const bool is_complete = answer_in<kv::IsComplete>(services_.read(kv::IsComplete{}, now));
  facts_.obstacle = is_complete ? limit_fault_
                                : context.config.name + " is still comparing its keys with those of another member";
  ledger.read_records(facts_);
  read_members(context);
  verdict_ = judge(facts_);
  // Two members that wrote the copy at once may have left a mixture.
  if (verdict_.is_for_all && facts_.version == facts_.good.version) {
    if (std::exchange(has_new_copy_, false)) copy_version_ = ledger.good().version();
    if (copy_version_ != facts_.version) verdict_.due = Verdict::Due::good;
  }
  const std::string duty = facts_.trial() + std::to_string(static_cast<int>(verdict_.due));
  if (std::exchange(duty_, duty) != duty) duty_since_ = next_write_ = now;
  if (verdict_.due != Verdict::Due::nothing && !verdict_.is_taken_back() && now - duty_since_ > kUnwrittenMax) {
    verdict_.rollout.state = Rollout::State::blocked;
    verdict_.rollout.reason =
        "no member can write its records: the store is full, or none that may write this prefix is up";
  }
}

std::optional<Duration> Tracker::delay(const Context& context) const {
  const std::string key = ledger.key("");
  const auto may_write = [&](MemberId id) {
    if (context.keys == nullptr) return true;
    const wire::Record* certificate = context.keys->records.certificate(context.key_of(id));
    return certificate != nullptr && trust::allows(certificate->role, trust::kv_subject(key));
  };
  if (!may_write(context.members.self())) return std::nullopt;
  if (writer_ == context.config.name) return verdict_.due == Verdict::Due::halt ? Duration{} : kSettling;
  unsigned before = 0;
  for (const MemberId id : context.members.order()) {
    if (context.members.is_self(id)) break;
    if (table::is_up(context.members.row(id).verdict) && may_write(id)) ++before;
  }
  return std::chrono::seconds(3 + std::bit_width(before));
}

void Tracker::write_records(Context& context) {
  const auto wait = delay(context);
  if (!wait) return;
  if (const Time at = std::max(next_write_, duty_since_ + *wait); context.now.steady < at) {
    due_ = std::min(due_, at);
    return;
  }
  next_write_ = context.after(kWriteAgain);
  for (auto& [name, one] : facts_.members) {
    one.zone = context.members.describe(context.members.find(name)).zone;
    const ReadState question{name, {std::string(state_keys::kDc), std::string(state_keys::kZone)}};
    const auto state = answer_in<ReadState>(services_.read(question, context.now.steady));
    if (one.zone.empty() && state && !state->items.empty()) one.zone = state->items.back().value;
  }
  for (WriteKv& write : ledger.writes_for(facts_, verdict_))
    services_.on_command(context, Ask(CommandId{}, std::move(write)));
}

void Tracker::on_time(Context& context) {
  if (context.now.steady < due_) return;
  is_stale_ = true;
  refresh(context);
  const Rollout& now = verdict_.rollout;
  const bool is_due = verdict_.due != Verdict::Due::nothing;
  const bool is_over = now.state == Rollout::State::done || verdict_.is_taken_back();
  due_ = is_over && !is_due ? kNever : context.after(kReview);
  if (is_over || now.stage > 0 || !limit_fault_.empty()) {
    const std::string news = now.version + name_of(now.state) + std::to_string(now.stage);
    const bool is_old = told_.empty() && now.state == Rollout::State::done;
    if (std::exchange(told_, news) != news && !is_old)
      context.out.notify({context.now, RolloutChanged{{now.prefix, now.version, now.good, now.state, now.stage,
                                                       now.stages, now.reason}}});
  }
  if (is_due && table::is_up(context.members.self_row().verdict)) write_records(context);
}

}  // namespace hearsay::services::rollout
