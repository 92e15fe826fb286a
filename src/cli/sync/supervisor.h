// What a sync and systemd tell each other.
#pragma once

#include <string>
#include <utility>

namespace hearsay::cli {

class SyncSupervisor {
 public:
  // `socket`: as in NOTIFY_SOCKET; empty: there is no supervisor.
  explicit SyncSupervisor(std::string socket) : socket_(std::move(socket)) {}

  // Units that are ordered after this one may start. False: that could not be sent.
  bool tell_ready();
  // Those units also stop first. That must not count as a failure of the version that is on trial. `unhealthy`:
  // what is wrong with their services; systemd is asked only when that changes.
  bool is_shutdown_to_blame(const std::string& unhealthy);

 private:
  std::string socket_;
  bool has_told_ready_ = false;
  bool is_shutting_down_ = false;
  std::string unhealthy_;
};

}  // namespace hearsay::cli
