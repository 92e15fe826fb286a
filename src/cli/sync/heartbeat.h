// While it exists, it tells the agent that this process is alive, although a command keeps it from taking steps.
#pragma once

#include <atomic>
#include <chrono>
#include <future>
#include <thread>

#include "cli/client/api_client.h"
#include "cli/sync/dir_sync.h"
#include "hearsay/rollouts.h"
#include "services/rollout/follower.h"

namespace hearsay::cli {

// Steps and heartbeats share one deadline, because the agent may end during a command and stay away after it.
class AgentContact {
 public:
  void note(const auto& answer) {
    if (answer || !services::rollout::is_sign_of_absence(answer.error())) answered_at_ = Clock::now();
  }
  Duration unanswered_for() const { return Clock::now() - answered_at_.load(); }

 private:
  using Clock = std::chrono::steady_clock;
  std::atomic<Clock::time_point> answered_at_{Clock::now()};
};

class SyncHeartbeat {
 public:
  // In a trial, the others give the turn away if the agent stays away. So the commands of `sync` are then ended.
  enum class Work : std::uint8_t { lasting, trial };
  // `step` has the sync's settings, and its latest memory.
  SyncHeartbeat(const ApiClient& client, AgentContact& contact, const StepRollout& step, DirSync& sync,
                Work work = Work::lasting);
  ~SyncHeartbeat();
  SyncHeartbeat(const SyncHeartbeat&) = delete;
  SyncHeartbeat& operator=(const SyncHeartbeat&) = delete;

  // Whether a command was ended for that reason.
  bool has_lost_agent() const { return has_lost_agent_; }

 private:
  bool notice_lost_agent();

  AgentContact& contact_;
  DirSync& sync_;
  bool has_lost_agent_ = false;
  std::promise<void> end_;
  std::thread thread_;
};

}  // namespace hearsay::cli
