// Members that this node knew before its restart and that have not come back. After a power cut some machines may
// stay off, and no running node has seen them fail. So this node declares them failed itself, after the time that
// every member has for a restart.
//
// What the cluster knows counts for more. If a peer has been up since before our restart, members that it no
// longer knows are gone for good: forced to leave, pruned or forgotten. A restarted peer cannot tell.
//
// The verdict is this node's own opinion and is not gossiped. Any message of the member itself overrides it,
// because the row has incarnation 0.
//
// Only its own zone may declare a member failed. So the members of a zone that this node does not meet again are
// listed as unreachable, also with incarnation 0. zones/memories forgets them if the cluster knows better.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/node.h"
#include "membership/component/context.h"

namespace hearsay::join {

// How long a restarted node looks for its former peers before it counts as back, and alone.
inline constexpr Duration kFindWithin = std::chrono::seconds(5);

class Former {
 public:
  explicit Former(std::span<const FormerMember> known) : missed_(known.begin(), known.end()) {}

  void start(const component::Context& context);
  void on_outcome(const component::Context& context, const component::Outcome& outcome);
  // A member that is missed may still list this node as alive. Then it has no reason to join it again.
  void on_datagram(component::Context& context, const Address& from);
  void on_time(component::Context& context);
  Time next_deadline() const { return first_of(alone_, due_); }

  // A peer that remembers our previous run has told all it knows. We miss only the members that it knows, too.
  template <class IsKnown>
  void keep_only(const component::Context& context, IsKnown is_known) {
    stop_missing(context, [&](const FormerMember& former) { return !is_known(std::string_view(former.name)); });
  }
  void drop_pruned(const component::Context& context) {
    keep_only(context, [&](std::string_view name) { return !context.members.prunes().time_of(name); });
  }
  // A peer has found these members failed, so there is no need to wait.
  template <class IsFailed>
  void fail_now(component::Context& context, IsFailed is_failed) {
    std::vector<FormerMember> gone;
    for (const FormerMember& former : missed_) {
      if (is_failed(std::string_view(former.name))) gone.push_back(former);
    }
    if (gone.empty()) return;
    stop_missing(context, [&](const FormerMember& former) { return is_failed(std::string_view(former.name)); });
    fail(context, std::move(gone));
  }
  // Stops waiting for the members of other zones.
  void list_far_members(component::Context& context);
  // Members that may still return.
  const std::vector<FormerMember>& missed() const { return missed_; }
  Duration down_for(const component::Context& context, const FormerMember& former) const;
  // This node had peers before its restart, has looked for them, and goes on without them.
  bool is_back() const { return is_back_; }

  template <class Archive>
  void fields(Archive& archive) {
    for (FormerMember& former : missed_) archive(former.name, former.address);
    archive(alone_, due_, is_back_);
  }

 private:
  // The only way to shorten the list, because services wait until its published length is zero.
  template <class IsSettled>
  std::size_t stop_missing(const component::Context& context, IsSettled is_settled) {
    const std::size_t settled = std::erase_if(missed_, is_settled);
    context.members.arrival().missed = missed_.size();
    return settled;
  }
  void fail(component::Context& context, std::vector<FormerMember> gone);
  void add_row(component::Context& context, const FormerMember& former, table::Claim::Kind kind) const;

  std::vector<FormerMember> missed_;
  std::vector<FormerMember> failed_;  // claims point into these two
  std::vector<FormerMember> far_;
  Now started_{};
  Time alone_ = kNever;
  Time due_ = kNever;
  Time next_join_{};  // of a missed member that was heard
  bool is_back_ = false;
};

}  // namespace hearsay::join
