// Process 1 of a container inherits every process there whose parent has ended. Each stays a zombie until process 1
// waits for it. When the container's limit of processes is reached, no program can start.
//
// Linux gives orphans to the first thread, and a started process belongs to the thread that started it. So the
// first thread waits only for its own children. It takes no exit status from Program, which starts its processes on
// other threads.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>

namespace hearsay::agent {

inline constexpr std::chrono::seconds kOrphansPause{1};

// Whether this process inherits orphans.
bool inherits_orphans();

// Waits for orphans that have ended. REQUIRES: called on the first thread, which has not started a process itself.
void reap_orphans();

// Reaps orphans regularly if this process inherits them. REQUIRES: the loop runs on the first thread.
class OrphanReaper {
 public:
  explicit OrphanReaper(boost::asio::io_context& loop);

 private:
  std::shared_ptr<boost::asio::steady_timer> timer_;
};

}  // namespace hearsay::agent
