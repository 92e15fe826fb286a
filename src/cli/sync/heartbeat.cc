#include "cli/sync/heartbeat.h"

#include <chrono>

#include "runtime/net/clock.h"

namespace hearsay::cli {
namespace {

constexpr std::chrono::seconds kHeartbeatPause{1};
constexpr std::chrono::seconds kHeartbeatPatience{2};

}  // namespace

Time SharedContact::now() { return net::SystemClock().now().steady; }

Duration SharedContact::unanswered_for() const {
  const std::scoped_lock lock(mutex_);
  return contact_.unanswered_for(now());
}

bool SharedContact::is_lost() const {
  const std::scoped_lock lock(mutex_);
  return contact_.is_lost(now());
}

SyncHeartbeat::SyncHeartbeat(const ApiClient& client, SharedContact& contact, const StepRollout& step,
                             DirSync& sync, Work work)
    : contact_(contact), sync_(sync) {
  api::RolloutStep heartbeat{.prefix = step.prefix,
                             .stages = step.stages,
                             .holder = step.holder,
                             .memory = step.memory,
                             .task_max_ms = step.task_max / std::chrono::milliseconds(1)};
  heartbeat.heartbeat = true;
  heartbeat.process = step.process;
  if (work == Work::trial) sync.end_commands_if([this] { return notice_lost_agent(); });
  thread_ = std::thread([this, client, heartbeat, ended = end_.get_future()] {
    do {
      contact_.note(client.call(api::kStepRollout, heartbeat, kHeartbeatPatience));
    } while (ended.wait_for(kHeartbeatPause) == std::future_status::timeout);
  });
}

SyncHeartbeat::~SyncHeartbeat() {
  sync_.end_commands_if({});
  end_.set_value();
  thread_.join();
}

bool SyncHeartbeat::notice_lost_agent() {
  if (!has_lost_agent_ && contact_.is_lost()) {
    has_lost_agent_ = true;
    sync_.print_message(
        "its agent has been away or cut off for 10s, so nobody watches this version; the command is ended");
  }
  return has_lost_agent_;
}

}  // namespace hearsay::cli
