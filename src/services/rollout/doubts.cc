#include "services/rollout/doubts.h"

#include <algorithm>
#include <utility>

#include "hearsay/state.h"
#include "services/rollout/permission.h"

namespace hearsay::services::rollout {
namespace {

std::string doubts_key(const std::string& prefix) { return report_key(prefix).append(kDoubtsSuffix); }

void add_unrecorded_failure(Report& doubts, const Facts& facts, const Verdicts& verdicts) {
  const bool is_late = !verdicts.present.has_unrecorded_failure();
  const Verdict& verdict = is_late ? verdicts.late : verdicts.present;
  if (!verdict.has_unrecorded_failure()) return;
  doubts.lost = verdict.failure.member;
  doubts.failure = verdict.failure.failure;
  doubts.failed_in_stage = verdict.failure.stage;
  doubts.lost_in = (is_late ? facts.good : facts.present).trial();
}

Report only_failure_of(const Report& doubts) {
  return {.lost = doubts.lost,
          .failure = doubts.failure,
          .lost_in = doubts.lost_in,
          .failed_in_stage = doubts.failed_in_stage};
}

}  // namespace

void Doubts::read(const component::Context& context, Facts& facts) {
  facts.bystander_doubts.clear();
  facts.unconfirmed_failure.clear();
  // Whoever has told of it may restart and forget it. A member with a sync keeps it in its report in the same way.
  const std::string& self = context.config.name;
  if (!published_.failure.empty() && permission_of(context, self, facts.prefix) == Permission::allowed)
    facts.bystander_doubts[self] = only_failure_of(published_);
  if (!std::exchange(may_exist_, false)) return;
  const ReadStates question{{doubts_key(facts.prefix)}};
  for (const NodeState& state : answer_in<ReadStates>(services_->read(question, context.now.steady))) {
    if (state.items.empty() || state.member == self) continue;
    may_exist_ = true;
    Report doubts = decode<Report>(state.items.front().value);
    // Otherwise any member could block or halt a rollout.
    if (permission_of(context, state.member, facts.prefix) == Permission::allowed) {
      facts.bystander_doubts[state.member] = std::move(doubts);
    } else if (doubts.lost_in == facts.present.trial() && !doubts.failure.empty()) {
      facts.unconfirmed_failure =
          state.member + ", whose role cannot halt the version, has seen it fail (" + doubts.failure + ")";
    }
  }
}

void Doubts::publish(component::Context& context, const Facts& facts, const Verdicts& verdicts, Duration due_for) {
  Report doubts{.awaits_former = facts.awaits_former, .unheard = facts.own_unheard};
  std::erase_if(doubts.unheard, [&](const std::string& name) { return !facts.unheard_peers.contains(name); });
  // Usually the halt is recorded at once, and then a rumor from every agent would be wasted.
  const auto names_failure = [](const auto& entry) { return !entry.second.failure.empty(); };
  if (due_for >= kRecordsWait || std::ranges::any_of(facts.bystander_doubts, names_failure))
    add_unrecorded_failure(doubts, facts, verdicts);
  const bool has_sync = facts.member(context.config.name).is_reporting;
  if (has_sync || facts.present.version.empty()) doubts = {};
  if (doubts == published_) return;
  published_ = std::move(doubts);
  const StateWrite write{doubts_key(facts.prefix),
                         are_published() ? std::optional(encode(published_)) : std::nullopt};
  services_->on_command(context, Ask(CommandId{}, WriteState{{write}, true, true}));
}

}  // namespace hearsay::services::rollout
