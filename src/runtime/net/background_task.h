// Runs work that may hang in a thread beside the loop: reading files from a lost disk, or asking name servers.
//
// Such system calls cannot be cancelled. So if a thread hangs, nobody waits for it, and its late result is dropped.
// There is at most one thread at a time, so that they do not pile up.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "runtime/net/thread.h"

namespace hearsay::net {

// Belongs to the loop's thread.
template <class Value>
class BackgroundTask {
 public:
  using Work = std::function<Value()>;
  // No value: the work took too long, or no thread could be started.
  using Done = std::function<void(std::optional<Value>)>;

  explicit BackgroundTask(boost::asio::io_context& loop) : timer_(loop), shared_(std::make_shared<Shared>(loop)) {}
  ~BackgroundTask() {
    const std::lock_guard lock(shared_->mutex);
    shared_->loop = nullptr;
  }
  BackgroundTask(const BackgroundTask&) = delete;
  BackgroundTask& operator=(const BackgroundTask&) = delete;

  // A thread is working, or still hangs.
  bool busy() const {
    const std::lock_guard lock(shared_->mutex);
    return shared_->busy || done_ != nullptr;
  }

  // Calls `work` in its own thread, and later `done` on the loop: once, after `patience` at the latest, and never
  // after this object was destroyed. REQUIRES: not busy.
  void run(Work work, std::chrono::milliseconds patience, Done done) {
    const std::uint64_t mine = ++number_;
    done_ = std::move(done);
    timer_.expires_after(start(std::move(work), mine) ? patience : std::chrono::milliseconds(0));
    timer_.async_wait([this, shared = shared_, mine](const boost::system::error_code& cancelled) {
      if (!cancelled && shared->loop != nullptr) finish(mine, std::nullopt);
    });
  }

 private:
  // Shared by this object and its thread. Only the loop's thread writes `loop`.
  struct Shared {
    explicit Shared(boost::asio::io_context& on) : loop(&on) {}
    std::mutex mutex;
    boost::asio::io_context* loop;  // null: the BackgroundTask was destroyed
    bool busy = false;
  };

  bool start(Work work, std::uint64_t mine) {
    const auto run = [this, shared = shared_, work = std::move(work), mine] {
      Value value = work();
      const std::lock_guard lock(shared->mutex);
      shared->busy = false;
      if (shared->loop == nullptr) return;
      boost::asio::post(*shared->loop, [this, shared, mine, value = std::move(value)]() mutable {
        if (shared->loop != nullptr) finish(mine, std::move(value));
      });
    };
    const std::lock_guard lock(shared_->mutex);
    try {
      start_thread("hearsay aside", run).detach();
      shared_->busy = true;
    } catch (const std::system_error&) {
      // Too many threads: the work is not done.
    }
    return shared_->busy;
  }

  void finish(std::uint64_t which, std::optional<Value> value) {
    if (which != number_ || !done_) return;
    timer_.cancel();
    std::exchange(done_, nullptr)(std::move(value));
  }

  boost::asio::steady_timer timer_;
  std::shared_ptr<Shared> shared_;
  std::uint64_t number_ = 0;
  Done done_;
};

}  // namespace hearsay::net
