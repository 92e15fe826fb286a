#include "services/rollout/own_view.h"

#include <algorithm>
#include <iterator>

#include "services/rollout/leave_witness.h"
#include "services/rollout/queue.h"

namespace hearsay::services::rollout {
namespace {

// Failures with the same cause are all noticed within this time.
constexpr Duration kSameIncident = std::chrono::minutes(1);

// Those that have gone down `within` this time.
std::vector<std::string> missed_members(const Context& context, const Facts& facts, Duration within) {
  std::vector<std::string> names;
  for (const MemberId id : context.members.order()) {
    const table::Row& row = context.members.row(id);
    if (is_seen(context.members, id) || table::is_leaving_or_left(row)) continue;
    const std::string name(context.members.name(id));
    if (!facts.is_skipped(name) && context.now.steady - row.status_since < within) names.push_back(name);
  }
  return names;
}

// The saved peers still have members that left while this node was down. And a peer's table does not say which of
// its suspects have shut down.
bool has_left_unseen(const Context& context, const Facts& facts, const FormerParticipants& former,
                     const std::string& name) {
  const bool has_left = is_only_saved(context, name) && former.has_left_lately(name);
  return (has_left || former.has_ended(facts.prefix, name)) && !facts.former.contains(name);
}

// A node that has restarted with its data directory knows whom it misses. So does a new one that lost the members
// of its cluster soon after its join. If it has no records, it may only have been too late to get them.
bool knows_whom_it_misses(const Context& context, const Facts& facts) {
  const table::MemberTable& members = context.members;
  const Time joined_at = members.arrival().joined_at;
  const auto was_lost_early = [&](const std::string& name) {
    return members.row(members.find(name)).status_since - joined_at < kSameIncident;
  };
  return component::has_restarted(context) ||
         (facts.good.version.empty() && joined_at != kNever && std::ranges::any_of(facts.missed, was_lost_early));
}

// A member that this node does not know probes it. So it may have lost its disk, and only look like a new cluster.
bool is_expected_elsewhere(const Context& context, const Facts& facts) {
  const table::Arrival& arrival = context.members.arrival();
  return facts.good.version.empty() && !arrival.unknown_prober.empty() &&
         !context.members.find(arrival.unknown_prober).valid() &&
         context.now.steady - arrival.probed_at < kReportWait;
}

// A member that has left starts again with its keys, but without a list. The others have given its turn away, and
// its copy of the plan may not say so, or it has left before there was one. New machines that find it know no more
// than it does.
bool may_follow_outdated_plan(const Context& context, const Facts& facts) {
  if (!component::has_restarted(context) || facts.has_saved_list || facts.is_present_good()) return false;
  const auto& plan = facts.present.plan;
  const bool is_from_earlier_run =
      !facts.good.version.empty() && !facts.present.version.empty() && facts.may_predate_start;
  if (!plan && !is_from_earlier_run) return false;
  if (facts.has_met_old_member) return false;
  const table::MemberTable& members = context.members;
  // An agent without a sync that does not know the fleet may have been down since before the write.
  const bool is_writer_lost = !plan && !members.find(facts.writer).valid();
  return std::ranges::none_of(members.order(), [&](MemberId id) {
    if (members.is_self(id) || !is_seen(members, id)) return false;
    const std::string name(members.name(id));
    const Participant& member = facts.member(name);
    if (plan && plan->bystanders.contains(name)) return true;
    if (!member.is_known())
      return !is_writer_lost && context.now.steady - members.row(id).status_since >= kReportWait;
    return (member.report.is_resumed() && !member.report.lacks_list) ||
           (plan && std::ranges::count(plan->order, name) > 0);
  });
}

bool sees_most_members(const Context& context, const Facts& facts) {
  const table::MemberTable& members = context.members;
  const auto seen = std::ranges::count_if(members.order(), [&](MemberId id) { return is_seen(members, id); });
  return static_cast<std::size_t>(seen) > members.arrival().missed + facts.missed.size();
}

// Members without a sync cannot outweigh those that are known to have had one.
bool sees_most_participants(const Context& context, const Facts& facts) {
  const auto missed =
      std::ranges::count_if(facts.former, [&](const std::string& name) { return !is_seen(context.members, name); });
  const auto reporting = std::ranges::count_if(facts.members, [&](const auto& entry) {
    return entry.second.is_known() && is_seen(context.members, entry.first);
  });
  const auto seen = reporting + std::ssize(facts.former) - missed;
  return missed == 0 || seen > missed;
}

// The reports of members that are down do not reach a node that has restarted. It needs the list of a member that
// knows, or nobody around may miss most members.
bool has_found_fleet(const Context& context, const Facts& facts) {
  if (facts.blocked_by == Rollout::Cause::incomplete) return false;
  // Release 0.4 answers no census, and begins a rollout whomever it misses.
  const auto is_of_old_release = [](const auto& entry) {
    return entry.second.is_up() && entry.second.report.format < kReportFormat;
  };
  if (facts.has_census || std::ranges::any_of(facts.members, is_of_old_release)) return true;
  // It may have joined a remnant of the cluster, in this run or an earlier one. A new node has no count of its own,
  // so it believes such a member even after that has gone down.
  const auto misses = [&](const auto& entry) {
    const auto& [name, member] = entry;
    if (member.report.lacks_list && facts.has_outlived_fleet) return false;  // this node knows where they went
    const bool is_believed =
        member.is_up() || (!component::has_restarted(context) && std::ranges::count(facts.missed, name) > 0);
    return name != context.config.name && member.report.misses_members && is_believed;
  };
  return !facts.misses_members && std::ranges::none_of(facts.members, misses);
}

std::set<std::string> missed_by_other_members(const Context& context, const Facts& facts) {
  std::set<std::string> names;
  for (const auto& [name, member] : facts.members) {
    if (name != context.config.name && member.is_up())
      names.insert(member.report.missed.begin(), member.report.missed.end());
  }
  std::erase_if(names,
                [&](const std::string& name) { return is_seen(context.members, name) || facts.is_skipped(name); });
  return names;
}

// A member without a report may have no sync, or its report may be on its way.
bool may_lack_reports(const Context& context, const Facts& facts) {
  const table::MemberTable& members = context.members;
  return std::ranges::any_of(members.order(), [&](MemberId id) {
    return !members.is_self(id) && is_seen(members, id) && !facts.member(std::string(members.name(id))).is_known();
  });
}

// A member that returns may have the only copy of the plan, and its report arrives before its keys.
bool may_await_plan(const Context& context, const Facts& facts) {
  return std::ranges::any_of(facts.members, [&](const auto& entry) {
    const auto& [name, member] = entry;
    return name != context.config.name && member.report.is_resumed() && member.reporting_for < kRecordsWait;
  });
}

// A running member has heard it leave or shut down, and so has its records.
bool has_handed_over(const Facts& facts, const FormerParticipants& former, const std::string& name) {
  return (former.has_left_lately(name) || former.was_told_of_shutdown(facts.prefix, name)) &&
         !facts.former.contains(name);
}

// Any member may write the plan, so it is not enough that the one with a doubt waits.
void add_doubts_of_others(const Context& context, const FormerParticipants& former, Facts& facts) {
  std::set<std::string> names;
  for (const auto& [name, doubts] : facts.bystander_doubts) {
    facts.awaits_reports = facts.awaits_reports || (doubts.awaits_former && is_seen(context.members, name));
    // It may have ended since, and cannot withdraw them.
    for (const std::string& missed : doubts.unheard) {
      const bool is_back = facts.member(missed).is_known() || is_seen(context.members, missed);
      if (!is_back && !has_handed_over(facts, former, missed)) names.insert(missed);
    }
  }
  for (const auto& [name, member] : facts.members) {
    const Report& report = member.report;
    if (name == context.config.name || (!report.awaits_former && report.unheard.empty())) continue;
    // The doubt of a member that has ended in order is over when all those whom it has named have reported.
    const bool has_named_all = !report.awaits_former && report.unheard.size() < kMissingReportedMax;
    if (member.may_be_up() || (member.has_departed() && has_named_all)) {
      facts.awaits_reports = facts.awaits_reports || report.awaits_former;
      for (const std::string& missed : report.unheard) {
        if (!facts.member(missed).is_known()) names.insert(missed);
      }
    } else if (member.presence != Presence::removed) {
      names.insert(name);  // it cannot withdraw its doubt, so an operator decides
    }
  }
  for (const std::string& name : names) {
    if (!facts.is_skipped(name) && std::ranges::count(facts.unheard, name) == 0) facts.unheard.push_back(name);
  }
}

// A member that has left starts again without any former members, but with its keys. Then only the writer's name
// shows that there is another part of the cluster.
bool misses_writer(const Context& context, const Facts& facts) {
  const bool is_on_its_own =
      component::has_restarted(context) && !facts.has_saved_list && context.members.arrival().joined_at == kNever;
  return is_on_its_own && !facts.writer.empty() && !context.members.find(facts.writer).valid() &&
         !facts.is_skipped(facts.writer);
}

// Such a member would have the plan, if there was one.
bool has_any_member_kept_running(const Context& context, const Facts& facts) {
  return std::ranges::any_of(facts.members, [&](const auto& entry) {
    const auto& [name, member] = entry;
    return name != context.config.name && member.is_up() && !member.is_younger_than_version;
  });
}

// Only this node's saved peers have that member. Neither a running participant nor the last plan knows of a sync
// there.
bool was_bystander(const Context& context, const Facts& facts, const std::string& name) {
  if (!is_only_saved(context, name) || !facts.has_census || !facts.has_saved_list || facts.former.contains(name))
    return false;
  const auto& plan = facts.good.plan;
  return !plan ||
         (std::ranges::count(plan->order, name) == 0 && !plan->absent.contains(name) && !plan->gone.contains(name));
}

// Members that have shut down do not count towards the share. So the others may have had a plan of their own, which
// the returning ones would repeat with a second first stage.
void find_unheard_members(const Context& context, const FormerParticipants& former, Facts& facts) {
  const table::MemberTable& members = context.members;
  const Duration uptime = uptime_of(context);
  facts.awaits_reports = facts.awaits_former = false;
  facts.unheard.clear();
  facts.own_unheard.clear();
  if (!facts.may_have_unknown_plan()) return;
  const auto has_reported = [&](const std::string& name) { return facts.member(name).is_known(); };
  // The wait must not end by itself, so it goes by the time of the write.
  const Duration within = std::max(facts.written_ago, facts.version_age) + kAbsenceCounted;
  facts.unheard = missed_members(context, facts, within);
  // Otherwise an agent without a sync may have given the version to new machines, and have the only record of that.
  const bool excuses_bystanders = has_any_member_kept_running(context, facts);
  std::erase_if(facts.unheard, [&](const std::string& name) {
    const bool may_have_outlived_fleet = !excuses_bystanders && facts.unheard_peers.contains(name);
    return (!may_have_outlived_fleet && was_bystander(context, facts, name)) ||
           has_handed_over(facts, former, name);
  });
  facts.awaits_former = members.arrival().missed > 0;
  // The table gets no row for a saved member that is ephemeral.
  if (facts.has_saved_list && !facts.awaits_former) {
    std::ranges::copy_if(facts.former, std::back_inserter(facts.unheard),
                         [&](const std::string& name) { return !members.find(name).valid(); });
  }
  for (const auto& [name, last_up] : facts.dropped_peers) {
    const bool is_recent = context.now.wall - last_up < within;
    if (is_recent && !excuses_bystanders && !facts.former.contains(name)) facts.unheard.push_back(name);
  }
  if (!facts.awaits_former && misses_writer(context, facts)) facts.unheard.push_back(facts.writer);
  std::erase_if(facts.unheard, has_reported);
  facts.awaits_reports = facts.awaits_former || may_await_plan(context, facts) ||
                         (uptime < kReportWait && may_lack_reports(context, facts));
  facts.own_unheard = facts.unheard;
  facts.own_unheard.resize(std::min(facts.own_unheard.size(), kMissingReportedMax));
  add_doubts_of_others(context, former, facts);
}

// The last member that this node had contact with has left or shut down. So the network still worked after the
// others had fallen silent.
bool was_left_alone(const Context& context, const Facts& facts, const FormerParticipants& former) {
  Duration since_departure = Duration::max();
  Duration since_loss = Duration::max();
  const auto note = [&](bool is_orderly, Duration ago) {
    Duration& latest = is_orderly ? since_departure : since_loss;
    latest = std::min(latest, ago);
  };
  // The absence of a member whose sync has stopped says nothing about its agent.
  const auto is_followed = [](const Participant& member) {
    return member.is_known() && member.presence != Presence::stopped;
  };
  for (const auto& [name, member] : facts.members) {
    if (is_followed(member) && !member.is_up()) note(member.has_departed(), member.absent_for);
  }
  const table::MemberTable& members = context.members;
  for (const MemberId id : members.order()) {
    const table::Row& row = members.row(id);
    const std::string name(members.name(id));
    if (is_seen(members, id) || is_only_saved(context, name) || is_followed(facts.member(name))) continue;
    // A member that has shut down is declared failed much later, so its time says nothing.
    if (has_shut_down(members, id, facts, former)) continue;
    const bool has_left = table::is_leaving_or_left(row) && !is_only_forgotten(members, id);
    // One that this node has never heard may have shut down before this node came, which a join does not reveal.
    const bool is_lost_unheard = !has_left && row.last_contact == Time{};
    note(has_left, is_lost_unheard ? uptime_of(context) : context.now.steady - row.status_since);
  }
  return since_departure <= since_loss;
}

// The members behind a cut are suspected one by one, so for some seconds both sides may still see the writer.
bool may_have_lost_writer(const Context& context, const Facts& facts, MemberId writer) {
  if (!writer.valid() || context.members.is_self(writer)) return false;
  Duration since_loss = facts.former.empty() ? kReportWait : uptime_of(context);
  for (const auto& [name, member] : facts.members) {
    if (member.presence == Presence::down || member.presence == Presence::unsure)
      since_loss = std::min(since_loss, member.absent_for);
  }
  return since_loss < kReportWait && context.members.row(writer).last_contact < context.now.steady - since_loss;
}

// Compares the members that this node still sees with those that it has lost in the same incident.
void weigh_losses(const Context& context, const FormerParticipants& former, Facts& facts) {
  Duration incident = kSameIncident;
  const std::string trial = facts.shown().trial();
  for (const auto& [name, member] : facts.members) {
    const bool is_current = has_begun(member.phase_in(trial));
    if (member.is_silent() && is_current) incident = std::max(incident, member.absent_for + kSameIncident);
  }
  std::size_t seen = 0;
  std::size_t lost = 0;
  for (const auto& [name, member] : facts.members) {
    const bool is_missed = member.presence == Presence::down || member.presence == Presence::unsure;
    if (is_missed && member.absent_for < incident && !facts.is_skipped(name)) ++lost;
  }
  const table::MemberTable& members = context.members;
  for (const MemberId id : members.order()) {
    const table::Row& row = members.row(id);
    if (is_seen(members, id)) {
      ++seen;
    } else if (!table::is_leaving_or_left(row) && !has_shut_down(members, id, facts, former) &&
               context.now.steady - row.status_since < incident &&
               !facts.members.contains(std::string(members.name(id)))) {
      ++lost;
    }
  }
  const MemberId writer = members.find(facts.writer);
  facts.sees_writer = writer.valid() && is_seen(members, writer);
  facts.may_have_lost_writer = may_have_lost_writer(context, facts, writer);
  facts.is_in_minority = lost > seen;
  facts.is_alone = members.up() <= 1;
  facts.is_cut_off = lost > 0 && facts.is_alone && !was_left_alone(context, facts, former);
}

}  // namespace

Duration uptime_of(const Context& context) { return context.now.steady - context.members.self_row().status_since; }

bool is_seen(const table::MemberTable& members, MemberId id) {
  return members.row(id).verdict == table::Verdict::alive && !members.is_unreachable(id);
}

bool is_seen(const table::MemberTable& members, const std::string& name) {
  const MemberId id = members.find(name);
  return id.valid() && is_seen(members, id);
}

bool has_shut_down(const table::MemberTable& members, MemberId id, const Facts& facts,
                   const FormerParticipants& former) {
  if (members.has_said_farewell(id)) return true;
  // The last members of a zone are never declared failed.
  const bool is_down = members.row(id).verdict == table::Verdict::dead || members.is_unreachable(id);
  return is_down && former.has_ended(facts.prefix, std::string(members.name(id)));
}

bool is_only_saved(const Context& context, const std::string& name) {
  return context.members.row(context.members.find(name)).incarnation == 0;
}

// An operator has said to continue. Orders from before this node's start may also be from before its leave.
bool OwnView::has_new_orders(const Facts& facts) {
  const std::string orders = encode(facts.present.orders);
  if (!first_orders_) first_orders_ = orders;
  return orders != first_orders_;
}

void OwnView::judge_knowledge_of_fleet(const Context& context, Facts& facts) {
  facts.missed.clear();
  facts.missed_by_others = missed_by_other_members(context, facts);
  facts.misses_members = facts.may_have_outdated_plan = false;
  if (knows_fleet_) return;
  facts.missed = missed_members(context, facts, kAbsenceCounted);
  std::erase_if(facts.missed, [&](const std::string& name) {
    return (facts.has_whole_saved_list && !facts.former.contains(name)) ||
           has_left_unseen(context, facts, *former_, name);
  });
  facts.may_have_outdated_plan = may_follow_outdated_plan(context, facts) && !has_new_orders(facts);
  facts.misses_members =
      (!facts.has_whole_saved_list && knows_whom_it_misses(context, facts) && !sees_most_members(context, facts)) ||
      !sees_most_participants(context, facts) || is_expected_elsewhere(context, facts) ||
      facts.may_have_outdated_plan;
  for (const std::string& name : facts.former) {
    if (!context.members.find(name).valid()) facts.missed.push_back(name);
  }
  facts.knows_fleet = knows_fleet_ = has_found_fleet(context, facts);
  facts.lacks_list = !knows_fleet_ && component::has_restarted(context) && !facts.has_saved_list;
}

void OwnView::refresh(const Context& context, Facts& facts) {
  weigh_losses(context, *former_, facts);
  judge_knowledge_of_fleet(context, facts);
  find_unheard_members(context, *former_, facts);
  // When a partition ends, the members are back before their reports. A plan would then have only this node.
  if (facts.misses_members && !facts.missed.empty()) reports_due_ = context.after(kReportWait);
  // The same holds for the keys and doubts of an agent without a sync.
  if (facts.awaits_former || !facts.unheard.empty())
    reports_due_ = std::max(reports_due_, context.after(kRecordsWait));
  if (context.now.steady < reports_due_ && may_lack_reports(context, facts)) facts.awaits_reports = true;
}

}  // namespace hearsay::services::rollout
