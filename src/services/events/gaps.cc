#include "services/events/gaps.h"

#include <string>
#include <utility>

namespace hearsay::services {

// One warning sums up the losses of this time.
constexpr Duration kGapReportPause = std::chrono::seconds(10);

void EventGaps::on_event(LamportTime time) {
  if (time >= next_) arrived_.insert(time);
  while (arrived_.erase(next_) > 0) ++next_.value;
}

std::uint64_t EventGaps::pass_to(LamportTime time) {
  if (time <= next_) return 0;
  std::uint64_t missing = time.value - std::exchange(next_, time).value;
  for (; !arrived_.empty() && *arrived_.begin() < time; --missing) arrived_.erase(arrived_.begin());
  return missing;
}

void EventGaps::give_up_before(component::Context& context, LamportTime time) {
  const std::uint64_t missing = pass_to(time);
  if (missing == 0) return;
  context.counters.add(Count::events_missed, missing);
  unreported_ += missing;
  if (report_at_ == kNever) report_at_ = context.after(kGapReportPause);
}

void EventGaps::on_time(component::Context& context) {
  if (context.now.steady < report_at_) return;
  report_at_ = kNever;
  context.out.notify(
      {context.now, Warning{"this member has missed about " + std::to_string(std::exchange(unreported_, 0)) +
                            " of the cluster's events, because it was away for too long or they came too quickly; "
                            "members keep only the last ones, so use keys for what must not be lost"}});
}

}  // namespace hearsay::services
