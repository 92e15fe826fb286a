// Turns outcomes into notices with their evidence, and keeps the history.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "membership/component/context.h"
#include "membership/table/history.h"

namespace hearsay::engine {

class Notices {
 public:
  explicit Notices(std::size_t history_bytes) : history_(history_bytes) {}

  void on_outcome(component::Context& context, const component::Outcome& outcome);
  const table::History& history() const { return history_; }
  // Conflicts seen within the last five minutes, by name.
  std::vector<NameConflict> conflicts(Time now) const;

 private:
  struct Seen {
    NameConflict conflict;
    Time told{};
    Time seen{};
  };
  void tell_conflict(component::Context& context, const component::Outcome& outcome);
  void tell_shared_address(component::Context& context, MemberId member);

  table::History history_;
  std::map<std::string, Seen, std::less<>> conflicts_;  // by name
  Time shared_told_{};                                  // when people last heard of a shared address
};

// A member as the application sees it, with decoded tags.
Member describe(const table::MemberTable& members, MemberId id);

}  // namespace hearsay::engine
