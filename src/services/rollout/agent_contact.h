// How long a sync has been without its agent. Steps and heartbeats share this one deadline, because the agent may
// end during a command and stay away after it.
#pragma once

#include "hearsay/rollouts.h"

namespace hearsay::services::rollout {

class AgentContact {
 public:
  explicit AgentContact(Time started_at = {}) : answered_at_(started_at) {}

  // The result of a step or a heartbeat.
  void on_answer(Time now) { answered_at_ = now; }
  void on_error(Time now, const Error& error);

  Duration unanswered_for(Time now) const { return now - answered_at_; }
  // Nobody watches a trial any more, and the others will soon give its turn away.
  bool is_lost(Time now) const;

 private:
  Time answered_at_;
};

}  // namespace hearsay::services::rollout
