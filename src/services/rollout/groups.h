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

// See Report::groups.
std::set<std::string> group_ids(const std::string& version, const std::vector<std::string>& names);

class Groups {
 public:
  Groups() = default;
  // `order` is that of the queue.
  Groups(const Facts& facts, const Run& run, const std::vector<std::string>& order, const std::string& stages);

  bool are_all_proven() const { return first_stage_of_unproven_.empty(); }
  // Whether each group of this member has passed its first stage.
  bool are_proven(const Participant& member) const;
  bool is_proven(const std::string& group) const { return !first_stage_of_unproven_.contains(group); }
  // Those of these members that no group holds back, if they take their turns in this order.
  std::set<std::string> admitted(const Facts& facts, std::span<const std::string> members) const;

 private:
  std::map<std::string, std::size_t> first_stage_of_unproven_;  // its size
};

}  // namespace hearsay::services::rollout
