// Members that are down, and have no row here. If the seeds are gone when one of them returns, neither side could
// find the other, and the cluster would stay split. So this node keeps them as contacts (join/reconnect), but does
// not list, report or save them. There are two kinds:
// - Those that were already down when this node joined. The answer to a join names the members that the peer seeks.
// - Ephemeral members that have failed. The table forgets them at once, but they may only be cut off.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "membership/component/context.h"
#include "membership/join/former.h"

namespace hearsay::join {

inline constexpr Duration kEphemeralSought = std::chrono::hours(1);

class Absentees {
 public:
  explicit Absentees(const Former& former) : former_(&former) {}

  // For the answer to a join: the members that are down in the table, missed since a restart, or were told.
  Bytes encode(const component::Context& context) const;
  // Call it after the table of the same answer has been merged.
  void on_join_answer(const component::Context& context, ByteView encoded);
  void on_outcome(const component::Context& context, const component::Outcome& outcome);
  // It has left, or was forced to. That says nothing of an ephemeral member, which is pruned when it fails.
  void forget(std::string_view name);

  // Forgets those that were pruned, or that the teller has forgotten by now.
  void expire(const component::Context& context);
  std::size_t size() const { return sought_.size(); }
  // Each in turn. REQUIRES: size() > 0.
  std::string next_join_target();

  template <class Archive>
  void fields(Archive& archive) {
    for (Absentee& absentee : sought_) archive(absentee.name, absentee.address, absentee.until);
  }

 private:
  struct Absentee {
    std::string name;
    Address address;
    Time until;
    bool is_ephemeral = false;
  };
  static bool is_pruned(const component::Context& context, const Absentee& absentee) {
    return !absentee.is_ephemeral && context.members.prunes().time_of(absentee.name);
  }
  // If the list is full, the one that would expire first makes room.
  void add(Absentee absentee);

  const Former* former_;
  std::vector<Absentee> sought_;
};

}  // namespace hearsay::join
