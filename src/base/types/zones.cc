#include "hearsay/zones.h"

#include <algorithm>

namespace hearsay {

namespace {

std::uint64_t unix_ms(WallTime time) {
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>(time.time_since_epoch() / std::chrono::milliseconds(1), 0));
}

// "12:03:07 UTC"
std::string time_of_day(WallTime time) {
  const std::uint64_t second = unix_ms(time) / 1000;
  const auto digits = [](std::uint64_t number) { return std::to_string(100 + number).substr(1); };
  return digits(second / 3600 % 24) + ":" + digits(second / 60 % 60) + ":" + digits(second % 60) + " UTC";
}

}  // namespace

const char* name_of(ZoneInfo::State state) {
  constexpr const char* kNames[] = {"own", "direct", "relayed", "silent", "cut_off", "empty"};
  return kNames[static_cast<std::size_t>(state)];
}

const char* name_of(ZoneInfo::Fault error) {
  constexpr const char* kNames[] = {"none", "no_udp", "no_tcp", "one_way"};
  return kNames[static_cast<std::size_t>(error)];
}

std::string explain_fault(const ZoneInfo& zone) {
  switch (zone.fault) {
    case ZoneInfo::Fault::none:
      break;
    case ZoneInfo::Fault::no_udp:
      return "zone " + zone.name +
             " answers on TCP, but not on UDP; open the gossip port of the gateways for both, and if this zone is "
             "behind NAT, forward a port and set zones.advertise";
    case ZoneInfo::Fault::no_tcp:
      return "zone " + zone.name +
             " answers on UDP, but not on TCP, so large values and missed news may not arrive; open the gossip "
             "port of the gateways for both, and check that the line passes large packets (MTU)";
    case ZoneInfo::Fault::one_way:
      return "packets of zone " + zone.name +
             " arrive here, but ours get no answer; check the firewalls, and zones.advertise of its gateways";
  }
  return {};
}

void ZoneChanged::fields(Fields& to) const {
  to.text("zone", zone);
  to.flag("cut_off", cut_off);
  to.number("since_unix_ms", unix_ms(since));
  to.number("members", members);
}

std::string ZoneChanged::line() const {
  if (members == 0) return "zone " + zone + " has no members any more";
  if (!cut_off) return "zone " + zone + " is back; it was cut off since " + time_of_day(since);
  return "zone " + zone + " is cut off since " + time_of_day(since) + ", " + std::to_string(members) +
         (members == 1 ? " member" : " members") + " as last known";
}

void ZoneFigures::fields(Fields& to) const {
  to.number("known", known, "zones that have members; 0 if this node has no zone");
  to.number("cut_off", cut_off, "zones that are not heard any more");
  to.number("unreachable_members", unreachable_members, "members in zones that are cut off");
  to.number("gateway", is_gateway ? 1 : 0, "1 if this node speaks with other zones for its own");
}

std::string ZoneFigures::line() const {
  if (known == 0) return "this node has no zone";
  return std::to_string(known) + " known, " + std::to_string(cut_off) + " cut off" +
         (is_gateway ? "; this node is a gateway" : "");
}

}  // namespace hearsay
