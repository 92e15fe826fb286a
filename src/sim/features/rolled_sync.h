// The process of `kv sync --stages` on a simulated machine, or of the boot script before it. It takes steps, sends
// heartbeats while a command runs, and may outlive its agent. Its decisions are those of the real Follower.
#pragma once

#include <functional>
#include <optional>

#include "services/rollout/agent_contact.h"
#include "sim/features/rolled_machine.h"

namespace hearsay::sim {

inline constexpr Duration kSyncPause = std::chrono::milliseconds(500);  // between two steps
// What the boot script of a machine takes, before or after it has fetched files.
inline constexpr Duration kSetUpMax = std::chrono::seconds(3);

class RolledSync {
 public:
  // All of these outlive it.
  RolledSync(Agents& agents, Place place, RolledMachine& machine, RolloutPromises& promises, base::Rng& boot_rng)
      : agents_(agents), place_(place), machine_(machine), promises_(promises), boot_rng_(boot_rng) {}

  // False: the machine has not started this process yet.
  std::function<bool()> is_set_up;
  std::function<void()> before_step;

  // The boot script ends when it has the first files, and the sync then follows.
  enum class Program : std::uint8_t { sync, boot_script };
  void start(Program program);
  void shut_down();
  void kill() { follower_.reset(); }

  bool can_outlive_agent() const { return follower_ && program_ == Program::sync && task_; }
  void on_agent_ending();
  void on_agent_ended();
  // Timers end with the agent, so the caller gives it the time once a second while that is down.
  void step_without_agent();
  void on_agent_returned();

  // Its agent has refused its last step, for lack of the permission.
  bool is_barred() const { return is_barred_; }

 private:
  enum class Agent : std::uint8_t {
    answers,
    away,      // it is down, or has begun to hand over, and so tells the others no more results
    returned,  // ... and has given no task since
  };
  using Silence = services::rollout::Follower::Silence;
  Time now() const { return agents_.cluster().now(place_).steady + clock_lead_; }
  Duration unanswered_for() const { return contact_.unanswered_for(now()); }
  StepRollout settings() const;
  void start_process();
  void step();
  void step_later();
  void on_answer(const CommandDone& done, bool is_broken);
  void maybe_take_result();
  bool has_fetched() const;
  void end_boot_script();
  void note_answer(const CommandDone& done);
  void note_absence();
  void send_heartbeat();
  void maybe_end_unwatched_command();
  // Calls `decide`, and tells the promises if that ends a turn which nobody has watched since the agent's end.
  void decide_without_answer(const std::function<void()>& decide);

  Agents& agents_;
  const Place place_;
  RolledMachine& machine_;
  RolloutPromises& promises_;
  base::Rng& boot_rng_;
  std::optional<services::rollout::Follower> follower_;
  Program program_ = Program::sync;
  bool is_shutting_down_ = false;
  std::optional<RolloutTask> task_;  // the last one
  Agent agent_ = Agent::answers;
  bool has_agent_handed_over_ = false;  // since its last task
  bool is_barred_ = false;
  services::rollout::AgentContact contact_;
  Duration away_since_{};  // its agent, by the cluster's clock
  // A node's steady clock begins again with each start, but that of a machine does not.
  Duration clock_lead_{};
  Time agent_ended_at_{};         // by the machine's clock
  Duration agent_ended_after_{};  // by the cluster's
};

}  // namespace hearsay::sim
