#include "agent/log/background_writer.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <string_view>
#include <utility>

#include "runtime/net/thread.h"

namespace hearsay::agent {
namespace {

constexpr std::chrono::seconds kEndPatience{2};

// Blocks until everything is written. False on an error.
bool write_whole(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(fd, bytes.data(), bytes.size());
    if (written > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(written));
    } else if (written == 0) {
      return false;
    } else if (errno == EAGAIN) {  // another program that shares the file has made it non-blocking
      pollfd room{fd, POLLOUT, 0};
      ::poll(&room, 1, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

}  // namespace

// Shared by the writer and its thread, which may outlive the writer.
struct BackgroundWriter::Shared {
  struct Record {
    std::string text;
    std::uint64_t stands_for = 0;  // the number of dropped records that it reports
  };

  const Sink sink;
  const Missing missing;
  const std::size_t bytes_max;
  mutable std::mutex mutex;
  std::condition_variable wake;
  std::condition_variable ended;
  std::deque<Record> waiting;
  std::size_t bytes = 0;  // waiting, or being written
  std::uint64_t dropped = 0;
  std::uint64_t untold = 0;  // dropped, but not yet reported
  bool ending = false;
  bool done = false;

  Shared(Sink to, Missing how, std::size_t max) : sink(std::move(to)), missing(std::move(how)), bytes_max(max) {}

  // REQUIRES: the mutex is held.
  void push(Record record) {
    bytes += record.text.size();
    waiting.push_back(std::move(record));
  }
  void tell_missing() {
    if (untold == 0) return;
    const std::uint64_t count = std::exchange(untold, 0);
    push({missing(count), count});
  }

  void run() {
    std::unique_lock lock(mutex);
    for (;;) {
      wake.wait(lock, [this] { return !waiting.empty() || ending; });
      if (waiting.empty()) break;
      const Record record = std::move(waiting.front());
      waiting.pop_front();
      lock.unlock();
      const bool written = sink(record.text);
      lock.lock();
      bytes -= record.text.size();
      if (written) {
        if (waiting.empty()) tell_missing();
      } else if (record.stands_for != 0) {
        untold += record.stands_for;
      } else {
        ++dropped;
        ++untold;
      }
    }
    done = true;
    ended.notify_all();
  }
};

BackgroundWriter::BackgroundWriter(int fd, Missing missing, std::size_t waiting_bytes_max)
    : BackgroundWriter([fd](std::string_view record) { return write_whole(fd, record); }, std::move(missing),
                       waiting_bytes_max) {}

BackgroundWriter::BackgroundWriter(Sink sink, Missing missing, std::size_t waiting_bytes_max)
    : shared_(std::make_shared<Shared>(std::move(sink), std::move(missing), waiting_bytes_max)) {
  // The thread blocks all signals, so that other threads handle them. It also lets us write to a terminal from the
  // background.
  thread_ = net::start_thread("hearsay log", [shared = shared_] { shared->run(); });
}

BackgroundWriter::~BackgroundWriter() {
  if (thread_.joinable()) end(kEndPatience);
}

void BackgroundWriter::write(std::string record) {
  const std::lock_guard lock(shared_->mutex);
  if (shared_->ending) return;
  if (shared_->bytes + record.size() > shared_->bytes_max) {
    ++shared_->dropped;
    ++shared_->untold;
    return;
  }
  shared_->tell_missing();
  shared_->push({std::move(record), 0});
  shared_->wake.notify_one();
}

bool BackgroundWriter::end(std::chrono::milliseconds patience) {
  std::unique_lock lock(shared_->mutex);
  shared_->ending = true;
  shared_->wake.notify_one();
  const bool done = shared_->ended.wait_for(lock, patience, [this] { return shared_->done; });
  lock.unlock();
  if (!thread_.joinable()) return done;
  if (done) {
    thread_.join();
  } else {
    thread_.detach();
  }
  return done;
}

std::uint64_t BackgroundWriter::dropped() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->dropped;
}

}  // namespace hearsay::agent
