#include "services/rollout/plan.h"

#include <algorithm>
#include <set>
#include <span>

#include "services/rollout/shutdown_limit.h"
#include "services/rollout/suspect_groups.h"
#include "services/rollout/turn_order.h"

namespace hearsay::services::rollout {
namespace {

// Keeps the plan of a very large fleet within the size of a value.
constexpr std::size_t kStartsNotedMax = 2000;

void append_member(Plan& plan, const std::string& name, const Participant& member) {
  plan.order.push_back(name);
  if (member.report.started != 0 && plan.started.size() < kStartsNotedMax)
    plan.started[name] = member.report.started;
}

// The stages may have begun in another run of the same write. In a new order, they would reach further members.
void keep_order(Plan& plan, const std::vector<std::string>& former_order) {
  std::map<std::string_view, std::size_t> places;
  for (const std::string& name : former_order) places.emplace(name, places.size());
  std::ranges::stable_sort(plan.order, {}, [&](const std::string& name) {
    const auto found = places.find(name);
    return found == places.end() ? places.size() : found->second;
  });
}

void update_bystanders(Plan& plan, const Facts& facts) {
  for (const auto& [name, bystander] : facts.bystanders) {
    if (bystander.state == Bystander::State::steady) plan.bystanders.emplace(name, bystander.run);
    if (bystander.state == Bystander::State::gone) plan.bystanders.erase(name);
  }
}

// Its machine or its sync. A member that is only barred keeps running.
bool has_ended_in_order(const Participant& member) {
  return member.presence == Presence::stopped ||
         (member.presence == Presence::departed && (!member.is_barred || member.has_said_farewell));
}

// Another member may have a later report of a silent one than this node, and need longer to notice the silence.
struct SeenTurns {
  bool is_any_begun = false;
  std::set<std::string> names;  // after the first stage
};

SeenTurns turns_seen_by_others(const Facts& facts) {
  const std::string trial = facts.present.trial();
  SeenTurns seen;
  for (const auto& [name, member] : facts.members) {
    if (!member.is_up() || member.report.begun_trial != trial) continue;
    seen.is_any_begun = true;
    seen.names.insert_range(member.report.witnessed);
  }
  return seen;
}

class Revision {
 public:
  Revision(const Facts& facts, const Queue& queue) : facts_(facts), queue_(queue) {}

  Plan make() {
    remember_stage_before_restarts();
    drop_members();
    note_skipped_members();
    note_restarts();
    add_outsiders();
    maybe_order_by_life_left();
    stop_counting_the_departed();
    forget_outdated_ends();
    forget_former_suspects();
    queue_.groups.forget_ends_in_proven_groups(plan_);
    // Only when it matters or costs no further write, because a rollout is blocked while nobody can revise its
    // plan.
    const bool matters = queue_.were_all_away || queue_.reachable == 0;
    if (matters || plan_ != facts_.present.plan) update_bystanders(plan_, facts_);
    return plan_;
  }

 private:
  // How many at the head of the queue may have had a turn, if this many members have ever passed. Those that have
  // passed and restarted stand among them again.
  std::size_t places_once_open(std::size_t ever_passed) const {
    const std::uint32_t stage = queue_.stage_at(ever_passed);
    return stage == queue_.ends.size() ? queue_.order.size() : queue_.ends[stage - 1] - passed_without_place_;
  }

  // A member that has passed waits for another turn after a restart, so the rollout may return to the first stage.
  // It has also forgotten who had begun the later one, and those may have died of the version.
  void remember_stage_before_restarts() {
    if (queue_.passed_earlier.size() == passed_without_place_) return;
    const std::size_t once_open = places_once_open(queue_.ever_passed());
    const auto is_up = [this](const std::string& name) { return facts_.member(name).is_up(); };
    // Only when it matters, because each revision is a write.
    if (!std::ranges::all_of(std::span(queue_.order).first(once_open), is_up))
      plan_.invited = std::max(plan_.invited, static_cast<std::uint32_t>(once_open));
  }

