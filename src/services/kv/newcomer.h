// After a restart, a node may have entries that others have replaced in the meantime. It counts as behind
// (KvFigures::behind) until its entries were compared with those of a member that was there before, or nobody
// answers.
#pragma once

#include <optional>
#include <set>

#include "membership/component/context.h"

namespace hearsay::services::kv {

class Newcomer {
 public:
  bool is_behind() const { return until_ != kNever; }
  // Returns true when the first other member appears after a restart; this node is then behind. `is_empty`: this
  // node has no entries, and so no old ones.
  bool on_outcome(const component::Context& context, const component::Outcome& outcome, bool is_empty);
  // A member has answered, so the comparison may take longer.
  void on_answer(const component::Context& context);
  // This member has the same entries. `is_newcomer`: it has just returned, too.
  void on_equal(const component::Context& context, MemberId member, bool is_newcomer);
  void on_time(const component::Context& context) {
    if (context.now.steady >= until_) until_ = kNever;  // nobody answers
  }
  Time next_deadline() const { return until_; }

 private:
  std::optional<Time> began_;   // time of the first input
  bool has_company_ = false;    // there have been other members
  Time until_ = kNever;         // the node is behind until then at the latest; kNever: it is not
  std::set<MemberId> fellows_;  // other returned members with the same entries
};

}  // namespace hearsay::services::kv
