#include "services/rollout/missed_ends.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "services/rollout/own_view.h"
#include "services/rollout/permission.h"
#include "wire/encoded.h"
#include "wire/rollouts.h"
#include "wire/state.h"

namespace hearsay::services::rollout {
namespace {

// At once, because a halt waits only for the first answers.
constexpr std::size_t kWitnessesAsked = 3;
constexpr Duration kEndsPauseMin = std::chrono::milliseconds(500);
constexpr Duration kEndsPauseMax = std::chrono::seconds(16);

// Only a member that may take part is believed, because its word lets a version go on to the next member.
bool can_bear_witness(const Context& context, const Facts& facts, MemberId id) {
  const table::MemberTable& members = context.members;
  if (members.is_self(id) || !is_seen(members, id)) return false;
  const std::string name(members.name(id));
  const Participant& member = facts.member(name);
  const bool is_of_old_release = member.is_known() && member.report.format < kReportFormat;
  return !is_of_old_release && (members.is_far(id) || component::speaks_hearsay(context, id)) &&
         permission_of(context, name, facts.prefix) == Permission::allowed;
}

}  // namespace

std::set<std::string> silent_members(const Context& context, const Facts& facts, const Verdicts& verdicts) {
  std::set<std::string> names;
  if (!verdicts.late.lost.empty()) names.insert(verdicts.late.lost);
  const Run& run = facts.present;
  if (facts.is_present_good() || run.halt) return names;
  if (!verdicts.present.lost.empty()) names.insert(verdicts.present.lost);
  if (!run.plan) return names;
  // A member that has just shut down still looks alive to a node that joins, and its witnesses may soon be gone,
  // too.
  const bool is_newcomer = context.now.steady - context.members.self_row().status_since < kReportWait;
  const auto maybe_add = [&](const std::string& name) {
    const Participant& member = facts.member(name);
    const bool is_silent = member.is_known() ? member.is_silent() : !is_seen(context.members, name) && !member.end;
    const bool may_only_look_up =
        is_newcomer && member.may_be_up() && has_begun(member.report.phase) && name != context.config.name;
    if ((is_silent || may_only_look_up) && !facts.is_skipped(name)) names.insert(name);
  };
  std::ranges::for_each(run.plan->order, maybe_add);
  std::ranges::for_each(run.plan->absent, maybe_add);
  return names;
}

// Members take turns. The one that was heard last is first, because others may be behind a cut.
std::vector<MemberId> MissedEnds::pick_witnesses(const Context& context, const Facts& facts) const {
  std::vector<MemberId> witnesses;
  for (const MemberId id : context.members.order()) {
    if (can_bear_witness(context, facts, id)) witnesses.push_back(id);
  }
  std::ranges::stable_sort(witnesses, {}, [&](MemberId id) {
    const auto asked = asked_at_.find(id);
    return std::pair(asked == asked_at_.end() ? Time::min() : asked->second,
                     context.now.steady - context.members.row(id).last_contact);
  });
  witnesses.resize(std::min(witnesses.size(), kWitnessesAsked));
  return witnesses;
}

void MissedEnds::maybe_ask(Context& context, const Facts& facts, std::set<std::string> silent) {
  const bool has_new_member = !std::ranges::includes(silent_, silent);
  silent_ = std::move(silent);
  if (silent_.empty()) return asked_at_.clear();
  if (!has_new_member && context.now.steady < due_) return;
  pause_ = has_new_member ? kEndsPauseMin : std::min(2 * pause_, kEndsPauseMax);
  due_ = context.after(pause_);

  const std::string key = report_key(facts.prefix);
  wire::RolloutEnds request{key};
  for (const std::string& name : silent_) {
    if (request.members.size() < wire::RolloutEnds::kMembersMax) request.members.push_back({name});
  }
  const Bytes message = wire::encoded(request);
  for (const MemberId witness : pick_witnesses(context, facts)) {
    asked_at_[witness] = context.now.steady;
    context.out.request(context.members.address(witness), context.after(context.config.swim.stream_timeout),
                        wire::OnStream{ByteView(message).subspan(1)});
  }
}

}  // namespace hearsay::services::rollout