  void drop_members() {
    std::set<std::string> dropped;
    std::size_t invited = plan_.invited;
    std::size_t invited_dropped = 0;
    for (std::size_t place = 0; place < queue_.order.size(); ++place) {
      if (!maybe_drop(place)) continue;
      const std::string& name = queue_.order[place];
      dropped.insert(name);
      const Participant& member = facts_.member(name);
      note_lost_place(name);
      // Without those that have passed, the rollout may return to the first stage.
      if (member.report.passed == plan_.version || place < queue_.passed || member.has_departed_unseen())
        invited =
            std::max(invited, places_once_open(std::max(queue_.ever_passed(), passed_without_place_ + place + 1)));
      if (place < invited) ++invited_dropped;
    }
    plan_.invited = static_cast<std::uint32_t>(invited - invited_dropped);
    // One that has passed may be the only member that has reported them.
    const auto has_passed = [this](const std::string& name) {
      return has_ever_passed(facts_.member(name), facts_.present);
    };
    if (std::ranges::any_of(dropped, has_passed)) plan_.all_groups = all_group_names(facts_);
    if (is_setback()) ++plan_.setbacks;
    if (!dropped.empty()) plan_.largest_stage = static_cast<std::uint32_t>(largest_stage_reached(facts_, queue_));
    std::erase_if(plan_.order, [&](const std::string& name) { return dropped.contains(name); });
    for (const std::string& name : dropped) plan_.started.erase(name);
  }

  // Members that had passed have just been dropped, and no other one runs the version.
  bool is_setback() const {
    const auto runs_it = [this](const std::string& name) {
      return facts_.member(name).is_up() && is_trying(facts_.member(name).phase_in(trial_));
    };
    return plan_.passed_earlier != facts_.present.plan.value().passed_earlier &&
           std::ranges::none_of(queue_.order, runs_it);
  }

  void note_lost_place(const std::string& name) {
    const Participant& member = facts_.member(name);
    if (has_ended_in_order(member)) plan_.last_ended_start = member.report.first_start();
    if (has_ever_passed(member, facts_.present)) {
      plan_.passed_earlier.insert(name);
      return queue_.groups.note_pass(member, plan_);
    }
    queue_.groups.note_absence(member, plan_.ended_unhealthy.contains(name), plan_);
    const auto is_interrupted_in = [&](const Plan& plan) {
      return plan.interrupted.contains(name) || plan.interrupted_last.contains(name);
    };
    // One that returns and ends again counts once.
    const bool was_in_trial = is_interrupted_in(plan_) && !is_interrupted_in(facts_.present.plan.value());
    if (has_ended_in_order(member)) Groups::note_end(member, facts_.wall_time, was_in_trial, plan_);
  }

  // Once a machine has ended and another has come, the fleet may be being replaced. The usual order would then give
  // each turn to the machine that has waited longest, which an autoscaler ends next.
  // Only a revision that changes the members does this, because no other one knows their zones.
  void maybe_order_by_life_left() {
    const Plan& before = facts_.present.plan.value();
    const auto is_new_machine = [this](const std::string& name) {
      const Participant& member = facts_.member(name);
      return member.is_younger_than_version && !member.report.is_resumed();
    };
    if (plan_.last_ended_start == 0 || plan_.order == before.order) return;
    if (std::ranges::none_of(plan_.order, is_new_machine)) return;
    std::set<std::string> fixed = queue_.members_with_turn(facts_);
    fixed.insert_range(facts_.present.orders.skipped);
    const auto movable = std::ranges::stable_partition(plan_.order, [&](const std::string& name) {
      return fixed.contains(name) || has_begun(facts_.member(name).phase_in(trial_));
    });
    std::ranges::move(in_order_of_life_left({movable.begin(), movable.end()}, facts_, plan_.last_ended_start),
                      movable.begin());
    keep_moved_members_invited(fixed);
  }

  // A member that once had a turn may have begun unheard, so its silence must never be taken for an absence.
  void keep_moved_members_invited(const std::set<std::string>& fixed) {
    const std::size_t once_open =
        std::max<std::size_t>(places_once_open(queue_.ever_passed()), facts_.present.plan.value().invited);
    const std::set<std::string> had_turn(std::from_range,
                                         std::span(queue_.order).first(std::min(once_open, queue_.order.size())));
    for (std::size_t place = plan_.invited; place < plan_.order.size(); ++place) {
      const std::string& name = plan_.order[place];
      if (had_turn.contains(name) && !fixed.contains(name)) plan_.invited = static_cast<std::uint32_t>(place + 1);
    }
  }

