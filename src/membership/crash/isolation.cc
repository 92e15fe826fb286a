#include "membership/crash/isolation.h"

#include <algorithm>

namespace hearsay::crash {

void IsolationDetector::on_outcome(component::Context& context, const component::Outcome& outcome) {
  const bool forgotten = outcome.accepted() && std::holds_alternative<table::ForgetClaim>(outcome.claim->body);
  if (!outcome.accepted() || (outcome.before == outcome.after && !forgotten)) return;
  if (context.members.is_far(outcome.member)) return;
  // A node that left does not miss anybody.
  if (!table::is_up(context.members.self_row().verdict)) return;
  const Time now = context.now.steady;
  const std::uint32_t up = context.members.heard();
  while (!cut_off_ && !lost_.empty() && now - lost_.front().at > kLostWithin) lost_.pop_front();
  if (outcome.before == Status::failed || forgotten) {
    const auto over = std::ranges::find(lost_, outcome.member, &Loss::member);
    if (over != lost_.end()) lost_.erase(over);
  }
  const bool was_there =
      context.members.contains(outcome.member) && context.members.row(outcome.member).last_contact != Time{};
  if (outcome.after == Status::failed && was_there) {
    lost_.push_back({outcome.member, now});
    const auto lost = static_cast<std::uint32_t>(lost_.size());
    if (cut_off_) {
      cut_off_->lost = std::max(cut_off_->lost, lost);
    } else if (lost > up) {
      cut_off_ = CutOff{now, lost};
      context.out.notify(
          {context.now,
           Warning{std::to_string(lost) + " members failed within a minute, and " + std::to_string(up - 1) +
                   " are left beside this one: perhaps it is this node that is cut off"}});
    }
  } else if (cut_off_ && lost_.size() < up) {
    cut_off_.reset();
    lost_.clear();
    context.out.notify(
        {context.now, Warning{forgotten ? "the lost members are forgotten, so this node no longer counts as cut off"
                                        : "most members are up again: this node is not cut off any more"}});
  }
}

}  // namespace hearsay::crash
