// The zone of each member, and what components need to know about zones. Empty on a node without a zone.
//
// A member is near if it is in our zone or has none. Otherwise it is far.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/ids.h"
#include "hearsay/time.h"

namespace hearsay::table {

// A zone's gateways are chosen among its members with the highest rank.
enum class GatewayRank : std::uint8_t { unwilling, willing, has_outside_address };

class ZoneTable {
 public:
  struct Zone {
    std::string name;
    std::uint32_t rows = 0;
    // Kept up to date by membership/zones.
    std::optional<Time> cut_off_since{};
    std::optional<Duration> round_trip{};
  };

  explicit ZoneTable(const std::string& own);
  ZoneTable(const ZoneTable&) = delete;
  ZoneTable& operator=(const ZoneTable&) = delete;

  bool is_on() const { return own_ != nullptr; }
  // Null: it has none.
  const Zone* of(MemberId id) const { return id.index < rows_.size() ? rows_[id.index].zone : nullptr; }
  bool is_own(MemberId id) const { return is_on() && of(id) == own_; }
  bool is_far(MemberId id) const { return of(id) != nullptr && of(id) != own_; }
  // REQUIRES: it has a zone.
  GatewayRank rank(MemberId id) const { return rows_[id.index].rank; }
  // The near members, this node included.
  std::span<const MemberId> nearby() const { return nearby_; }
  // The addresses for other zones, of the members that have one.
  const std::map<MemberId, Address>& outside() const { return outside_; }
  std::size_t size() const { return zones_.size(); }
  bool is_full() const;
  bool has(std::string_view name) const { return zones_.contains(name); }
  Zone* find(std::string_view name);

  // Adds the member, or changes it. An empty name means no zone.
  void place(MemberId id, const std::string& name, bool gateway, const std::optional<Address>& outside);
  void remove(MemberId id);

  // Gateways of the nearest other zone. They check silent members for us, in case that our zone has split.
  std::vector<MemberId> helpers;
  // This node still checks which members of its zone are there (swim/roll_call).
  bool calls_roll = false;
  // This node has known other zones, or has members from a former run. So a zone that it does not list is gone.
  bool remembers = false;
  // What this node publishes to tell its runs apart; empty: nothing.
  std::string own_run;

 private:
  struct Placed {
    Zone* zone = nullptr;
    GatewayRank rank = GatewayRank::unwilling;
  };
  void release(Zone* zone);

  std::map<std::string, Zone, std::less<>> zones_;
  Zone* own_ = nullptr;
  std::vector<Placed> rows_;      // by the index of the row
  std::vector<MemberId> nearby_;  // sorted
  std::map<MemberId, Address> outside_;
};

}  // namespace hearsay::table