  bool maybe_drop(std::size_t place) {
    const std::string& name = queue_.order[place];
    const Participant& member = facts_.member(name);
    const Phase phase = member.phase_in(trial_);
    const bool was_interrupted = member.report.trial == trial_ && member.report.interruptions > 0;
    if (member.presence == Presence::departed) {
      // One that is only barred keeps running the version for a while, even if it has passed. If its turn had come,
      // its word that it has begun may still be on the way.
      const bool is_just_barred = member.is_barred && place < queue_.open() && member.absent_for < kAbsentWait;
      const bool may_have_begun_unseen =
          !member.is_known() && member.absent_for < kAbsentWait && !member.has_departed_unseen();
      if (member.is_going_back_from(trial_) || is_just_barred || may_have_begun_unseen) return false;
      const bool is_unfinished = has_begun(phase) && phase != Phase::passed;
      // An announcement harms no machine, and a member that is only barred keeps running.
      const bool was_trying = is_unfinished && (is_trying(phase) || (member.end && member.end->was_trying));
      if ((was_trying && has_ended_in_order(member)) || was_interrupted) note_interruption(name);
      plan_.gone.insert(name);
      return true;
    }
    if (phase != Phase::waiting) return false;
    const bool is_excluded = member.report.excluded == plan_.version;
    if (is_excluded && plan_.excluded.size() < kStartsNotedMax) plan_.excluded[name] = member.report.started;
    if (is_excluded || member.has_departed_unseen()) {
      plan_.gone.insert(name);
      return true;
    }
    const bool is_absent =
        member.presence == Presence::stopped ||
        (member.is_silent() && !seen_by_others_.names.contains(name) && cannot_have_begun(member, place));
    if (is_absent) plan_.absent.insert(name);
    if (is_absent && was_interrupted) note_interruption(name);
    return is_absent;
  }

  // In the last stage, no further member gets the version in its place, and a scale-in may hit all at once.
  void note_interruption(const std::string& name) {
    const bool is_last_stage = queue_.passed > 0 && queue_.is_in_last_stage();
    const Report& report = facts_.member(name).report;
    if (report.passed == plan_.version) return;
    (is_last_stage ? plan_.interrupted_last : plan_.interrupted).insert(name);
    if (report.has_turned_unhealthy) plan_.ended_unhealthy.insert(name);
    const std::uint64_t ended_ms = unix_ms_of(facts_.wall_time - facts_.member(name).absent_for);
    if (!is_last_stage) plan_.last_interrupted_ms = std::max(plan_.last_interrupted_ms, ended_ms);
  }

  // They are no longer in the queue, so no later end of theirs would be noted.
  void note_skipped_members() {
    for (const std::string& name : facts_.present.orders.skipped) {
      const Report& report = facts_.member(name).report;
      if (report.trial == trial_ && report.has_turned_unhealthy && report.passed != plan_.version)
        plan_.ended_unhealthy.insert(name);
      queue_.groups.note_absence(facts_.member(name), plan_.ended_unhealthy.contains(name), plan_);
    }
  }

  // A silent member may have applied the version on the other side of a partition, or have died of it.
  bool cannot_have_begun(const Participant& member, std::size_t place) const {
    if (facts_.present.orders.is_at_once) return true;  // no later stage needs protection
    if (!queue_.has_share || !knows_the_stage_ || !member.is_known()) return false;
    if (place < plan_.invited) return false;
    if (place >= queue_.open()) return true;
    if (queue_.stage() > 1) {
      if (std::min(member.absent_for, queue_.stage_age) < kAbsentWait) return false;
      const bool was_down_before_turn = member.absent_for > queue_.stage_age;
      return was_down_before_turn || (member.report.format >= kReportFormat && would_witness_know_);
    }
    // The first stage begins only when most members have heard of that. Then one of this majority would know, and
    // would have said so by now. It takes two thirds, because members may have come and gone since.
    const std::size_t missing = std::max(queue_.counted.size(), queue_.order.size()) - queue_.reachable;
    // Those that have restarted are reachable, but may have been the other half, and have forgotten it.
    const auto original = static_cast<std::size_t>(std::ranges::count_if(
        queue_.counted, [this](const std::string& name) { return !plan_.added.contains(name); }));
    const std::size_t witnesses = count_witnesses();
    const bool has_majority = witnesses >= 2 * std::max<std::size_t>(missing, 1) && 2 * witnesses > original;
    return has_majority && queue_.begun == 0 && !seen_by_others_.is_any_begun &&
           member.report.format >= kReportFormat && member.absent_for >= kAbsentWait;
  }

