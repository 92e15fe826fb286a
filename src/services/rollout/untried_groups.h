// A version can pass while one of its groups has no member, or all groups that are scaled to zero would stop every
// deployment. The change for that group is then a part of the last good version, but nobody has tried it. So the
// record of that version names the group, and so do those of later versions, until a member of it has passed.
//
// Until then, new machines of the group do not take their first files at once. They are late members, whose
// fallback is an empty directory, and the group has a first stage in each later version.
#pragma once

#include <map>
#include <set>
#include <string>

#include "services/rollout/queue.h"
#include "services/rollout/watched_run.h"

namespace hearsay::services::rollout {

// For the record of the present version, as it becomes good. `queue` is that of its stages.
std::set<std::string> groups_left_untried(const Facts& facts, const Queue& queue);
// Those of Facts::untried_groups that have passed by now. `queue` is that of the late members.
std::set<std::string> newly_tried_groups(const Facts& facts, const Queue& queue);

// The last good version and the present one may both have an untried change, and each gives it a first stage. So
// that it is on one machine at a time, a run must not begin a turn in a group that is in use elsewhere:
//
//   the group is                                   present version      late members
//   being tried with another version               no turn              no turn
//   announced with the other version               keeps it, but waits  no turn
//   being replaced, or was tried at a halt         -                    no turn
class OtherRunsTurns {
 public:
  OtherRunsTurns(const Facts& facts, const Run& run);
  // This member gets no turn in the run.
  bool holds_back(const std::string& name) const;
  // It keeps its turn, but must not begin yet.
  bool delays(const std::string& name) const { return is_in_use_by_another(name, announced_); }

 private:
  // All groups have their ids of this run.
  using MembersByGroup = std::multimap<std::string, std::string>;
  void note_use_by(const std::string& name, const Run& run, const WatchedRun& other);
  bool is_in_use_by_another(const std::string& name, const MembersByGroup& users) const;

  const Facts& facts_;
  const bool is_late_;
  MembersByGroup trying_;
  MembersByGroup announced_;
  std::set<std::string> left_to_newer_version_;
};

// `resume --all` was meant for the members of its time, and not for machines that come later with an untried
// change. So it is suspended while they wait, unless it is given again. A skip in that time ends it, because
// writing the orders would otherwise renew it. REQUIRES: the members are up to date.
void maybe_suspend_urgent_order(Facts& facts);

}  // namespace hearsay::services::rollout
