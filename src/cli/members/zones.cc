// `hearsay zones`: prints the zones as an agent sees them.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct ZonesOptions : ClientOptions {};

void declare_zones(CLI::App& app, ZonesOptions& options) { add_client_options(app, options); }

Cell zone_state(const json::value& zone) {
  const std::string state = text_at(zone, "state");
  if (state == "cut_off") return {"cut off", Style::bad};
  if (state == "relayed") return {"through " + or_dash(printable(text_at(zone, "through"))), Style::good};
  return {printable(state), state == "direct" || state == "own" ? Style::good : Style::warn};
}

std::vector<Cell> zone_row(const json::value& zone) {
  const std::string state = text_at(zone, "state");
  const std::int64_t us = number_at(zone, "rtt_us");
  std::string gateways;
  for (const auto& name : list_at(zone, "gateways")) {
    if (name.is_string()) gateways += (gateways.empty() ? "" : ",") + std::string(name.get_string());
  }
  return {{printable(text_at(zone, "name")), state == "own" ? Style::bold : Style::plain},
          zone_state(zone),
          {state == "empty" ? "-" : age_text(at(zone, "since_age_ms"))},
          {std::to_string(number_at(zone, "members"))},
          {std::to_string(number_at(zone, "failed"))},
          {at(zone, "rtt_us").is_null() ? "-"
                                        : std::to_string(us / 1000) + "." + std::to_string(us / 100 % 10) + " ms"},
          {state == "own" || state == "empty" ? "-" : std::to_string(number_at(zone, "bytes_per_second"))},
          {or_dash(printable(gateways))}};
}

int run_zones(const ZonesOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "zones", client.error());
  const auto answer = client->call("GET", "/v1/zones");
  if (!answer) return report(terminal, "zones", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  if (list_at(*answer, "zones").empty()) {
    terminal.out("this agent has no zone, and speaks with all members; the setting zone gives it one\n");
    return kDone;
  }
  Table table({"Zone", "State", "Since", "Members", "Failed", "Round trip", "Bytes/s", "Gateways"});
  for (const auto& zone : list_at(*answer, "zones")) table.add(zone_row(zone));
  terminal.out(table.render(terminal));
  for (const auto& zone : list_at(*answer, "zones")) {
    if (const std::string line = text_at(zone, "fault_line"); !line.empty())
      terminal.out(terminal.paint(Style::bad, printable(line)) + "\n");
  }
  if (const std::int64_t rest = number_at(*answer, "without_zone"); rest > 0)
    terminal.out(std::to_string(rest) + (rest == 1 ? " member has" : " members have") +
                 " no zone, and must be reachable from all zones\n");
  return kDone;
}

}  // namespace

Command zones_command() {
  return {"zones", "List the zones, how each is reached, and which are cut off", &declare_zones, &run_zones};
}

}  // namespace hearsay::cli
