// Writes records to a file descriptor or another sink in its own thread. If a terminal is paused with Ctrl-S, a
// pipe is not read, or a disk hangs, only that thread blocks.
//
// The number of waiting bytes is limited. Records that do not fit, or cannot be written, are dropped and counted.
// Once there is room again, one record reports how many are missing.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

namespace hearsay::agent {

class BackgroundWriter {
 public:
  static constexpr std::size_t kWaitingBytesMax = std::size_t{1} << 20;
  // Makes the record that reports dropped ones. Called with a lock held.
  using Missing = std::function<std::string(std::uint64_t dropped)>;
  // Writes one record, and may block. False: it failed. It may be called after the writer is gone.
  using Sink = std::function<bool(std::string_view record)>;

  BackgroundWriter(Sink sink, Missing missing, std::size_t waiting_bytes_max = kWaitingBytesMax);
  // `fd` must stay open until the process ends, or until end() has returned true.
  BackgroundWriter(int fd, Missing missing, std::size_t waiting_bytes_max = kWaitingBytesMax);
  // Calls end(2 s), unless that was done.
  ~BackgroundWriter();
  BackgroundWriter(const BackgroundWriter&) = delete;
  BackgroundWriter& operator=(const BackgroundWriter&) = delete;

  // Never blocks. From any thread.
  void write(std::string record);
  // Accepts no more records, and waits this long until the others are written. False: they were not; the thread may
  // hang for ever, and is left behind.
  bool end(std::chrono::milliseconds patience);
  // Since the start.
  std::uint64_t dropped() const;

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
  std::thread thread_;
};

}  // namespace hearsay::agent
