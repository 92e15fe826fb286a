// Whether this agent knows enough to answer for its cluster. After a start, it first has to join and to get what
// the members publish. An answer before that would lack services, and its clients would drop healthy servers.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "hearsay/notice.h"

namespace hearsay::agent {

class FirstAnswers {
 public:
  using Clock = std::chrono::steady_clock;
  // What members publish arrives within this time after the first of them.
  static constexpr std::chrono::seconds kAfterFirst{1};
  // Then nobody is there, and the agent answers with what it has.
  static constexpr std::chrono::seconds kAtLast{5};

  // `alone`: there are no peers to join.
  FirstAnswers(bool alone, Clock::time_point now) : due_(alone ? now : now + kAtLast) {}

  void on_notice(const Notice& notice, Clock::time_point now) {
    const auto* change = notice.as<MemberChange>();
    if (has_met_ || change == nullptr || change->what != MemberChange::What::joined || change->member.is_self)
      return;
    has_met_ = true;
    due_ = std::min(due_, now + kAfterFirst);
  }
  bool are_due(Clock::time_point now) const { return now >= due_; }

 private:
  Clock::time_point due_;
  bool has_met_ = false;
};

}  // namespace hearsay::agent
