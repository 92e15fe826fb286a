#include "membership/heartbeat/catch_up.h"

#include <algorithm>

#include "membership/broadcast/peer_picker.h"

namespace hearsay::heartbeat {

using component::Context;
using table::Verdict;

bool is_far_behind(const Backlog& backlog) {
  return backlog.stale > backlog.told_at_once && backlog.stale >= backlog.members / 4;
}

Backlog CatchUp::backlog(const Context& context, Time fresh_from) const {
  Backlog backlog;
  for (const MemberId id : context.members.order()) {
    if (context.members.is_self(id) || context.members.row(id).verdict == Verdict::left) continue;
    ++backlog.members;
    if (heartbeats_->at(id).last <= fresh_from) ++backlog.stale;
  }
  const double share = told_share(context.config.heartbeat, backlog.members, context.config.packet_bytes);
  backlog.told_at_once = static_cast<std::uint32_t>(share * backlog.members);
  return backlog;
}

void CatchUp::on_pause(Context& context, Duration length) {
  if (running_ ||
      length <= age_of_news(context.config.heartbeat, context.members.up(), context.config.packet_bytes)) {
    return;
  }
  paused_ = true;
  since_ = context.now.steady;
  look_at_ = context.now.steady;
}

void CatchUp::on_outcome(Context& context, const component::Outcome& outcome) {
  const bool back = outcome.accepted() && outcome.what == MemberChange::What::joined && !outcome.appeared &&
                    outcome.before == Status::failed && !context.members.is_self(outcome.member);
  if (!back || running_ || look_at_ != kNever) return;
  since_ = context.now.steady;
  // Wait a moment: more members may come back, and not all nodes should ask the first of them.
  look_at_ = std::max(context.after(rng_.within(context.config.heartbeat.interval)), not_before_);
}

void CatchUp::on_answer(StreamId stream) {
  if (stream != stream_) return;
  stream_ = {};
  answered_ = true;
}

void CatchUp::on_stream_end(StreamId stream) {
  if (stream == stream_) stream_ = {};
}

void CatchUp::on_time(Context& context) {
  if (context.now.steady < look_at_) return;
  look_at_ = kNever;
  looked_ = context.now.steady;
  if (!table::is_up(context.members.self_row().verdict)) {
    if (running_) end(context, hearsay::CatchUp::Stage::given_up);
    return;
  }
  if (running_) return resume(context);
  const Duration age = age_of_news(context.config.heartbeat, context.members.up(), context.config.packet_bytes);
  // After a pause of our own, all silences were corrected, so they do not tell what is old.
  const Duration lived = context.now.steady - Time{};
  const Time fresh_from = paused_ ? since_ : context.now.steady - std::min(age, lived);
  paused_ = false;
  if (const Backlog behind = backlog(context, fresh_from); is_far_behind(behind)) begin(context, behind);
}

void CatchUp::begin(Context& context, const Backlog& behind) {
  running_ = true;
  began_ = context.now.steady;
  total_ = behind.stale;
  heard_ = tries_ = quiet_ = 0;
  answered_ = false;
  context.counters.add(Count::catch_ups);
  ask(context);
  context.out.notify({context.now, *view()});
  look_at_ = context.after(context.config.heartbeat.interval);
}

void CatchUp::ask(Context& context) {
  const auto pick = [&](auto may_be) { broadcast::pick_peers(context.members, rng_, 1, may_be, picked_); };
  // A member that came back from the other side of a partition knows that side.
  pick([&](MemberId, const table::Row& row) { return table::is_up(row.verdict) && row.verdict_since >= since_; });
  if (picked_.empty()) pick([](MemberId, const table::Row& row) { return table::is_up(row.verdict); });
  ++tries_;
  if (picked_.empty()) return;
  peer_ = context.members.address(picked_[0]);
  stream_ = look_->introduce(context, peer_, {});
}

void CatchUp::resume(Context& context) {
  const Backlog behind = backlog(context, began_);
  const std::uint32_t heard = total_ - std::min(total_, behind.stale);
  quiet_ = heard > heard_ ? 0 : quiet_ + 1;
  heard_ = std::max(heard, heard_);
  if (heard_ == total_) return end(context, hearsay::CatchUp::Stage::ended);
  if (answered_ && quiet_ >= kCatchUpQuiet) return end(context, hearsay::CatchUp::Stage::ended);
  if (!answered_ && stream_.value == 0) {
    if (tries_ >= kCatchUpTries) return end(context, hearsay::CatchUp::Stage::given_up);
    ask(context);
  }
  look_at_ = context.after(context.config.heartbeat.interval);
}

void CatchUp::end(Context& context, hearsay::CatchUp::Stage stage) {
  hearsay::CatchUp told = *view();
  told.stage = stage;
  context.out.notify({context.now, told});
  running_ = false;
  stream_ = {};
  not_before_ = context.after(kCatchUpPause);
}

std::optional<hearsay::CatchUp> CatchUp::view() const {
  if (!running_) return std::nullopt;
  hearsay::CatchUp view;
  view.what = hearsay::CatchUp::What::heartbeats;
  view.peer = peer_;
  view.members = heard_;
  view.members_total = total_;
  view.took = looked_ - began_;
  return view;
}

}  // namespace hearsay::heartbeat
