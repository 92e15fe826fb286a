// Counts and reports the events that this node has missed. Only an event moves the cluster's clock, so each time
// that has passed had at least one. A missed event goes unnoticed if another one has the same time.
#pragma once

#include <set>

#include "membership/component/context.h"

namespace hearsay::services {

class EventGaps {
 public:
  explicit EventGaps(LamportTime first) : next_(first) {}

  void on_event(LamportTime time);
  // Earlier events were not meant for this node.
  void skip_to(LamportTime time) { pass_to(time); }
  // Earlier events will not come any more.
  void give_up_before(component::Context& context, LamportTime time);

  void on_time(component::Context& context);
  Time next_deadline() const { return report_at_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(next_, unreported_, report_at_);
  }

 private:
  // Returns how many of the times before this one had no event.
  std::uint64_t pass_to(LamportTime time);

  LamportTime next_;               // the first time that is not settled
  std::set<LamportTime> arrived_;  // the times since then that had an event
  std::uint64_t unreported_ = 0;
  Time report_at_ = kNever;
};

}  // namespace hearsay::services
