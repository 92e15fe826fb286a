// While it exists, it tells the agent that this process is alive, although a command keeps it from taking steps.
#pragma once

#include <atomic>
#include <chrono>
#include <future>
#include <thread>

#include "cli/client/api_client.h"
#include "cli/sync/dir_sync.h"
#include "hearsay/rollouts.h"

namespace hearsay::cli {

class SyncHeartbeat {
 public:
  // In a trial, the others give the turn away if the agent stays away. So the commands of `sync` are then ended.
  enum class Work : std::uint8_t { lasting, trial };
  // `step` has the sync's settings, and its latest memory.
  SyncHeartbeat(const ApiClient& client, const StepRollout& step, DirSync& sync, Work work = Work::lasting);
  ~SyncHeartbeat();
  SyncHeartbeat(const SyncHeartbeat&) = delete;
  SyncHeartbeat& operator=(const SyncHeartbeat&) = delete;

  // Whether a command was ended for that reason.
  bool has_lost_agent() const { return has_lost_agent_; }

 private:
  using Clock = std::chrono::steady_clock;
  bool notice_lost_agent();

  DirSync& sync_;
  std::atomic<Clock::time_point> answered_at_{Clock::now()};
  bool has_lost_agent_ = false;
  std::promise<void> end_;
  std::thread thread_;
};

}  // namespace hearsay::cli
