#include "membership/crash/isolation.h"

#include <algorithm>

namespace hearsay::crash {

bool IsolationDetector::has_ended(const component::Outcome& outcome) const {
  // Only a lifeline that the member's kernel has closed leads to a verdict without a suspicion. A refusal alone may
  // be a firewall's.
  const Evidence::Source source = outcome.claim->evidence.source;
  const bool has_crashed = outcome.before == Status::alive &&
                           (source == Evidence::Source::refused || source == Evidence::Source::gossip);
  return has_crashed || stopping_.contains(outcome.member);
}

void IsolationDetector::on_outcome(component::Context& context, const component::Outcome& outcome) {
  if (!outcome.accepted() || context.members.is_far(outcome.member)) return;
  const bool forgotten = std::holds_alternative<table::ForgetClaim>(outcome.claim->body);
  const bool was_there =
      context.members.contains(outcome.member) && context.members.row(outcome.member).last_contact != Time{};
  const bool is_lost = outcome.after == Status::failed && was_there && !has_ended(outcome);
  track_stopping(outcome, forgotten);
  if (outcome.before == outcome.after && !forgotten && !outcome.appeared) return;
  // A node that left does not miss anybody.
  if (!table::is_up(context.members.self_row().verdict)) return;

  const std::uint32_t up = context.members.heard();
  drop_past_losses(context.now.steady, outcome, forgotten);
  if (is_lost) {
    add_loss(context, outcome.member, up);
  } else if (cut_off_ && lost_.size() < up) {
    end_doubt(context, forgotten ? "the lost members are forgotten, so this node no longer counts as cut off"
                                 : "most members are up again: this node is not cut off any more");
  } else if (cut_off_ && outcome.appeared && table::is_up(outcome.verdict)) {
    end_doubt(context, "a new member has joined, so this node no longer counts as cut off");
  }
}

// An announced restart explains only the end of the run that has announced it.
void IsolationDetector::track_stopping(const component::Outcome& outcome, bool forgotten) {
  if (outcome.claim->evidence.source == Evidence::Source::restarts) stopping_.insert(outcome.member);
  if (outcome.raised || forgotten || !table::is_up(outcome.verdict)) stopping_.erase(outcome.member);
}

// While this node is cut off, losses do not expire: the passing of time does not show that the network is back.
void IsolationDetector::drop_past_losses(Time now, const component::Outcome& outcome, bool forgotten) {
  while (!cut_off_ && !lost_.empty() && now - lost_.front().at > kLostWithin) lost_.pop_front();
  if (outcome.before == Status::failed || forgotten) {
    const auto over = std::ranges::find(lost_, outcome.member, &Loss::member);
    if (over != lost_.end()) lost_.erase(over);
  }
}

// `up` includes this node, so only the smaller side of a partition counts as cut off.
void IsolationDetector::add_loss(component::Context& context, MemberId member, std::uint32_t up) {
  const Time now = context.now.steady;
  lost_.push_back({member, now});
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
}

void IsolationDetector::end_doubt(component::Context& context, const char* why) {
  cut_off_.reset();
  lost_.clear();
  context.out.notify({context.now, Warning{why}});
}

}  // namespace hearsay::crash
