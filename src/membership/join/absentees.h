// Members that were already down when this node joined. It has no row for them, and they do not know it. If all
// older members go before one of them returns, neither side could find the other, and the cluster would be split.
//
// So the answer to a join names the members that the peer seeks, and the newcomer seeks them too (join/reconnect).
// They are only contacts: the node does not list them, report them or save them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "membership/component/context.h"
#include "membership/join/former.h"

namespace hearsay::join {

class Absentees {
 public:
  explicit Absentees(const Former& former) : former_(&former) {}

  // For the answer to a join: these, the members that are down in the table, and those missed since a restart.
  Bytes encode(const component::Context& context) const;
  // Call it after the table of the same answer has been merged.
  void on_join_answer(const component::Context& context, ByteView encoded);
  // A member that gets a row is sought, or not, by the rules for the table.
  void on_outcome(const component::Context& context, const component::Outcome& outcome);
  // It has left, or was forced to.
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
  };

  const Former* former_;
  std::vector<Absentee> sought_;
};

}  // namespace hearsay::join
