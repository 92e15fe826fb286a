// Decides how a node continues after a restart, what it saves for the next one, and when. The host writes the
// result to a data directory (runtime/host/persistence), the simulator to a simulated disk (sim/simulated_disk).
//
// Incarnations are reserved on the disk in blocks, before the node uses them. So most refutations need not wait for
// the disk, and after a crash the node starts above what peers have seen.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/node.h"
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

  // The node has started. Returns the commands to give it before it joins.
  std::vector<Command> begin(Time now);
  void on_notice(Time now, const Notice& notice);
  void keep_tags(Time now, std::optional<SavedTags> tags);
  // Nobody handles further events, so the next run is to catch up on them. REQUIRES: take() was just called, and no
  // event is fired any more.
  void stop_following_events() { follows_events_ = false; }

  // When to call take() at the latest.
  Time next_deadline() const { return due_; }
  // The state to write to the disk; none: it has not changed.
  std::optional<SavedState> take(Time now, const Node& node);

 private:
  void remember_peers(const std::string& own_zone, bool is_ours, base::Rng rng);
  // The members to look for at the next start.
  std::vector<SavedPeer> peers_to_keep(const NodeInfo& info, const std::vector<Member>& members) const;
  void save_by(Time time);

  SavedState saved_;
  std::optional<SavedTags> tags_;
  std::vector<std::string> contacts_;
  std::vector<FormerMember> former_;
  bool has_left_ = false;
  bool follows_events_ = true;
  std::set<std::string> gone_;  // members that left or were forgotten during this run
  Time due_ = kNever;
};

}  // namespace hearsay::saving
