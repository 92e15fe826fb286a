// Zones: one cluster over data centres that do not all reach each other (docs/zones.md).
//
//   options.config.zone = "eu";
//   auto listener = host->on<ZoneChanged>([](const ZoneChanged& changed) { std::puts(changed.line().c_str()); });
//   for (const ZoneInfo& zone : host->read(ReadZones{})) ...
//
// Only the members of a zone declare each other failed. A zone that is not heard any more is cut off. Its members
// keep their status, and have Member::unreachable_since.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

// A zone as this node sees it.
struct ZoneInfo {
  enum class State : std::uint8_t {
    own,      // this node is in it
    direct,   // our gateways reach its gateways
    relayed,  // only through other zones; programs may not be able to connect to its members
    silent,   // not heard yet, or not for a moment
    cut_off,  // not heard for ZonesConfig::timeout
    empty,    // all its members have left or failed
  };
  // What is wrong with a line that carries some packets and not others.
  enum class Fault : std::uint8_t {
    none,
    no_udp,   // its gateways answer on TCP, but not to pings
    no_tcp,   // they answer pings, but not on TCP
    one_way,  // their pings arrive, and ours are not answered
  };
  std::string name;
  State state = State::silent;
  std::string through{};                 // relayed: the next zone on the way
  Time since{};                          // cut_off: its last sign of life; otherwise when it appeared or returned
  std::uint32_t members = 0;             // that are up, as last known
  std::uint32_t failed = 0;              // members
  std::vector<std::string> gateways{};   // the members that speak with other zones
  std::optional<Duration> round_trip{};  // between our gateways and its gateways
  std::uint64_t bytes_per_second = 0;    // from our gateways to its gateways, lately
  Fault fault = Fault::none;
  // own: this node is new in a zone that was cut off, and still checks which of the others there have failed.
  bool is_being_checked = false;
};
const char* name_of(ZoneInfo::State state);
const char* name_of(ZoneInfo::Fault fault);
// Cause and cure of the zone's error; empty if it has none.
std::string explain_fault(const ZoneInfo& zone);

// All zones, by name. Empty if this node has no zone.
struct ReadZones {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<ZoneInfo>;
};

// Another zone is cut off, or is back. This stands for all its members: there is no MemberChange for them.
struct ZoneChanged {
  static constexpr std::string_view kKind = "zone";
  void fields(Fields& to) const;
  std::string line() const;
  std::string zone;
  bool cut_off = false;       // false: it is back, or has no members any more
  WallTime since{};           // its last sign of life before the cut
  std::uint32_t members = 0;  // that are up, as last known
};

// Figures about zones (NodeInfo::of).
struct ZoneFigures {
  static constexpr std::string_view kKind = "zones";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint32_t known = 0;  // that have members, our own included
  std::uint32_t cut_off = 0;
  std::uint32_t unreachable_members = 0;
  bool is_gateway = false;
};

}  // namespace hearsay
