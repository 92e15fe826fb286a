#include "services/events/delivery.h"

#include <algorithm>

namespace hearsay::services {

using component::Context;

bool Delivery::coalesces(Time now, const std::string& name) const {
  const auto ended = ended_.find(name);
  return bursts_.contains(name) || (ended != ended_.end() && now < ended->second.until);
}

void Delivery::take(Context& context, UserEvent event) {
  if (const auto ended = ended_.find(event.name); event.coalesce && ended != ended_.end()) {
    if (context.now.steady < ended->second.until && event.time < ended->second.newest) return drop(event);
    ended_.erase(ended);
  }
  const auto known = event.coalesce ? bursts_.find(event.name) : bursts_.end();
  if (!event.coalesce || (known == bursts_.end() && bursts_.size() >= kBurstsMax))
    return queue(context, std::move(event));
  const Time until = context.after(kBurstPause);
  due_ = std::min(due_, until);
  if (known == bursts_.end()) {
    bursts_.emplace(event.name, Burst{until, context.after(kBurstMax), event.time});
    return queue(context, std::move(event));
  }
  Burst& burst = known->second;
  burst.until = std::min(until, burst.at_latest);
  // Equal times need a fixed order, too. Otherwise an event that was dropped before a restart could come again and
  // replace the one that it was dropped for, and neither would be handled.
  if (event.time < burst.newest || (burst.last && id_of(event) < id_of(*burst.last))) return drop(event);
  if (burst.last) drop(*burst.last);
  burst.newest = event.time;
  burst.last = std::move(event);
}

void Delivery::drop(const UserEvent& event) {
  if (coalesced_.size() >= kCoalescedMax) coalesced_.pop_front();
  coalesced_.push_back(id_of(event));
}

void Delivery::fill(EventProgress& progress) const {
  for (const auto& [time, turn] : turns_) progress.waiting.push_back(turn.event);
  for (const auto& [name, burst] : bursts_) {
    if (burst.last) progress.waiting.push_back(*burst.last);
  }
  progress.coalesced.assign(coalesced_.begin(), coalesced_.end());
}

void Delivery::queue(Context& context, UserEvent event) {
  const Duration window = context.config.events.order_window;
  if (window == Duration{} || turns_.size() >= kTurnsMax) return tell(context, std::move(event));
  const Time due = context.after(window);
  due_ = std::min(due_, due);
  const LamportTime time = event.time;
  turns_.emplace(time, Turn{std::move(event), due});
}

void Delivery::tell(Context& context, UserEvent event) {
  event.late = event.time < told_ && context.config.events.order_window > Duration{};
  told_ = std::max(told_, event.time);
  context.out.notify({context.now, std::move(event)});
}

void Delivery::on_time(Context& context) {
  if (context.now.steady < due_) return;
  for (auto at = bursts_.begin(); at != bursts_.end();) {
    Burst& burst = at->second;
    if (context.now.steady < burst.until) {
      ++at;
    } else if (burst.last) {
      queue(context, *std::exchange(burst.last, {}));
      burst.until = context.after(kBurstPause);
      burst.at_latest = context.after(kBurstMax);
      ++at;
    } else {
      std::erase_if(ended_, [&](const auto& ended) { return context.now.steady >= ended.second.until; });
      if (ended_.size() < kBurstsMax) ended_[at->first] = {burst.newest, context.after(kBurstRemembered)};
      at = bursts_.erase(at);
    }
  }
  // If an event is due, all earlier ones are delivered with it.
  auto end = turns_.begin();
  for (auto at = turns_.begin(); at != turns_.end(); ++at) {
    if (context.now.steady >= at->second.due) end = std::next(at);
  }
  for (auto at = turns_.begin(); at != end; at = turns_.erase(at)) tell(context, std::move(at->second.event));
  due_ = kNever;
  for (const auto& [name, burst] : bursts_) due_ = std::min(due_, burst.until);
  for (const auto& [time, turn] : turns_) due_ = std::min(due_, turn.due);
}

}  // namespace hearsay::services
