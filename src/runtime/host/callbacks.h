// Runs the embedder's functions, and stops them at the end.
//
// Without `deliver`, they run at once, on the host's thread. With it, they wait in a queue, and the embedder's loop
// is asked once for each to run the next one. So their order is kept even if several threads run that loop.
//
// One runs at a time. After close() none runs, and waiting ones are dropped.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>

#include "hearsay/host.h"

namespace hearsay::host {

class Callbacks : public std::enable_shared_from_this<Callbacks> {
 public:
  // Callbacks that take longer are logged.
  static constexpr std::chrono::seconds kSlow{1};
  // At most this many notices wait for the embedder's loop; more are refused. Ends of commands are always accepted.
  static constexpr std::size_t kNoticesWaitingMax = 10'000;

  Callbacks(Deliver deliver, LogSink log) : deliver_(std::move(deliver)), log_(std::move(log)) {}

  // Runs the callback for the end of a command.
  void run(std::function<void()> work) { take({std::move(work), false}); }
  // Runs the callback for a notice. False: too many wait, so it will not run.
  bool offer(std::function<void()> work);

  // Calls `change` while no callback runs, except perhaps the caller itself.
  void between(const std::function<void()>& change);
  // Waits for a callback that runs on another thread.
  void close();
  // Stops all log lines.
  void silence();

  void log(LogLevel level, std::string_view line);
  // Calls `work`, and logs an exception as an error of `whose`. Returns the exception's text; empty: none.
  std::string guarded(std::string_view whose, const std::function<void()>& work);

 private:
  struct Work {
    std::function<void()> run;
    bool notice = false;
  };
  void take(Work work);
  // Runs a callback, and logs it if it takes too long.
  void run_timed(const std::function<void()>& run);
  void run_next();

  const Deliver deliver_;
  const LogSink log_;
  std::atomic<std::size_t> undelivered_ = 0;
  std::recursive_mutex running_;  // held while one runs, which may end the host, or run its own loop
  std::mutex mutex_;              // guards the members below; never held while a callback runs
  std::deque<Work> waiting_;
  std::size_t notices_waiting_ = 0;
  bool closed_ = false;
  bool silent_ = false;
};

}  // namespace hearsay::host
