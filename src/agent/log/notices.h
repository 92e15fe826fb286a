// Decides which notices are logged. A member that changes all the time, by a bug or on purpose, must not fill
// every disk; nor must a program that runs on others' messages. So the first changes and runs in ten seconds are
// logged one by one, and the others as one sum.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "agent/config/config.h"
#include "hearsay/notice.h"

namespace hearsay::agent {

class NoticeLog {
 public:
  // How many changes of a member, or runs of a program, are logged one by one at each level. A member that fails
  // and returns causes fewer.
  static constexpr std::size_t kToldMax = 10;
  // The owner calls sum_up() this long after the first notice.
  static constexpr std::chrono::seconds kPeriod{10};

  explicit NoticeLog(std::function<void(LogLevel, std::string_view)> write) : write_(std::move(write)) {}

  void write(const Notice& notice);
  // Nothing is counted, so the next notice begins a period.
  bool idle() const { return deeds_.empty(); }
  // Ends the period, and logs the sums.
  void sum_up();

 private:
  struct RecentChanges {
    std::size_t count = 0;
    std::string last;
  };
  std::function<void(LogLevel, std::string_view)> write_;
  // By name and level, so that many harmless changes do not hide a failure.
  std::map<std::pair<std::string, LogLevel>, RecentChanges> deeds_;
};

}  // namespace hearsay::agent
