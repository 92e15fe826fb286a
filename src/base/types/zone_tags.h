// How a member publishes its zone: by three tags.
//
// The tag "zone" alone says nothing, because Serf agents and older members may have it for the ring. A member takes
// part in zones if it also has the gateway tag: "yes", "no", or its address for other zones. The run tag differs
// after each restart, which is how other zones notice one. Member::tags leaves these two out.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "hearsay/config.h"

namespace hearsay {

inline constexpr const char* kZoneTag = "zone";
inline constexpr const char* kGatewayTag = "_gateway";
inline constexpr const char* kRunTag = "_run";
// Its first character. Far members are not probed, so nothing else shows that they are later than release 0.4.
inline constexpr char kRunMark = '.';
inline constexpr std::size_t kRunBytes = 8;

struct ZoneTags {
  std::string zone;  // empty: none
  bool gateway = false;
  std::optional<Address> outside{};
};

bool is_zone_name(std::string_view name);
ZoneTags read_zone_tags(const Tags& tags);
// These tags, and those for the zone if there is one. `run` may be empty.
Tags with_zone_tags(Tags tags, const std::string& zone, const ZonesConfig& zones, const std::string& run);

}  // namespace hearsay
