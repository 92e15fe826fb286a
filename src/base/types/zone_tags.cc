#include "base/types/zone_tags.h"

namespace hearsay {

bool is_zone_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  return !name.empty() && name.size() <= kZoneBytesMax && name.find_first_not_of(kAllowed) == name.npos;
}

ZoneTags read_zone_tags(const Tags& tags) {
  const auto zone = tags.find(kZoneTag);
  const auto gateway = tags.find(kGatewayTag);
  if (zone == tags.end() || gateway == tags.end() || !is_zone_name(zone->second)) return {};
  if (gateway->second == "yes" || gateway->second == "no") return {zone->second, gateway->second == "yes"};
  const auto outside = parse_address(gateway->second);
  return outside && outside->is_unicast() ? ZoneTags{zone->second, true, *outside} : ZoneTags{};
}

Tags with_zone_tags(Tags tags, const std::string& zone, const ZonesConfig& zones, const std::string& run) {
  if (zone.empty()) return tags;
  tags[kZoneTag] = zone;
  tags[kGatewayTag] = zones.advertise ? to_string(*zones.advertise) : zones.gateway ? "yes" : "no";
  if (!run.empty()) tags[kRunTag] = run;
  return tags;
}

}  // namespace hearsay
