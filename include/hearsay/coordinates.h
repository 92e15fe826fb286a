// Network coordinates (Vivaldi, exactly as in Serf). They tell the round trip between any two members without
// asking them. Each member learns its own coordinate from the answers to its probes, and puts it into its own
// answers, also for Serf agents. Only with the swim protocol, if Config::coordinates is on.
//
//   for (const Distance& near : host->read(ReadNearest{})) { ... }
//
// The results are estimates, usually within a tenth of the truth after all members were probed a few dozen times.
// A member is known after it has answered a probe of this node.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

// A position. The distance between two of them is a round trip. All values are in seconds, except `error`.
struct Coordinate {
  static constexpr std::size_t kDimensions = 8;
  static constexpr double kErrorMax = 1.5;
  static constexpr double kHeightMin = 10e-6;
  bool operator==(const Coordinate&) const = default;

  std::array<double, kDimensions> position{};
  double height = kHeightMin;  // added to every distance to this member, for example for a slow line
  double adjustment = 0;       // by how much recent estimates were wrong
  double error = kErrorMax;    // how far its owner trusts it: from kErrorMax, not at all, to 0, entirely
};

// The coordinate of a member; none if it is unknown. An empty name means this node itself, here and below.
struct ReadCoordinate {
  static constexpr bool kIsQuestion = true;
  using Answer = std::optional<Coordinate>;
  std::string member;
};

// The round trip between two members; none unless both are known.
struct ReadRoundTrip {
  static constexpr bool kIsQuestion = true;
  using Answer = std::optional<Duration>;
  std::string from;
  std::string to;
};

// All other members that are up and known, nearest first. With zones, our own comes first, and members of another
// one are as far as its gateways.
struct Distance {
  std::string member;
  Duration round_trip{};
};
struct ReadNearest {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<Distance>;
  std::string from;
};

// Figures about coordinates (NodeInfo::of).
struct CoordinateFigures {
  static constexpr std::string_view kKind = "coordinates";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint32_t known = 0;   // members whose coordinate is known
  std::uint64_t resets = 0;  // times that our own one had become impossible and was reset
};

}  // namespace hearsay
