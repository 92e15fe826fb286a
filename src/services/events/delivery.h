// Decides when this node's application gets an event: at once, or in order.
//
// If events allow it (UserEvent::coalesce), only the first and the last event of a burst with the same name are
// delivered. The first is delivered at once, so a single event never waits. With EventsConfig::order_window, all
// events wait for earlier ones.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "hearsay/events.h"
#include "membership/component/context.h"

namespace hearsay::services {

// Serf's user-quiescent-period and user-coalesce-period.
inline constexpr Duration kBurstPause = std::chrono::seconds(1);
inline constexpr Duration kBurstMax = std::chrono::seconds(3);
// For so long after a burst, its stragglers are still dropped.
inline constexpr Duration kBurstRemembered = std::chrono::minutes(1);
// Limits for names with a burst, and for events that wait for earlier ones. Above them, events are delivered at
// once.
inline constexpr std::size_t kBurstsMax = 256;
inline constexpr std::size_t kTurnsMax = 1024;
// How many dropped events are remembered for the next run.
inline constexpr std::size_t kCoalescedMax = 1024;

class Delivery {
 public:
  void take(component::Context& context, UserEvent event);
  // True if events of this name have allowed coalescing lately.
  bool coalesces(Time now, const std::string& name) const;
  // Adds the events that wait, and those that were dropped.
  void fill(EventProgress& progress) const;
  void on_time(component::Context& context);
  Time next_deadline() const { return due_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(told_, due_);
  }

 private:
  struct Burst {
    Time until{};  // the burst ends, or its last event is delivered
    Time at_latest{};
    LamportTime newest{};
    std::optional<UserEvent> last{};
  };
  struct Turn {
    UserEvent event;
    Time due{};
  };
  struct Ended {
    LamportTime newest{};
    Time until{};  // when it is forgotten
  };
  void drop(const UserEvent& event);
  void queue(component::Context& context, UserEvent event);
  void tell(component::Context& context, UserEvent event);

  std::map<std::string, Burst> bursts_;
  std::map<std::string, Ended> ended_;
  std::multimap<LamportTime, Turn> turns_;
  std::deque<EventId> coalesced_;
  LamportTime told_{};  // the latest time that was delivered
  Time due_ = kNever;   // next time to check
};

}  // namespace hearsay::services
