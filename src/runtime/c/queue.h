// The notices of one watch, on their way from the host's thread to the program.
//
// An eventfd is readable exactly while notices wait. The queue is bounded, so a program that does not read cannot
// fill the memory. One HEARSAY_MISSED stands in the place of the notices that were dropped.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>

#include "hearsay/c.h"
#include "hearsay/member.h"

namespace hearsay::c {

inline constexpr std::size_t kWaitingNoticesMax = 10'000;
inline constexpr std::size_t kWaitingNoticeBytesMax = std::size_t{64} << 20;

class Queue {
 public:
  // Throws NoValue if the process has no descriptor left.
  Queue();
  ~Queue();
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;

  int fd() const { return fd_; }
  void put(hearsay_kind kind, std::string_view what, std::string_view name, std::optional<std::string_view> value,
           const Member* member = nullptr, std::uint64_t ticket = 0);
  // The oldest notice, for hearsay_free; null if none waits.
  const hearsay_notice* take();

 private:
  struct Waiting {
    std::unique_ptr<const hearsay_notice, void (*)(const void*)> notice;
    std::size_t bytes = 0;
  };

  const int fd_;
  std::mutex mutex_;  // guards the members below, and the counter of `fd_`
  std::deque<Waiting> waiting_;
  std::size_t bytes_ = 0;
};

}  // namespace hearsay::c
