#include "membership/zones/memories.h"

#include <algorithm>

namespace hearsay::zones {

using component::Context;

namespace {

// In timeouts. By then a zone's table has reached all members, and each has asked several gateways.
constexpr int kRememberFor = 4;

bool is_only_remembered(const Roster& zone) { return zone.up > 0 && zone.remembered.size() == zone.up; }

}  // namespace

void Memories::on_ack(const Context& context, const Rosters& rosters, const wire::ZoneAck& ack) {
  for (const auto& [name, zone] : rosters) {
    if (!is_only_remembered(zone)) continue;
    const auto report = std::ranges::find(ack.reports, wire::zone_key(name), &wire::ZoneReport::zone);
    if (report != ack.reports.end() && (report->cut_off || report->hops > 0)) {
      omitted_.erase(name);
    } else if (ack.remembers) {
      omitted_.try_emplace(name, context.now.steady);
    }
  }
}

void Memories::on_tick(Context& context, const std::string& name, const Roster& zone, std::optional<Time> back) {
  context.members.zones().remembers = true;
  // A zone does not list itself, so one that is heard must first name some of its members.
  if (back || !is_only_remembered(zone)) omitted_.erase(name);
  std::optional<Time> since = is_only_remembered(zone) ? std::nullopt : back;
  if (const auto omitted = omitted_.find(name); omitted != omitted_.end()) since = omitted->second;
  if (!since || context.now.steady - *since < kRememberFor * context.config.zones.timeout) return;
  omitted_.erase(name);
  for (const MemberId id : zone.remembered) {
    if (!context.members.contains(id) || context.members.row(id).incarnation != 0) continue;
    table::Claim forget{table::ForgetClaim{std::string(context.members.name(id))}, {}};
    forget.evidence.source = Evidence::Source::own_timer;
    context.submit(std::move(forget));
  }
}

}  // namespace hearsay::zones
