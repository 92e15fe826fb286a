// `hearsay zones`: prints the zones as an agent sees them.
#include <CLI/CLI.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"

namespace hearsay::cli {
namespace {

Cell zone_state(const api::Zone& zone) {
  const std::string& state = zone.state;
  if (state == "cut_off") return {"cut off", Style::bad};
  if (state == "relayed") return {"through " + or_dash(printable(zone.through)), Style::good};
  return {printable(state), state == "direct" || state == "own" ? Style::good : Style::warn};
}

std::vector<Cell> zone_row(const api::Zone& zone) {
  const std::string& state = zone.state;
  const auto us = zone.rtt_us.value_or(0);
  std::string gateways;
  for (const auto& name : zone.gateways) gateways += (gateways.empty() ? "" : ",") + name;
  return {{printable(zone.name), state == "own" ? Style::bold : Style::plain},
          zone_state(zone),
          {state == "empty" ? "-" : age_text(zone.since_age_ms)},
          {std::to_string(zone.members)},
          {std::to_string(zone.failed)},
          {!zone.rtt_us ? "-" : std::to_string(us / 1000) + "." + std::to_string(us / 100 % 10) + " ms"},
          {state == "own" || state == "empty" ? "-" : std::to_string(zone.bytes_per_second)},
          {or_dash(printable(gateways))}};
}

int run_zones(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kListZones);
  if (!answer || options.json) return error_or_json(terminal, "zones", answer);
  if (answer->zones.empty()) {
    terminal.out("this agent has no zone, and speaks with all members; the setting zone gives it one\n");
    return kDone;
  }
  Table table({"Zone", "State", "Since", "Members", "Failed", "Round trip", "Bytes/s", "Gateways"});
  for (const auto& zone : answer->zones) table.add(zone_row(zone));
  terminal.out(table.render(terminal));
  for (const auto& zone : answer->zones) {
    if (const std::string& line = zone.fault_line; !line.empty())
      terminal.out(terminal.paint(Style::bad, printable(line)) + "\n");
  }
  if (const auto rest = answer->without_zone; rest > 0)
    terminal.out(std::to_string(rest) + (rest == 1 ? " member has" : " members have") +
                 " no zone, and must be reachable from all zones\n");
  return kDone;
}

}  // namespace

Command zones_command() {
  return {"zones", "List the zones, how each is reached, and which are cut off", &add_client_options, &run_zones};
}

}  // namespace hearsay::cli
