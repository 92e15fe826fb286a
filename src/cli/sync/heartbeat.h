// While it exists, it tells the agent that this process is alive, although a command keeps it from taking steps.
#pragma once

#include <future>
#include <mutex>
#include <thread>

#include "cli/client/api_client.h"
#include "cli/sync/dir_sync.h"
#include "hearsay/rollouts.h"
#include "services/rollout/agent_contact.h"

namespace hearsay::cli {

// The contact with the agent, for the thread that takes steps and the one that sends heartbeats.
class SharedContact {
 public:
  void note(const auto& answer) {
    const std::scoped_lock lock(mutex_);
    answer ? contact_.on_answer(now()) : contact_.on_error(now(), answer.error());
  }
  Duration unanswered_for() const;
  bool is_lost() const;

 private:
  static Time now();

  mutable std::mutex mutex_;
  services::rollout::AgentContact contact_{now()};
};

class SyncHeartbeat {
 public:
  // In a trial, the others give the turn away if the agent stays away. So the commands of `sync` are then ended.
  enum class Work : std::uint8_t { lasting, trial };
  // `step` has the sync's settings, and its latest memory.
  SyncHeartbeat(const ApiClient& client, SharedContact& contact, const StepRollout& step, DirSync& sync,
                Work work = Work::lasting);
  ~SyncHeartbeat();
  SyncHeartbeat(const SyncHeartbeat&) = delete;
  SyncHeartbeat& operator=(const SyncHeartbeat&) = delete;

  // Whether a command was ended for that reason.
  bool has_lost_agent() const { return has_lost_agent_; }

 private:
  bool notice_lost_agent();

  SharedContact& contact_;
  DirSync& sync_;
  bool has_lost_agent_ = false;
  std::promise<void> end_;
  std::thread thread_;
};

}  // namespace hearsay::cli
