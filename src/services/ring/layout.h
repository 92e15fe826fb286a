// A ring at one moment: its participants, their places, and their order after a place.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "hearsay/membership.h"
#include "hearsay/ring.h"
#include "services/ring/tokens.h"

namespace hearsay::ring {

// Which participants count: all owners, or only those that are up.
enum class Who : std::uint8_t { owners, up };
constexpr std::size_t index(Who who) { return static_cast<std::size_t>(who); }

// Read by every lookup, so it is small.
struct Participant {
  std::uint32_t member = 0;  // index in the member list
  std::uint32_t rack = 0;
  std::array<bool, 2> counts{};  // by Who
};

// The weight that a member asks for, and what is wrong with its tags.
struct Weighting {
  double weight = 1;
  std::string note;
};

struct Rack {
  std::uint32_t zone = 0;
  std::array<std::uint32_t, 2> participants{};  // how many count, by Who
};

// The participants that were chosen for one place, in order.
class Picked {
 public:
  const std::uint32_t* begin() const { return participants_.data(); }
  const std::uint32_t* end() const { return participants_.data() + size_; }
  std::uint32_t size() const { return size_; }
  void add(std::uint32_t participant) { participants_[size_++] = participant; }

 private:
  std::array<std::uint32_t, kRingReplicasMax> participants_;
  std::uint32_t size_ = 0;
};

struct Layout {
  Layout(MemberList list, const RingOptions& given, const Layout* before);

  const Member& member(std::uint32_t participant) const { return members[participants[participant].member]; }
  bool anybody(Who who) const { return size[index(who)] > 0; }

  // The first participant from this token on. REQUIRES: anybody(who), here and below.
  std::uint32_t first(std::size_t token, Who who) const {
    while (!participants[tokens->owner(token)].counts[index(who)]) token = tokens->next(token);
    return tokens->owner(token);
  }
  // The first participants, at most `wanted`. Each next one is in the zone with the fewest chosen so far, there in
  // the rack with the fewest, and among those it is the next on the ring.
  Picked pick(std::size_t token, std::uint32_t wanted, Who who) const;

  MemberList members;
  RingOptions options;
  std::vector<Participant> participants;  // sorted by name
  std::vector<Weighting> weightings;      // by participant
  std::vector<Rack> racks;
  std::array<std::uint32_t, 2> zones{};  // zones in which somebody counts, by Who
  std::array<std::uint32_t, 2> size{};   // participants that count, by Who
  std::shared_ptr<const Tokens> tokens;

 private:
  using Load = std::pair<std::uint32_t, std::uint32_t>;  // how many were chosen in a zone, and in a rack of it
  Load load_of(std::uint32_t rack, const Picked& picked) const;
  Load fewest(const Picked& picked, Who who) const;
  std::uint32_t next(std::size_t token, const Picked& picked, Who who) const;
  void find_racks(const std::vector<std::pair<std::string, std::string>>& places);
  void find_tokens_of_racks();

  std::array<std::vector<std::vector<std::uint32_t>>, 2> tokens_of_;  // of participants that count, by Who and rack
};

}  // namespace hearsay::ring