  // A crash may be noticed only after the member's stage has begun. But it applies nothing until one that has
  // passed has heard its announcement, and that one would have halted the rollout by now, unless it has forgotten.
  // A large last stage has no witness, and no later one to protect. A member that returns from it can still halt
  // the version.
  bool would_witness_know() const {
    return std::ranges::all_of(queue_.order, [this](const std::string& name) {
      const Participant& member = facts_.member(name);
      if (member.report.tried != plan_.version && member.phase_in(trial_) != Phase::passed) return true;
      const bool has_restarted = member.report.is_resumed() && member.reporting_for < facts_.version_age;
      return member.is_up() && member.report.format >= kReportFormat && !has_restarted;
    });
  }

  // Those that have been there since before the version. A node that starts gets reports and keys at about the same
  // time.
  std::size_t count_witnesses() const {
    constexpr Duration kMargin = std::chrono::seconds(2);
    // This node may have got the version late, after a partition.
    const Duration age = std::max(facts_.version_age, facts_.written_ago);
    const std::set<std::string_view> placed(plan_.order.begin(), plan_.order.end());
    return static_cast<std::size_t>(std::ranges::count_if(queue_.counted, [&](const std::string& name) {
      const Participant& member = facts_.member(name);
      return member.is_up() && member.reporting_for > age + kMargin && was_in_first_edition(name, placed);
    }));
  }

  // Any other member may have come behind a partition. The first stage then had its majority without that one.
  bool was_in_first_edition(const std::string& name, const std::set<std::string_view>& placed) const {
    return !plan_.added.contains(name) && (plan_.absent.contains(name) || placed.contains(name));
  }

  // Only of those that may begin, because each revision is a write.
  void note_restarts() {
    for (std::size_t place = 0; place < queue_.open(); ++place) {
      const auto noted = plan_.started.find(queue_.order[place]);
      if (noted == plan_.started.end() || may_have_forgotten_trial(facts_, noted->first)) continue;
      if (has_returned(facts_, noted->first)) plan_.returned.insert(noted->first);
      noted->second = std::max(noted->second, facts_.member(noted->first).report.started);
    }
  }

  // For a success, if all of its members pass.
  bool would_queue_suffice() const {
    return queue_.is_half(queue_.order.size(), queue_.has_share ? passed_without_place_ : 0);
  }

  void add_outsiders() {
    // If they could always join the last stage, steady growth would never let it end.
    const bool has_room = !queue_.is_in_last_stage() || !would_queue_suffice() ||
                          awaits_new_group_member(plan_, facts_) || awaits_suspect_group(facts_, queue_);
    const std::set<std::string> placed(plan_.order.begin(), plan_.order.end());
    for (const std::string& name : queue_.counted) {
      if (placed.contains(name)) continue;
      const Participant& member = facts_.member(name);
      if (queue_.passed == 0 && !plan_.absent.contains(name) && !plan_.gone.contains(name))
        plan_.added.insert(name);
      const bool gets_place = member.is_up() && (has_room || is_trying(member.phase_in(trial_)));
      // It is next if the others end, and those may then return with this edition.
      const bool is_next = !gets_place && plan_.added.contains(name) && !member.report.is_resumed();
      if ((!member.may_be_up() || is_next) && !plan_.removed.contains(name)) plan_.absent.insert(name);
      if (!gets_place) continue;
      append_member(plan_, name, member);
      const bool is_back = plan_.absent.contains(name) ? has_returned(facts_, name) : member.report.is_resumed();
      if (is_back) plan_.returned.insert(name);
      plan_.absent.erase(name);
      plan_.gone.erase(name);
      plan_.removed.erase(name);
      plan_.excluded.erase(name);
    }
  }

  // A member that runs the version is watched, so no part of the cluster can continue without it.
  bool is_tried_on_this_side() const {
    return std::ranges::any_of(queue_.order, [this](const std::string& name) {
      const Participant& member = facts_.member(name);
      return member.is_up() && is_trying(member.phase_in(trial_));
    });
  }

