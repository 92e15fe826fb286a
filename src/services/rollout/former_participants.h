// The participants that this node knows only by name: it has saved them before its restart, or a peer has listed
// them (census.h). The reports of members that are down do not reach a node that starts, but those members may be
// most of the fleet, and this node may only be cut off.
//
// Invariant: such a member counts as down until it reports, is known to have gone, is skipped or replaced, or has
// been absent for kAbsenceCounted. So no sequence of restarts makes the fleet smaller.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "hearsay/rollouts.h"
#include "services/rollout/known_ends.h"

namespace hearsay::services::rollout {

// Times are rounded up to this, so that the saved state changes rarely.
using LastUpStep = std::chrono::duration<std::int64_t, std::ratio<600>>;

class FormerParticipants {
 public:
  using LastUp = std::map<std::string, WallTime>;  // by name

  void resume(const std::vector<RolloutParticipant>& saved, WallTime now);
  bool has_resumed(const std::string& prefix) const { return resumed_.contains(prefix); }
  // The saved list had all members that counted, so the others that this node misses do not matter.
  bool was_whole(const std::string& prefix) const { return whole_.contains(prefix); }
  LastUp& of(const std::string& prefix) { return by_prefix_[prefix]; }
  // Any members that the last run had never heard (unheard_peers.h).
  LastUp& unheard_of(const std::string& prefix) { return unheard_[prefix]; }
  // It has left or shut down, so it counts for no prefix.
  void forget(const std::string& name);
  void on_back(const std::string& name);
  // This node or a running witness has heard it leave or shut down, and it has not been seen since.
  bool has_ended(const std::string& prefix, const std::string& name) const;
  // Unlike a leave, that is never saved. So its witness has kept running, and has not seen the member return.
  bool was_told_of_shutdown(const std::string& prefix, const std::string& name) const;
  // A new machine with such a name only takes its own place again.
  bool has_left_lately(const std::string& name) const;
  void note_leave(const std::string& name);
  const std::deque<std::string>& left_lately() const { return left_lately_; }
  KnownEnds& ends() { return ends_; }
  const KnownEnds& ends() const { return ends_; }
  // Forgets those that have been absent for too long to count.
  void expire(WallTime now);
  // Both leave those out, too.
  std::vector<RolloutParticipant> counted(WallTime now) const;
  std::vector<RolloutParticipant> counted_and_unheard(WallTime now) const;

 private:
  std::map<std::string, LastUp> by_prefix_;
  std::map<std::string, LastUp> unheard_;
  KnownEnds ends_;
  std::set<std::string> resumed_;
  std::set<std::string> whole_;
  std::deque<std::string> left_lately_;
  std::set<std::string> ended_;  // heard to leave or shut down, and not back
};

}  // namespace hearsay::services::rollout
