// How far this node can trust its own view of the fleet. To a node that is cut off, or has just started, a part of
// the members looks like all of them.
#pragma once

#include "services/rollout/facts.h"
#include "services/rollout/former_participants.h"
#include "services/service.h"

namespace hearsay::services::rollout {

using component::Context;

// The member is alive, and this node can reach it.
bool is_seen(const table::MemberTable& members, MemberId id);
bool is_seen(const table::MemberTable& members, const std::string& name);
// The table has this member from the peers that this node has saved, and nobody has said more about it.
// REQUIRES: the table has it.
bool is_only_saved(const Context& context, const std::string& name);
// Unlike the table, this still knows of a farewell after the member has been declared failed.
bool has_shut_down(const table::MemberTable& members, MemberId id, const Facts& facts,
                   const FormerParticipants& former);

Duration uptime_of(const Context& context);

// Keeps the facts about whom this node misses, such as Facts::is_in_minority, knows_fleet and unheard.
class OwnView {
 public:
  explicit OwnView(const FormerParticipants& former) : former_(&former) {}

  // REQUIRES: Facts::members and Facts::former are up to date.
  void refresh(const Context& context, Facts& facts);

 private:
  bool has_new_orders(const Facts& facts);
  void judge_knowledge_of_fleet(const Context& context, Facts& facts);

  const FormerParticipants* former_;
  bool knows_fleet_ = false;
  std::optional<std::string> first_orders_;  // of a plan that may be outdated
  Time reports_due_{};                       // of the members that it has missed since its start
};

}  // namespace hearsay::services::rollout
