// Slows down a node's own events while those of the whole cluster would replace its list of recent events within
// less than two seconds, by their number or by their size. Members need that time to fetch what they have missed.
// Members of earlier releases in other zones need a minute, because only gossip and comparisons reach them.
#pragma once

#include <algorithm>
#include <optional>

#include "membership/component/context.h"
#include "membership/component/zone_rules.h"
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
    // As with kBacklogOfOthersMax, the events of others delay ours, but get none refused.
    count_for_old_zones(context, bytes, context.after(kOldBurst + kWaitMax / 2));
    count_old_fetch(context, bytes, context.after(kOldBurst + kWaitMax / 2));
  }

  // Counts an event of this node, and says when to fire it. Nothing: it would wait for too long.
  std::optional<Time> reserve(const component::Context& context, std::size_t bytes) {
    // A burst does not wait if it fits into the list, and takes half of its times.
    Duration wait = std::max(number_drained_at_ - context.after(kSecond), Duration{});
    // A flood of large events does not hold up the small ones.
    if (bytes > kSmallEventBytes) wait = std::max(wait, bytes_drained_at_ - context.after(kListLasts));
    const bool waits_for_old_zone = old_drained_at_ > context.after(kOldBurst) && has_old_zone(context);
    if (waits_for_old_zone) wait = std::max(wait, old_drained_at_ - context.after(kOldBurst));
    if (is_fetched_by_old_zone(context, bytes))
      wait = std::max(wait, old_fetches_drained_at_ - context.after(kOldBurst));
    if (wait > kWaitMax) return std::nullopt;
    count(context, bytes, kNever);
    // Without an old zone, the backlog stays just above a burst, so that one is noticed when it comes.
    count_for_old_zones(context, bytes, waits_for_old_zone ? kNever : context.after(kOldBurst + kSecond));
    count_old_fetch(context, bytes, kNever);
    return context.after(wait);
  }

  bool is_slowed_by_old_zone() const { return has_old_zone_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(bytes_drained_at_, number_drained_at_, old_drained_at_, old_fetches_drained_at_, next_zone_search_,
            has_old_zone_);
  }

 private:
  static constexpr Duration kSecond = std::chrono::seconds(1);
  static constexpr Duration kListLasts = 2 * kSecond;
  // Below the timeouts of clients, so that no event is fired after its client has given up.
  static constexpr Duration kWaitMax = 4 * kSecond;
  // Serf agents and earlier releases do not slow down. Their flood delays our events, but gets none refused.
  static constexpr Duration kBacklogOfOthersMax = kWaitMax;
  static constexpr Duration kOldListLasts = 64 * kSecond;
  static constexpr Duration kOldBurst = kOldListLasts / 2;

  // The search decodes the tags of all far members, so its result is kept for a while.
  bool has_old_zone(const component::Context& context) {
    if (context.now.steady >= next_zone_search_) {
      has_old_zone_ = component::has_far_member_of_earlier_release(context.members);
      next_zone_search_ = context.after(kSecond);
    }
    return has_old_zone_;
  }
  // The load on their gossip, which carries at most a packet of each event.
  void count_for_old_zones(const component::Context& context, std::size_t bytes, Time most) {
    const std::size_t room =
        std::max(std::min(bytes, context.rumors.message_bytes_max()) + kEventExtraBytes, kSmallEventBytes);
    extend(context, old_drained_at_,
           kOldListLasts * static_cast<Duration::rep>(room) / static_cast<Duration::rep>(kEventsBytesMax), most);
  }

  static bool is_offered(const component::Context& context, std::size_t bytes) {
    return bytes + kEventExtraBytes > context.rumors.message_bytes_max();
  }
  bool is_fetched_by_old_zone(const component::Context& context, std::size_t bytes) {
    return is_offered(context, bytes) && has_old_zone(context);
  }
  // An earlier release hands out only what is still in its list, and a few large events replace all of that.
  void count_old_fetch(const component::Context& context, std::size_t bytes, Time most) {
    if (!is_fetched_by_old_zone(context, bytes)) return;
    const auto list_bytes = static_cast<Duration::rep>(list_bytes_max(context.config.events.bytes_max));
    extend(context, old_fetches_drained_at_, kOldListLasts * static_cast<Duration::rep>(bytes) / list_bytes, most);
  }

  static void extend(const component::Context& context, Time& drained_at, Duration by, Time most) {
    drained_at = std::max(drained_at, std::min(later(std::max(drained_at, context.now.steady), by), most));
  }
  void count(const component::Context& context, std::size_t bytes, Time most) {
    const auto list_bytes = static_cast<Duration::rep>(list_bytes_max(context.config.events.bytes_max));
    // An earlier release notes only so many offers of a member, and does not pull the rest.
    if (is_offered(context, bytes) && (!context.rumors.may_announce_events() || has_old_zone(context)))
      bytes = std::max(bytes, static_cast<std::size_t>(list_bytes) / (kWantedOfOneMax - 1));
    extend(context, bytes_drained_at_, kListLasts * static_cast<Duration::rep>(bytes) / list_bytes, most);
    extend(context, number_drained_at_, kSecond / static_cast<Duration::rep>(kEventsASecond), most);
  }

  Time bytes_drained_at_{};
  Time number_drained_at_{};
  Time old_drained_at_{};
  Time old_fetches_drained_at_{};
  Time next_zone_search_{};
  bool has_old_zone_ = false;
};

}  // namespace hearsay::services
