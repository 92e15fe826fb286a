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

std::size_t list_bytes_max(std::size_t bytes_max) {
  return std::max(kEventsBytesMax, kLargestKept * (bytes_max + kEventExtraBytes));
}

void RecentEvents::add(const wire::UserEvent& event, std::size_t bytes_max) {
  if (event.name.size() + event.payload.size() > bytes_max) return;
  ++version_;
  Event kept{std::string(event.name), to_bytes(event.payload), to_bytes(event.proof),
             hash_of(event.name, event.payload)};
  bytes_ += kept.bytes();
  hash_ += share_of(event.time, kept);
  ++size_;
  auto& same_time = events_[event.time];
  same_time.insert(std::ranges::upper_bound(same_time, kept), std::move(kept));
  const std::uint64_t next_time = events_.rbegin()->first.value + 1;
  drop_before({next_time - std::min(next_time, kEventTimesMax)});
  while (bytes_ > list_bytes_max(bytes_max)) move_first_to_overflow();
  while (overflow_bytes_ > kEventOverflowBytesMax) drop_first_of_overflow();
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
  for (auto& slot : overflow_) {
    std::erase_if(slot.second, [&](const Event& event) {
      if (stays(event.name, event.proof)) return false;
      overflow_bytes_ -= event.bytes();
      return true;
    });
  }
}

void RecentEvents::drop_before(LamportTime time) {
  while (!events_.empty() && events_.begin()->first < time) move_first_to_overflow();
  while (!overflow_.empty() && overflow_.begin()->first < time) drop_first_of_overflow();
}

void RecentEvents::drop_overflow() {
  overflow_.clear();
  overflow_bytes_ = 0;
}

void RecentEvents::drop_first_of_overflow() {
  for (const Event& event : overflow_.begin()->second) overflow_bytes_ -= event.bytes();
  overflow_.erase(overflow_.begin());
}

// Moves an event with the oldest time. A single event always stays within the limits.
void RecentEvents::move_first_to_overflow() {
  const auto oldest = events_.begin();
  Event& first = oldest->second.front();
  bytes_ -= first.bytes();
  hash_ -= share_of(oldest->first, first);
  --size_;
  overflow_bytes_ += first.bytes();
  overflow_[oldest->first].push_back(std::move(first));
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
  for (const auto* events : {&events_, &overflow_}) {
    const auto slot = events->find(time);
    if (slot == events->end()) continue;
    const auto event = std::ranges::find(slot->second, hash, &Event::hash);
    if (event != slot->second.end()) return {{time, {{event->name, event->payload, event->proof}}}};
  }
  return {};
}

std::vector<wire::SerfEvents> RecentEvents::answer(wire::EventPull pull, std::size_t bytes_max,
                                                   std::size_t total_max) const {
  std::ranges::sort(pull.seen);
  std::vector<wire::SerfEvents> lacking;
  std::size_t bytes = 0;
  for (const auto* events : {&overflow_, &events_}) {
    for (const auto& [time, same_time] : *events) {
      for (const Event& event : same_time) {
        if (time < pull.first || std::ranges::binary_search(pull.seen, wire::EventPull::id_of(time, event.hash)))
          continue;
        if (event.name.size() + event.payload.size() > bytes_max) continue;
        bytes += event.bytes();
        if (!lacking.empty() && bytes > total_max) return lacking;
        if (lacking.empty() || lacking.back().time != time) lacking.push_back({time, {}});
        lacking.back().events.push_back({event.name, event.payload, event.proof});
      }
    }
  }
  return lacking;
}

}  // namespace hearsay::services
