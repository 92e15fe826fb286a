#include "services/ring/tokens.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/hash.h"

namespace hearsay::ring {

namespace {

// Buckets have about 8 to 16 places, which is two cache lines. A linear search in them is twice as fast as a binary
// search.
constexpr int kBucketBits = 4;
constexpr std::size_t kWalked = 64;

}  // namespace

Tokens::Tokens(std::vector<Claim> claims, std::uint32_t slots)
    : claims_(std::move(claims)),
      slots_(slots),
      within_slot_(slots == 0 ? 0 : ~std::uint32_t{0} >> std::countr_zero(slots)) {
  const auto count_of = [&](const Claim& claim, int halved) {
    if (!claim.own.empty() || claim.count == 0) return std::uint32_t{0};
    return std::max(claim.count >> halved, std::uint32_t{1});
  };
  const auto total = [&](int halved) {
    std::uint64_t sum = 0;
    for (const Claim& claim : claims_) sum += count_of(claim, halved);
    return sum;
  };
  int halved = 0;
  while (halved < 31 && total(halved) > kMax) ++halved;

  std::vector<Place> places;
  places.reserve(total(halved));
  for (std::uint32_t owner = 0; owner < claims_.size(); ++owner) {
    const Claim& claim = claims_[owner];
    base::Hasher name;
    name.add(claim.name);
    for (std::uint32_t i = 0; i < count_of(claim, halved); ++i) {
      base::Hasher hasher = name;
      hasher.add(i);
      places.push_back({static_cast<std::uint32_t>(hasher.value() >> 32), owner});
    }
    for (const std::uint32_t token : claim.own) places.push_back({token, owner});
  }
  sort(places);
}

// Hashes are evenly distributed. So placing them by their first bits is five times as fast as sorting all of them.
void Tokens::sort(const std::vector<Place>& places) {
  const int bits = std::max(1, static_cast<int>(std::bit_width(places.size())) - kBucketBits);
  shift_ = 32 - bits;
  begins_.assign((std::size_t{1} << bits) + 1, 0);
  for (const Place& place : places) ++begins_[(place.at >> shift_) + 1];
  for (std::size_t i = 1; i < begins_.size(); ++i) begins_[i] += begins_[i - 1];
  places_.resize(places.size());
  std::vector<std::uint32_t> next(begins_.begin(), begins_.end() - 1);
  for (const Place& place : places) places_[next[place.at >> shift_]++] = place;
  for (std::size_t i = 1; i < begins_.size(); ++i)
    std::sort(places_.begin() + begins_[i - 1], places_.begin() + begins_[i]);
}

bool Tokens::made_of(const std::vector<Claim>& claims, std::uint32_t slots) const {
  return slots == slots_ && claims == claims_;
}

std::size_t Tokens::find(std::uint32_t hash) const {
  const std::uint32_t wanted = hash & ~within_slot_;  // equals the first token of a slot
  const auto bucket = wanted >> shift_;
  std::size_t found = begins_[bucket];
  const std::size_t end = begins_[bucket + 1];
  if (end - found <= kWalked) {
    while (found < end && places_[found].at < wanted) ++found;
  } else {  // only if members chose their places themselves
    const auto at =
        std::ranges::lower_bound(places_.begin() + static_cast<std::ptrdiff_t>(found),
                                 places_.begin() + static_cast<std::ptrdiff_t>(end), wanted, {}, &Place::at);
    found = static_cast<std::size_t>(at - places_.begin());
  }
  return found == places_.size() ? 0 : found;
}

}  // namespace hearsay::ring
