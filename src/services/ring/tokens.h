// The places on a ring of hashes, in order, and their owners. A place has all hashes after the previous place, up
// to its own. With slots, it has the hashes up to the end of its slot.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace hearsay::ring {

// The places of one owner.
struct Claim {
  std::string name;
  std::uint32_t count = 0;         // number of computed places, which always begin with the same ones
  std::vector<std::uint32_t> own;  // chosen places, instead of computed ones
  bool operator==(const Claim&) const = default;
};

class Tokens {
 public:
  // Limit for all places together. Above it, every owner gets half of its computed places, or a quarter, ...
  static constexpr std::uint64_t kMax = std::uint64_t{1} << 22;

  // REQUIRES: the claims are sorted by name. `slots`: a power of two, or 0.
  Tokens(std::vector<Claim> claims, std::uint32_t slots);
  bool made_of(const std::vector<Claim>& claims, std::uint32_t slots) const;
  bool operator==(const Tokens& other) const { return this == &other || made_of(other.claims_, other.slots_); }

  std::size_t size() const { return places_.size(); }
  // The place that has this hash. REQUIRES: size() > 0.
  std::size_t find(std::uint32_t hash) const;
  std::size_t next(std::size_t token) const { return token + 1 == places_.size() ? 0 : token + 1; }
  // The index of its claim.
  std::uint32_t owner(std::size_t token) const { return places_[token].owner; }
  // The last hash of this place. Hashes after the last place belong to the first one.
  std::uint32_t last(std::size_t token) const { return places_[token].at | within_slot_; }

 private:
  struct Place {
    std::uint32_t at;
    std::uint32_t owner;
    auto operator<=>(const Place&) const = default;
  };
  void sort(const std::vector<Place>& places);

  std::vector<Claim> claims_;
  std::uint32_t slots_;
  std::uint32_t within_slot_;  // the bits of a hash that do not count
  std::vector<Place> places_;
  // The beginning of each bucket: the places with the same first bits. Hashes are evenly distributed, so buckets
  // are small.
  std::vector<std::uint32_t> begins_;
  int shift_ = 31;
};

}  // namespace hearsay::ring
