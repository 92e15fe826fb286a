#include "services/rollout/missed_ends.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "services/rollout/own_view.h"
#include "services/rollout/witnesses.h"
#include "wire/encoded.h"
#include "wire/rollouts.h"

namespace hearsay::services::rollout {
namespace {

constexpr Duration kEndsPauseMin = std::chrono::milliseconds(500);
constexpr Duration kEndsPauseMax = std::chrono::seconds(16);
constexpr Duration kConfirmationWait = std::chrono::seconds(2);

// Those that have shut down would not count. They may never return, so waiting for them is not enough. To a node
// that has joined since, they are suspects.
void add_members_missed_for_share(const Facts& facts, const Verdict& verdict, std::set<std::string>& names) {
  if (!verdict.lacks_members()) return;
  for (const auto* members : {&verdict.queue.counted, &verdict.queue.steady}) {
    std::ranges::copy_if(*members, std::inserter(names, names.end()),
                         [&](const std::string& name) { return !facts.member(name).is_up(); });
  }
}

// Late members have no plan. A suspect that others know to have ended makes this node's queue differ from theirs,
// so they do not confirm its turn.
void add_suspects_among_late_members(const Context& context, const Facts& facts, const Queue& late,
                                     std::set<std::string>& names) {
  if (late.passed == late.order.size() || std::ranges::count(late.order, context.config.name) == 0) return;
  std::ranges::copy_if(late.order, std::inserter(names, names.end()),
                       [&](const std::string& name) { return facts.member(name).presence == Presence::unsure; });
}

std::set<std::string> names_to_ask_about(const Context& context, const Facts& facts, const Verdicts& verdicts) {
  std::set<std::string> names;
  for (const Verdict* verdict : {&verdicts.present, &verdicts.late}) {
    if (!verdict->lost.empty()) names.insert(verdict->lost);
    // It may be a witness that has seen this one fall silent.
    if (verdict->has_unrecorded_silence()) names.insert(verdict->failure.member);
  }
  for (const auto& [name, member] : facts.members) {
    if (member.lacks_result && member.presence == Presence::unsure) names.insert(name);
  }
  // Members that do not confirm this one's turn may only look alive. Another zone needs half a minute to tell.
  if (const Participant& self = facts.member(context.config.name);
      self.report.phase == Phase::announced && self.phase_age >= kConfirmationWait) {
    for (const Verdict* verdict : {&verdicts.present, &verdicts.late})
      names.insert(verdict->unconfirmed_by.begin(), verdict->unconfirmed_by.end());
  }
  for (const Verdict* verdict : {&verdicts.present, &verdicts.late})
    add_members_missed_for_share(facts, *verdict, names);
  add_suspects_among_late_members(context, facts, verdicts.late.queue, names);
  if (facts.misses_members) names.insert(facts.missed.begin(), facts.missed.end());
  names.insert(facts.own_unheard.begin(), facts.own_unheard.end());
  const Run& run = facts.present;
  if (facts.is_present_good() || run.halt || !run.plan) return names;
  // A member that has just shut down still looks alive to a node that joins, and its witnesses may soon be gone,
  // too.
  const bool is_newcomer = context.now.steady - context.members.self_row().status_since < kReportWait;
  const auto maybe_add = [&](const std::string& name) {
    const Participant& member = facts.member(name);
    const bool will_report = is_seen(context.members, name) && !member.is_barred;
    const bool is_silent = member.is_known() ? member.is_silent() : !will_report && !member.end;
    const bool may_only_look_up =
        is_newcomer && member.may_be_up() && has_begun(member.report.phase) && name != context.config.name;
    if ((is_silent || may_only_look_up) && !facts.is_skipped(name)) names.insert(name);
  };
  std::ranges::for_each(run.plan->order, maybe_add);
  std::ranges::for_each(run.plan->absent, maybe_add);
  return names;
}

bool would_halt_by_silence(const Verdict& verdict, const std::string& name) {
  return verdict.has_unrecorded_silence() && verdict.failure.member == name;
}

}  // namespace

SilentMembers silent_members(const Context& context, const Facts& facts, const Verdicts& verdicts) {
  SilentMembers silent;
  for (const std::string& name : names_to_ask_about(context, facts, verdicts)) {
    silent[name] = {facts.member(name).presence,
                    would_halt_by_silence(verdicts.present, name) || would_halt_by_silence(verdicts.late, name)};
  }
  return silent;
}

// Members take turns.
std::vector<MemberId> MissedEnds::pick_witnesses(const Context& context, const Facts& facts) const {
  std::vector<MemberId> witnesses =
      members_by_last_contact(context, [&](MemberId id) { return can_bear_witness(context, facts, id); });
  std::ranges::stable_sort(witnesses, {},
                           [&](MemberId id) { return asked_at_.contains(id) ? asked_at_.at(id) : Time::min(); });
  witnesses.resize(std::min(witnesses.size(), kWitnessesAsked));
  // At first, only a barred member itself knows how its trial has ended (own_end.h).
  for (const auto& [name, silence] : silent_) {
    const MemberId id = context.members.find(name);
    if (id.valid() && can_only_listen(context, facts.prefix, id)) witnesses.push_back(id);
  }
  return witnesses;
}

void MissedEnds::maybe_ask(Context& context, const Facts& facts, SilentMembers silent) {
  const bool has_news = !std::ranges::includes(silent_, silent);
  silent_ = std::move(silent);
  if (silent_.empty()) return asked_at_.clear();
  if (!has_news && context.now.steady < due_) return;
  pause_ = has_news ? kEndsPauseMin : std::min(2 * pause_, kEndsPauseMax);
  due_ = context.after(pause_);

  const std::string key = report_key(facts.prefix);
  wire::RolloutEnds request{key};
  for (const auto& [name, silence] : silent_) {
    if (request.members.size() < wire::RolloutEnds::kMembersMax) request.members.push_back({name});
  }
  const Bytes message = wire::encoded(request);
  for (const MemberId witness : pick_witnesses(context, facts)) {
    asked_at_[witness] = context.now.steady;
    send_request(context, witness, message);
  }
}

}  // namespace hearsay::services::rollout
