// Decides how a node continues after a restart, what it saves for the next one, and when. The host writes the
// result to a data directory (runtime/host/persistence), the simulator to a simulated disk
// (sim/driver/simulated_disk).
//
// Incarnations are reserved on the disk in blocks, before the node uses them. So most refutations need not wait for
// the disk, and after a crash the node starts above what peers have seen.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/node.h"
#include "saving/handled.h"
#include "saving/saved.h"

namespace hearsay::saving {

// How many of contacts() a node joins at its start. Each answers with its whole table.
inline constexpr std::size_t kContactsJoined = 3;

class Keeper {
 public:
  // Makes `config` continue where the run that saved `last` ended: incarnation, generation and clocks. Of another
  // node's state it takes only peers and clocks. Without `rejoin` it does not look for the peers.
  // REQUIRES: a saved incarnation of this node is below kFirstIncarnationMax.
  Keeper(std::optional<SavedState> last, Config& config, bool rejoin, base::Rng rng);

  // On the disk, or on its way there. The first one must be on the disk before the node starts.
  const SavedState& state() const { return saved_; }
  // Some members of the previous run, as "NODE/ADDRESS"; empty after a leave.
  const std::vector<std::string>& contacts() const { return contacts_; }
  // The members of the previous run that had not left; empty after a leave, and if the data is from another node.
  const std::vector<FormerMember>& former() const { return former_; }
  // True if it left its cluster on purpose, and has not been in one since.
  bool has_left() const { return has_left_; }
  // Whether an earlier run has had all of the cluster's data.
  bool was_complete() const { return was_complete_; }

  // The node has started. Returns the commands to give it before it joins.
  std::vector<Command> begin(Time now);
  // False: the application must not get this notice now. If it is to get it at all, release() returns it.
  bool on_notice(Time now, const Notice& notice);
  void keep_tags(Time now, std::optional<SavedTags> tags);
  // The application ends, so further events are left to the next run. Call take() afterwards. REQUIRES: no event is
  // fired any more.
  void stop_following_events() { handled_.stop(); }

  // When to call take() and release() at the latest.
  Time next_deadline() const { return std::min(due_, std::max(latest_, handled_.next_deadline())); }
  // The state to write to the disk; none: it has not changed.
  std::optional<SavedState> take(Time now, const Node& node);
  // The number of the latest take(). Pass it to on_written() when state() of that moment is on the disk, or could
  // not be written, even if it had not changed. Then call release().
  std::uint64_t taken() const { return taken_; }
  void on_written(Time now, std::uint64_t taken);
  Released release(Time now) { return handled_.release(now); }

 private:
  void remember_peers(const std::string& own_zone, bool is_ours, base::Rng rng);
  // The members to look for at the next start.
  std::vector<SavedPeer> peers_to_keep(const NodeInfo& info, const std::vector<Member>& members) const;
  // When a member went down, by the wall clock. `since`: the same as far as this run knows.
  WallTime down_since(const std::string& name, Time since) const;
  void save_by(Time time);

  SavedState saved_;
  std::optional<SavedTags> tags_;
  std::vector<std::string> contacts_;
  std::vector<FormerMember> former_;
  bool has_left_ = false;
  bool was_complete_ = false;
  std::optional<LamportTime> last_event_time_;  // set when the application ends
  std::set<std::string> gone_;                  // saved peers that have left or were forgotten since take()
  Handled handled_;
  std::uint64_t taken_ = 0;
  Now noticed_{};  // the time of the last notice
  Time latest_{};  // of a notice or a write
  Time due_ = kNever;
};

}  // namespace hearsay::saving
