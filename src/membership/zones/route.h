// What this node knows of one other zone: when it last gave a sign of life, and the shortest way there.
//
// Gateways learn both from the acks to their pings, as in a distance-vector protocol. A reported silence is counted
// from the time of our ping. So a sign of life only gets older while it is passed on, even in circles.
#pragma once

#include <algorithm>
#include <optional>

#include "hearsay/config.h"
#include "wire/zones.h"

namespace hearsay::zones {

// Links between zones on one route.
inline constexpr std::uint8_t kHopsMax = 8;

// How long an ack shows that a link works: a few may be lost.
inline Duration ack_lifetime(const ZonesConfig& config) { return config.interval * 7 / 2; }

struct Way {
  MemberId next;
  std::uint32_t through = 0;  // the next zone (wire::zone_key)
  std::uint8_t hops = 0;
  bool by_sibling = false;  // `next` is a gateway of our own zone
  Duration round_trip{};
  Time until{};
  template <class Archive>
  void fields(Archive& archive) {
    archive(next, through, hops, by_sibling, round_trip, until);
  }
};

class Route {
 public:
  explicit Route(Time now) : watched_(now), since_(now) {}

  void heard(Time at) { heard_ = std::max(heard_.value_or(at), at); }
  // This node could not have heard the zone until now.
  void watch_from(Time now) { watched_ = now; }
  // ... or for this long.
  void postpone(Time now, Duration length) { watched_ = std::min(now, later(silent_since(), length)); }
  // Takes the way if it is shorter than the present one, or renews it.
  void offer(Time now, const Way& way);
  // This member knows no way any more.
  void withdraw(MemberId next);
  void forget_way() { way_.reset(); }
  // Null: there is none.
  const Way* way(Time now) const { return way_ && now < way_->until ? &*way_ : nullptr; }

  // When a gateway finds the zone cut off, unless it hears of it before.
  Time deadline(const ZonesConfig& config) const;
  // `silent`: the deadline of a gateway of our zone is over. Returns true if the zone is now cut off, or back.
  bool judge(Time now, const ZonesConfig& config, bool silent);
  bool is_cut_off() const { return cut_off_; }
  Time since() const { return since_; }  // ZoneInfo::since

  wire::ZoneReport report(Time now) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(heard_, watched_, since_, cut_off_, way_);
  }

 private:
  Time silent_since() const { return std::max(watched_, heard_.value_or(watched_)); }

  std::optional<Time> heard_;
  Time watched_;
  Time since_;
  bool cut_off_ = false;
  std::optional<Way> way_;
};

}  // namespace hearsay::zones
