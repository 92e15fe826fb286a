// Limits what readers can cause in the cluster. Readers with the same question share one answer for an interval.
// After a burst of four, two different questions begin in each interval; the others wait for their turn.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/api/reply.h"
#include "agent/overview/asking.h"

namespace hearsay::agent::overview {

// More readers than a server has connections: the others have left.
inline constexpr std::size_t kWaitingMax = 1024;
http::Response busy_response();

// Must outlive the server's connections.
class SharedAnswers {
 public:
  using Done = std::function<void(http::Response)>;
  // `make` calls its argument once and later, unless this object is gone.
  void serve(const std::string& question, Duration interval, const Reply& reply,
             const std::function<void(Done)>& make, int tries = 0);
  void forget_old();

 private:
  struct Shared {
    std::vector<Reply> waiting;
    std::optional<http::Response> response;
    Clock::time_point until = Clock::time_point::max();
  };
  std::map<std::string, Shared> answers_;
  Clock::time_point paid_until_{};  // each question adds its cost
};

}  // namespace hearsay::agent::overview
