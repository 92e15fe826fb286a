// Which members watch each other. Every node computes it from its table, without any messages.
//
// The members of each zone form a ring in the order of the hashes of their names. Three of the next kWindow members
// watch each one: first the nearest ones on other machines, then the nearest of the rest.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "membership/table/member_table.h"

namespace hearsay::crash {

inline constexpr std::size_t kWatchers = 3;
inline constexpr std::size_t kWindow = 8;

using TakesPart = std::function<bool(MemberId, const table::Row&)>;

class WatchRing {
 public:
  // The neighbourhood of this member, among those that take part. O(N).
  WatchRing(const table::MemberTable& members, MemberId center, const TakesPart& takes_part);

  // The members that the one in the centre watches, nearest first.
  std::vector<MemberId> watched() const;
  std::vector<MemberId> watchers() const { return watchers_of(center_, after_); }
  // Would a member of this name change this neighbourhood?
  bool concerns(std::string_view name) const;

 private:
  struct Place {
    std::uint64_t distance = 0;  // from the centre, in the order of the ring
    MemberId member;
  };
  std::vector<MemberId> watchers_of(MemberId subject, const std::vector<Place>& window) const;

  const table::MemberTable* members_;
  MemberId center_;
  std::uint64_t at_ = 0;
  std::vector<Place> before_;  // nearest first
  std::vector<Place> after_;
};

}  // namespace hearsay::crash
