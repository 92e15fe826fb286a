#include "runtime/host/callbacks.h"

#include <cstdio>

namespace hearsay::host {

bool Callbacks::offer(std::function<void()> work) {
  if (deliver_) {
    const std::lock_guard lock(mutex_);
    if (notices_waiting_ >= kNoticesWaitingMax) return false;
  }
  take({std::move(work), true});
  return true;
}

void Callbacks::take(Work work) {
  if (!deliver_) {
    const std::lock_guard running(running_);
    if (!closed_) run_timed(work.run);
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    if (closed_) return;
    notices_waiting_ += work.notice ? 1 : 0;
    waiting_.push_back(std::move(work));
  }
  // If `deliver` throws, the callback runs with the next one. Otherwise all later ones would be one behind.
  const std::size_t count = undelivered_.exchange(0) + 1;
  bool delivered = false;
  guarded("HostOptions::deliver", [&] {
    deliver_([self = shared_from_this(), count] {
      for (std::size_t i = 0; i < count; ++i) self->run_next();
    });
    delivered = true;
  });
  if (!delivered) undelivered_ += count;
}

// Called on the embedder's loop.
void Callbacks::run_next() {
  const std::lock_guard running(running_);
  Work next;
  {
    const std::lock_guard lock(mutex_);
    if (closed_ || waiting_.empty()) return;
    next = std::move(waiting_.front());
    waiting_.pop_front();
    notices_waiting_ -= next.notice ? 1 : 0;
  }
  run_timed(next.run);
}

void Callbacks::run_timed(const std::function<void()>& run) {
  const auto began = std::chrono::steady_clock::now();
  guarded("a callback", run);
  const auto took = std::chrono::steady_clock::now() - began;
  if (took < kSlow) return;
  const auto tenths = took / std::chrono::milliseconds(100);
  log(LogLevel::warning, "a callback of the application took " + std::to_string(tenths / 10) + "." +
                             std::to_string(tenths % 10) + " s; meanwhile " +
                             (deliver_ ? "all others waited" : "this node heard and answered nobody"));
}

void Callbacks::between(const std::function<void()>& change) {
  const std::lock_guard running(running_);
  change();
}

void Callbacks::close() {
  const std::lock_guard running(running_);
  std::deque<Work> dropped;  // destroyed after the lock is released, because captured objects may call us
  const std::lock_guard lock(mutex_);
  closed_ = true;
  dropped.swap(waiting_);
}

void Callbacks::silence() {
  const std::lock_guard lock(mutex_);
  silent_ = true;
}

void Callbacks::log(LogLevel level, std::string_view line) {
  if (!log_) return;
  {
    const std::lock_guard lock(mutex_);
    if (silent_) return;
  }
  guarded("HostOptions::log", [&] { log_(level, line); });
}

std::string Callbacks::guarded(std::string_view whose, const std::function<void()>& work) {
  std::string what;
  try {
    work();
    return {};
  } catch (const std::exception& error) {
    what = error.what();
  } catch (...) {
    what = "something that is not a std::exception";
  }
  // Without a log, the error goes to stderr: it is an error of the application, whose author needs to see it.
  const std::string line =
      std::string(whose) + " of the application threw: " + what + "; the host continues as if it had returned";
  if (log_ && whose != "HostOptions::log") {
    log(LogLevel::error, line);
  } else {
    std::fprintf(stderr, "hearsay: %s\n", line.c_str());
  }
  return what;
}

}  // namespace hearsay::host
