// What is behind a hearsay_host. Watches and rings share it, so that handles may be closed in any order.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "hearsay/c.h"
#include "hearsay/host.h"
#include "runtime/c/call.h"
#include "runtime/c/elections.h"
#include "runtime/c/queue.h"

namespace hearsay::c {

inline constexpr std::size_t kFirstLinesMax = 100;

struct Running {
  std::atomic<bool> queries_are_stopped = false;
  std::mutex mutex;  // guards the two below
  // No watch exists while the host starts, and it logs the most then.
  std::vector<std::pair<LogLevel, std::string>> first_lines;
  std::vector<std::weak_ptr<Queue>> log_readers;
  std::unique_ptr<Host> host;  // after these, because it logs until it has stopped
  std::unique_ptr<Elections> elections;
};

}  // namespace hearsay::c

struct hearsay_host {  // NOLINT(readability-identifier-naming): a name of C
  std::shared_ptr<hearsay::c::Running> running;
};

namespace hearsay::c {

inline Host& host_of(hearsay_host* handle) { return *required(handle, "host")->running->host; }

}  // namespace hearsay::c
