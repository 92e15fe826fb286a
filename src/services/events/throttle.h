// Slows down a node's own events while those of the whole cluster would replace its list of recent events within
// less than two seconds, by their number or by their size. Members need that time to fetch what they have missed.
#pragma once

#include <algorithm>
#include <optional>

#include "membership/component/context.h"
#include "services/events/fetches.h"
#include "services/events/recent.h"

namespace hearsay::services {

// For the whole cluster. A node that gets the newest event first takes everything before the last 512 for old.
inline constexpr std::uint64_t kEventsASecond = 250;

class EventThrottle {
 public:
  // Counts an event of another member.
  void add(const component::Context& context, std::size_t bytes) {
    count(context, bytes, context.after(kBacklogOfOthersMax));
  }

  // Counts an event of this node, and says when to fire it. Nothing: it would wait for too long.
  std::optional<Time> reserve(const component::Context& context, std::size_t bytes) {
    // A burst does not wait if it fits into the list, and takes half of its times.
    Duration wait = std::max(number_drained_at_ - context.after(kSecond), Duration{});
    // A flood of large events does not hold up the small ones.
    if (bytes > kSmallEventBytes) wait = std::max(wait, bytes_drained_at_ - context.after(kListLasts));
    if (wait > kWaitMax) return std::nullopt;
    count(context, bytes, kNever);
    return context.after(wait);
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(bytes_drained_at_, number_drained_at_);
  }

 private:
  static constexpr Duration kSecond = std::chrono::seconds(1);
  static constexpr Duration kListLasts = 2 * kSecond;
  // Below the timeouts of clients, so that no event is fired after its client has given up.
  static constexpr Duration kWaitMax = 4 * kSecond;
  // Serf agents and earlier releases do not slow down. Their flood delays our events, but gets none refused.
  static constexpr Duration kBacklogOfOthersMax = kWaitMax;

  static void extend(const component::Context& context, Time& drained_at, Duration by, Time most) {
    drained_at = std::max(drained_at, std::min(later(std::max(drained_at, context.now.steady), by), most));
  }
  void count(const component::Context& context, std::size_t bytes, Time most) {
    const auto list_bytes = static_cast<Duration::rep>(list_bytes_max(context.config.events.bytes_max));
    // An earlier release notes only so many offers of a member, and does not pull the rest.
    if (bytes + kEventExtraBytes > context.rumors.message_bytes_max() && !context.rumors.may_announce_events())
      bytes = std::max(bytes, static_cast<std::size_t>(list_bytes) / (kWantedOfOneMax - 1));
    extend(context, bytes_drained_at_, kListLasts * static_cast<Duration::rep>(bytes) / list_bytes, most);
    extend(context, number_drained_at_, kSecond / static_cast<Duration::rep>(kEventsASecond), most);
  }

  Time bytes_drained_at_{};
  Time number_drained_at_{};
};

}  // namespace hearsay::services
