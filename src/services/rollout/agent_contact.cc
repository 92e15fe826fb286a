#include "services/rollout/agent_contact.h"

#include "services/rollout/facts.h"

namespace hearsay::services::rollout {
namespace {

// An agent that is leaving refuses steps and heartbeats for some seconds, while the others are already counting.
// Other errors are answers: a barred member keeps its turn until it has gone back, and an agent of release 0.4
// takes every heartbeat for a mistake.
bool is_sign_of_absence(const Error& error) {
  if (error.is_forbidden) return false;
  return error.code == Errc::unreachable || error.code == Errc::timed_out || error.code == Errc::wrong_state;
}

}  // namespace

void AgentContact::on_error(Time now, const Error& error) {
  if (!is_sign_of_absence(error)) on_answer(now);
}

bool AgentContact::is_lost(Time now) const { return unanswered_for(now) >= kStepMax; }

}  // namespace hearsay::services::rollout
