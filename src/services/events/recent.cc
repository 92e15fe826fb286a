#include "services/events/recent.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"

namespace hearsay::services {

std::uint64_t hash_of(std::string_view name, ByteView payload) {
  base::Hasher identity;
  identity.add(name);
  identity.add(payload);
  return identity.value();
}

void RecentEvents::add(const wire::UserEvent& event, std::size_t bytes_max) {
  if (event.name.size() + event.payload.size() > bytes_max) return;
  ++version_;
  Event kept{std::string(event.name), to_bytes(event.payload), to_bytes(event.proof)};
  bytes_ += kept.bytes();
  hash_ += share_of(event.time, kept);
  ++size_;
  auto& same_time = events_[event.time];
  same_time.insert(std::ranges::upper_bound(same_time, kept), std::move(kept));
  const std::size_t all_max = std::max(kEventsBytesMax, kLargestKept * (bytes_max + kEventExtraBytes));
  while (bytes_ > all_max || events_.rbegin()->first.value - events_.begin()->first.value >= kEventTimesMax)
    drop_first();
}

std::uint64_t RecentEvents::share_of(LamportTime time, const Event& event) {
  base::Hasher share;
  share.add(time.value);
  share.add(event.name);
  share.add(event.payload);
  return share.value();
}

void RecentEvents::retain(const std::function<bool(std::string_view, ByteView)>& stays) {
  for (auto& slot : events_) {
    std::erase_if(slot.second, [&](const Event& event) {
      if (stays(event.name, event.proof)) return false;
      bytes_ -= event.bytes();
      hash_ -= share_of(slot.first, event);
      --size_;
      return true;
    });
  }
  std::erase_if(events_, [](const auto& slot) { return slot.second.empty(); });
}

void RecentEvents::drop_before(LamportTime time) {
  while (!events_.empty() && events_.begin()->first < time) drop_first();
}

// Drops an event with the oldest time. A single event always stays within the limits.
void RecentEvents::drop_first() {
  const auto oldest = events_.begin();
  const Event& first = oldest->second.front();
  bytes_ -= first.bytes();
  hash_ -= share_of(oldest->first, first);
  --size_;
  oldest->second.erase(oldest->second.begin());
  if (oldest->second.empty()) events_.erase(oldest);
}

std::vector<wire::SerfEvents> RecentEvents::all(std::size_t bytes_max) const {
  std::vector<wire::SerfEvents> told;
  told.reserve(events_.size());
  for (const auto& [time, events] : events_) {
    wire::SerfEvents slot{time, {}};
    for (const Event& event : events) {
      if (event.name.size() + event.payload.size() <= bytes_max)
        slot.events.push_back({event.name, event.payload, event.proof});
    }
    if (!slot.events.empty()) told.push_back(std::move(slot));
  }
  return told;
}

std::vector<wire::SerfEvents> RecentEvents::find(LamportTime time, std::uint64_t hash) const {
  const auto slot = events_.find(time);
  if (slot == events_.end()) return {};
  for (const Event& event : slot->second) {
    if (hash_of(event.name, event.payload) == hash) return {{time, {{event.name, event.payload, event.proof}}}};
  }
  return {};
}

}  // namespace hearsay::services
