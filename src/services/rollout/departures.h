// Participants may leave or shut down while all the others are switched off. After their restart, those would
// take that for a partition (former_participants.h). So every member remembers such leaves, and is asked for them.
#pragma once

#include <map>
#include <string>

#include "services/rollout/former_participants.h"
#include "services/service.h"
#include "wire/rollouts.h"

namespace hearsay::services::rollout {

class Departures {
 public:
  explicit Departures(FormerParticipants& former) : former_(&former) {}

  void on_left(Time now, const std::string& name);
  bool has_left(std::string_view name) const { return left_at_.contains(name); }
  // A member that returns waits for it, too (own_view.h), so its leave must outlast a restart of this node.
  void on_bystander_left(WallTime now, const std::string& name);
  std::vector<RolloutParticipant> saved_bystanders(WallTime now) const;
  // Takes over the leaves that this node has saved before its restart. REQUIRES: FormerParticipants has resumed.
  void resume(Now now, const std::vector<RolloutParticipant>& saved);
  // Another machine may have got the name.
  void on_back(std::string_view name);
  void on_request(component::Context& context, StreamId stream, const wire::RolloutDepartures& request) const;
  // For a hand-over: the latest ones, with the seconds since each. The names are valid until the next change.
  wire::RolloutDepartures latest(Time now) const;
  void on_hand_over(const component::Context& context, const wire::RolloutHandOver& message);

  // Asks the next of the witnesses, if that is due. Call it for as long as members are missed.
  void ask_next(component::Context& context, const std::vector<MemberId>& witnesses,
                const std::vector<RolloutParticipant>& missed);
  void stop_asking();
  void on_answer(const wire::RolloutDepartures& answer);
  Time next_deadline() const { return due_; }

 private:
  wire::RolloutDepartures answer_to(const wire::RolloutDepartures& request, Time now) const;

  FormerParticipants* former_;
  std::map<std::string, Time, std::less<>> left_at_;
  std::map<std::string, WallTime> bystanders_left_at_;
  std::map<MemberId, Time> asked_at_;
  Time due_ = kNever;
};

}  // namespace hearsay::services::rollout
