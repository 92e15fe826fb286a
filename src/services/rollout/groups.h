// A version may have changes that only some members get, such as files with a --tag. Members outside such a group
// prove nothing about its changes, and all of its members could be in the same stage. So each group has a first
// stage of its own, and its other members wait for that even if their turn has come.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "services/rollout/facts.h"

namespace hearsay::services::rollout {

// A scale-in may end a whole group for good, so the wait for a new member of it is limited.
inline constexpr Duration kNewGroupMemberWait = std::chrono::minutes(1);

// See Report::groups.
std::string group_id(const std::string& version, const std::string& name);
std::set<std::string> group_ids(const std::string& version, const std::vector<std::string>& names);
// The names of the groups of the present version, also of those without a member.
std::set<std::string> all_group_names(const Facts& facts);

class Groups {
 public:
  Groups() = default;
  // `order` is that of the queue.
  Groups(const Facts& facts, const Run& run, const std::vector<std::string>& order, const std::string& stages);

  bool are_all_proven() const { return first_stage_of_unproven_.empty(); }
  bool is_proven(const std::string& group) const { return proven_.contains(group); }
  // It has members in the queue, and too few of them have passed.
  bool is_in_first_stage(const std::string& group) const { return first_stage_of_unproven_.contains(group); }
  // Whether each group of this member has passed its first stage.
  bool are_proven(const Participant& member) const;
  // Those of these members that no group holds back, if they take their turns in this order.
  std::set<std::string> admitted(const Facts& facts, std::span<const std::string> members) const;

  // These change a revised plan, for a member that loses its place.
  void note_pass(const Participant& member, Plan& plan) const;
  // It has not passed, for whatever reason.
  void note_absence(const Participant& member, bool has_ended_unhealthy, Plan& plan) const;
  // It has ended in order, so a new machine may come. REQUIRES: note_absence() was called.
  static void note_end(const Participant& member, WallTime now, bool was_in_trial, Plan& plan);
  void forget_ends_in_proven_groups(Plan& plan) const;

 private:
  std::set<std::string> proven_;
  std::map<std::string, std::size_t> first_stage_of_unproven_;  // its size
};

// Whether a group that has not passed has just lost a member. The rollout then waits for a new machine, because the
// change would otherwise become a part of the last good version although no member has tried it.
bool awaits_new_group_member(const Plan& plan, const Facts& facts);

}  // namespace hearsay::services::rollout
