#include "membership/crash/watch_ring.h"

#include <algorithm>

#include "base/hash.h"

namespace hearsay::crash {

namespace {

std::uint64_t place_of(std::string_view name) {
  base::Hasher hash;
  hash.add(name);
  return hash.value();
}

}  // namespace

WatchRing::WatchRing(const table::MemberTable& members, MemberId center, const TakesPart& takes_part)
    : members_(&members), center_(center), at_(place_of(members.name(center))) {
  // Only a few are kept, so they are sorted while inserting.
  const auto keep = [](std::vector<Place>& places, const Place& place, auto is_nearer) {
    if (places.size() == kWindow) {
      if (!is_nearer(place, places.back())) return;
      places.pop_back();
    }
    places.insert(std::ranges::upper_bound(places, place, is_nearer), place);
  };
  const auto nearer_after = [](const Place& left, const Place& right) { return left.distance < right.distance; };
  const auto nearer_before = [](const Place& left, const Place& right) { return left.distance > right.distance; };
  for (const MemberId id : members.nearby()) {
    if (id == center || members.zones().of(id) != members.zones().of(center) || !takes_part(id, members.row(id)))
      continue;
    const Place place{place_of(members.name(id)) - at_, id};
    keep(after_, place, nearer_after);
    keep(before_, place, nearer_before);
  }
}

std::vector<MemberId> WatchRing::watchers_of(MemberId subject, const std::vector<Place>& window) const {
  std::vector<MemberId> watchers;
  const Address there = members_->address(subject);
  for (const bool elsewhere : {true, false}) {
    for (const Place& place : window) {
      if (watchers.size() == kWatchers) return watchers;
      if (same_ip(members_->address(place.member), there) != elsewhere) watchers.push_back(place.member);
    }
  }
  return watchers;
}

std::vector<MemberId> WatchRing::watched() const {
  std::vector<MemberId> watched;
  std::vector<Place> window{{0, center_}};  // the members that follow the subject
  window.insert(window.end(), after_.begin(), after_.end());
  for (const Place& subject : before_) {
    if (window.size() > kWindow) window.resize(kWindow);
    // On a small ring, the window may reach the subject itself.
    std::vector<Place> others(window.begin(), std::ranges::find(window, subject.member, &Place::member));
    const auto watchers = watchers_of(subject.member, others);
    if (std::ranges::contains(watchers, center_)) watched.push_back(subject.member);
    window.insert(window.begin(), subject);
  }
  return watched;
}

bool WatchRing::concerns(std::string_view name) const {
  if (after_.size() < kWindow) return true;
  const std::uint64_t distance = place_of(name) - at_;
  return distance <= after_.back().distance || distance >= before_.back().distance;
}

}  // namespace hearsay::crash
