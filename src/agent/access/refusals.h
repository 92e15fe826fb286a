// Counts refused requests, and logs some of them, because Consul's clients show only the status.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

namespace hearsay::agent {

class Refusals {
 public:
  explicit Refusals(std::function<void(const std::string&)> log) : log_(std::move(log)) {}

  // An empty cause is only counted.
  void add(const std::string& cause) {
    constexpr unsigned kLinesPerMinute = 10;
    ++count_;
    if (const auto now = std::chrono::steady_clock::now(); now >= minute_ends_) {
      minute_ends_ = now + std::chrono::minutes(1);
      lines_ = 0;
    }
    if (cause.empty() || lines_ == kLinesPerMinute) return;
    log_("refused a request: " + cause +
         (++lines_ == kLinesPerMinute ? " (for a minute, more of these are only counted)" : ""));
  }
  std::uint64_t count() const { return count_; }

 private:
  std::function<void(const std::string&)> log_;
  std::uint64_t count_ = 0;
  unsigned lines_ = 0;
  std::chrono::steady_clock::time_point minute_ends_{};
};

}  // namespace hearsay::agent
