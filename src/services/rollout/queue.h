// Whose turn it is. Members stand in a queue, and the number of those that have passed says how far from its head
// they may begin. So a member that drops out leaves no hole in a stage: the next one moves up.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "services/rollout/facts.h"
#include "services/rollout/groups.h"

namespace hearsay::services::rollout {

// A member that was down for this long when a version came does not count towards its share.
inline constexpr Duration kAbsenceCounted = std::chrono::hours(1);

struct Queue {
  std::vector<std::string> order{};  // those that have come furthest are first
  std::vector<std::size_t> ends{};   // of the stages
  std::size_t passed = 0;
  // These have passed too, but have ended or restarted since. They still count towards the stages, or a rollout
  // would never end if machines are replaced before it is over.
  std::set<std::string> passed_earlier{};
  std::size_t begun = 0;  // with those that have passed
  Duration stage_age{};   // since the last member of the stage before has passed
  Groups groups{};
  std::vector<LateEnd> late_ends{};  // for late members: see counted_late_ends()

  // Those that should get the version, also outside the queue, and those of them that are up.
  std::vector<std::string> counted{};
  std::size_t reachable = 0;
  // Enough are up. Of two equal halves, that is only the one with the version's writer.
  bool has_share = false;
  // Those of `counted` that were there all along: for late members those that the version's plan has, and before
  // the first stage those that have not restarted since the plan was made (nor joined, if any has, or if one with a
  // place is silent). They need the share among themselves as well, because members that return on one side of a
  // partition no longer count on the other. If there are none, the members that the version is not for stand in.
  std::vector<std::string> steady{};
  // Before the first stage: those of `counted` that have not joined since the plan was made. New machines must not
  // outvote the ones that are up, because those may be confirming another edition of the plan.
  std::vector<std::string> original{};
  bool were_all_away = false;  // there are no steady members, nor any that stand in for them
  // Then it waits for these bystanders, unless those that have been up all along outnumber them.
  std::vector<std::string> missed_bystanders{};

  // From 1.
  std::uint32_t stage_at(std::size_t place) const;
  std::size_t ever_passed() const { return passed + passed_earlier.size(); }
  // A later stage needs a member that still runs the version, because that one confirms its turns.
  std::uint32_t stage() const { return passed == 0 ? 1 : stage_at(ever_passed()); }
  bool is_in_last_stage() const { return stage() == ends.size(); }
  // How many members may have begun.
  std::size_t open() const {
    return ends[stage() - 1] - (passed == 0 || is_in_last_stage() ? 0 : passed_earlier.size());
  }
  // Those members.
  std::span<const std::string> head() const { return std::span(order).first(order.empty() ? 0 : open()); }
  // The same without those that wait for a group.
  std::set<std::string> members_with_turn(const Facts& facts) const { return groups.admitted(facts, head()); }
  // The share: half of the members.
  std::size_t needed() const { return counted.empty() ? 1 : (counted.size() + 1) / 2; }
  // Whether these are half of the members, if `ended` further ones that have passed are added to both.
  bool is_half(std::size_t members, std::size_t ended) const {
    return members + ended > 0 && 2 * members + ended >= counted.size();
  }
};

// The queue for the present version. REQUIRES: it has a plan.
Queue planned_queue(const Facts& facts);
// The queue of those that lack the last good version, because they were skipped, away or not yet there.
Queue late_queue(const Facts& facts);

std::size_t count_up(const std::vector<std::string>& names, const Facts& facts);
// See Queue::has_share.
bool have_share(const std::vector<std::string>& names, const Facts& facts);

// Whether it has passed in the present trial, even if its sync has ended or restarted since.
bool has_ever_passed(const Participant& member, const Run& run);
// Whether this member must pass with the last good version before it may call that its fallback.
bool is_behind(const Report& report, const Facts& facts);
// Whether this member needs no turn for the last good version, but cannot get it, or its commands fail with it.
bool cannot_take_good(const Participant& member, const Facts& facts);
// Whether a member outside the plan counts towards the share of a version of this age.
bool is_counted(const Participant& member, Duration version_age);
// Whether this member has reported, and must still count after a restart, here or on a node that asks.
bool is_in_fleet(const Facts& facts, const std::string& name);
// Whether its agent or sync has started again since the first edition of the plan. REQUIRES: there is a plan.
bool has_returned(const Facts& facts, const std::string& name);
// The member has lost its disk since the run that the plan names, and this node never had a report of that run. So
// neither of them can tell whether the version has killed it.
bool may_have_forgotten_trial(const Facts& facts, const std::string& name);
// The run is halted, and this member had ended in a turn that another one has taken over.
bool was_replaced_before_halt(const Run& run, const std::string& name);
// If no other member is left, these skipped ones would wait for ever for the last stage to end. They are up, and
// have not failed. `queue` is that of the present version.
std::vector<std::string> stranded_members(const Facts& facts, const Queue& queue);
// Whether all members that count are excluded from the present version, and enough of them are up to tell that.
// `queue` is that of the present version.
bool is_only_for_others(const Facts& facts, const Queue& queue);
// Those that most members ask for; of two, those with the smaller first stage.
std::string common_stages(const Facts& facts);

}  // namespace hearsay::services::rollout
