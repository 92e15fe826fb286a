// Asks an agent twice a second for what `hearsay top` shows. It has a thread of its own, so that keys work while
// the agent does not answer.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "cli/client/api_client.h"

namespace hearsay::cli::top {

struct Picture {
  api::Summary summary;
  std::shared_ptr<const api::MemberList> members;
  std::vector<api::TimelineNotice> notices;  // the latest, oldest first
  std::string last_id;                       // of the timeline
  unsigned members_reused = 0;               // times since they were fetched
  std::optional<Error> error;                // why all this is old
  std::string explained;                     // the member that `cause` is about
  std::string cause;
};

// Brings the picture up to date. `wait`: also for the survey of all members.
Result<void> refresh(const ApiClient& client, Picture& picture, bool wait);

class Watcher {
 public:
  // The thread inherits the caller's blocked signals.
  Watcher(const ApiClient& client, Picture first);
  // Waits for a request that is on its way.
  ~Watcher();
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

  // Readable when there is a new picture.
  int fd() const { return fd_; }
  std::shared_ptr<const Picture> picture();
  // Asks why this member has its status.
  void explain(std::string member);

 private:
  void run(Picture picture);

  const ApiClient& client_;
  int fd_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::shared_ptr<const Picture> latest_;
  std::string to_explain_;
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace hearsay::cli::top