  void stop_counting_the_departed() {
    // Until then, members that seem replaced may be running the first stage behind a partition.
    const bool may_remove_replaced = is_tried_on_this_side();
    for (const auto& [name, member] : facts_.members) {
      const bool is_replaced = may_remove_replaced && member.is_replaced && member.presence == Presence::down;
      if ((member.presence == Presence::removed || is_replaced) && plan_.absent.erase(name) > 0)
        plan_.removed.insert(name);
      const bool has_departed = member.presence == Presence::departed || member.has_departed_unseen();
      if (has_departed && plan_.absent.erase(name) > 0) plan_.gone.insert(name);
    }
  }

  void forget_former_suspects() {
    std::erase_if(plan_.suspects, [this](const std::string& name) {
      return facts_.member(name).is_up() || !std::ranges::contains(plan_.order, name);
    });
  }

  void forget_outdated_ends() {
    std::erase_if(plan_.ended, [this](const auto& entry) {
      const auto& [name, run] = entry;
      return plan_.gone.contains(name) || facts_.member(name).report.started > run;
    });
  }

  const Facts& facts_;
  const Queue& queue_;
  const std::string trial_ = facts_.present.trial();
  // Members without a report may have passed, and then the rollout is further than it seems.
  const bool knows_the_stage_ =
      std::all_of(queue_.order.begin(), queue_.order.begin() + static_cast<std::ptrdiff_t>(queue_.open()),
                  [this](const std::string& name) { return facts_.member(name).is_known(); });
  const std::size_t passed_without_place_ =
      queue_.passed_earlier.size() -
      static_cast<std::size_t>(std::ranges::count_if(
          queue_.order, [this](const std::string& name) { return queue_.passed_earlier.contains(name); }));
  Plan plan_ = facts_.present.plan.value();
  const bool would_witness_know_ = would_witness_know();
  const SeenTurns seen_by_others_ = turns_seen_by_others(facts_);
};

}  // namespace

Plan make_plan(const Facts& facts) {
  Plan plan{facts.present.version, common_stages(facts)};
  std::vector<std::string> placed;
  for (const auto& [name, member] : facts.members) {
    if (!is_counted(member, facts.version_age)) continue;
    // One that went down later keeps its place, so that both sides of a partition come to the same plan.
    if (member.may_be_up() || member.absent_for < facts.version_age) {
      placed.push_back(name);
      if (member.absent_for > std::max(facts.version_age, facts.written_ago)) plan.suspects.insert(name);
    } else {
      plan.absent.insert(name);
    }
  }
  for (const std::string& name : in_usual_order(placed, facts)) append_member(plan, name, facts.member(name));
  keep_order(plan, facts.present.other_order);
  plan.absent.insert(facts.former.begin(), facts.former.end());
  for (const std::string& name : plan.order) plan.absent.erase(name);
  // For a further attempt, a restart during the one before does not matter.
  for (const auto& [name, bystander] : facts.bystanders) {
    if (bystander.state == Bystander::State::steady || bystander.state == Bystander::State::restarted)
      plan.bystanders.emplace(name, bystander.run);
  }
  return plan;
}

bool is_left_to_newcomers(const Facts& facts, const Queue& queue, const std::string& self) {
  const Plan& plan = facts.present.plan.value();
  const auto is_up = [&](const std::string& name) { return name != self && facts.member(name).is_up(); };
  return std::ranges::none_of(plan.order, is_up) && std::ranges::none_of(plan.absent, is_up) &&
         std::ranges::any_of(queue.counted, is_up);
}

Plan plan_with_returned_members(const Facts& facts) {
  Plan plan = facts.present.plan.value();
  for (const auto& [name, member] : facts.members) {
    const bool is_excluded = plan.excluded.contains(name) || member.report.excluded == plan.version;
    if (member.is_up() && !is_excluded && plan.gone.erase(name) > 0) plan.absent.insert(name);
  }
  return plan;
}

Plan plan_with_ends(const Facts& facts, const EndsByName& ends) {
  Plan plan = plan_with_returned_members(facts);
  const auto maybe_note = [&](const std::string& name) {
    if (ends.contains(name) && plan.ended.size() < kStartsNotedMax) plan.ended[name] = ends.at(name).run;
  };
  std::ranges::for_each(plan.order, maybe_note);
  std::ranges::for_each(plan.absent, maybe_note);
  update_bystanders(plan, facts);
  return plan;
}

Plan revise_plan(const Facts& facts, const Queue& queue) { return Revision(facts, queue).make(); }

}  // namespace hearsay::services::rollout
