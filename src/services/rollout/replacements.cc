#include "services/rollout/replacements.h"

#include <algorithm>

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {
namespace {

// Empty: there is none.
std::string first_unseen(const Context& context, const FormerParticipants::LastUp& members) {
  for (const auto& [name, last_up] : members) {
    if (!is_seen(context.members, name)) return name;
  }
  return {};
}

// The same among the members with a report. Suspects are included, because an autoscaler may be quicker than the
// failure detector. They still count until they turn out to be down.
std::string first_replaceable(const Context& context, const Facts& facts) {
  for (const auto& [name, member] : facts.members) {
    // A node that starts gets the reports of suspects together with those of old members that look new.
    const bool knows_old_members = facts.has_census || member.reporting_for >= kReportWait;
    const bool is_suspect = member.presence == Presence::unsure && !is_seen(context.members, name);
    const bool is_missed = member.presence == Presence::down || (is_suspect && knows_old_members);
    if (is_missed && !member.is_replaced && is_in_fleet(facts, name)) return name;
  }
  return {};
}

}  // namespace

void take_place(const Context& context, Facts& facts, FormerParticipants& former, const std::string& name,
                const Report& report) {
  FormerParticipants::LastUp& without_report = former.of(facts.prefix);
  const bool is_back = without_report.erase(name) > 0 || former.has_left_lately(name);
  if (is_back) return;
  const std::string known = report.turns == 0 ? first_replaceable(context, facts) : "";
  const std::string listed = report.is_resumed() ? "" : first_unseen(context, without_report);
  if (!known.empty() && (listed.empty() || known < listed)) {
    facts.members.at(known).is_replaced = true;
  } else {
    without_report.erase(listed);
  }
}

std::set<std::string> planned_and_not_replaced(const Facts& facts) {
  const Plan& plan = facts.present.plan.value();
  const auto is_new_machine = [&](const std::string& name) {
    return facts.member(name).is_known() && !facts.member(name).report.is_resumed();
  };
  const auto is_replaced = [](const auto& entry) { return entry.second.is_replaced; };
  auto places =
      std::ranges::count_if(plan.added, is_new_machine) - std::ranges::count_if(facts.members, is_replaced);
  std::set<std::string> planned = plan.absent;
  planned.insert(plan.order.begin(), plan.order.end());
  for (auto name = planned.begin(); name != planned.end() && places > 0;) {
    const Participant& member = facts.member(*name);
    if (member.is_known() || member.end || plan.added.contains(*name)) {
      ++name;
    } else {
      name = planned.erase(name);
      --places;
    }
  }
  return planned;
}

void adopt_replacements(const Context& context, Facts& facts, FormerParticipants& former,
                        const FormerParticipants::LastUp& listed, bool is_complete) {
  FormerParticipants::LastUp counted = listed;
  // The peer has yet to hear of some new machines, such as this one.
  for (const auto& [name, member] : facts.members) {
    const bool is_new = !member.report.is_resumed() && !listed.contains(name) && !former.has_left_lately(name);
    if (member.is_up() && is_new) counted.erase(first_unseen(context, counted));
  }
  std::erase_if(former.of(facts.prefix), [&](const auto& entry) { return !counted.contains(entry.first); });
  for (auto& [name, member] : facts.members) {
    const bool can_peer_tell = is_complete || listed.contains(name);
    if (can_peer_tell && member.is_known() && !is_seen(context.members, name))
      member.is_replaced = !counted.contains(name);
  }
}

}  // namespace hearsay::services::rollout
