// `hearsay rtt`: estimated round trips between members.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

struct RttOptions : ClientOptions {
  std::string a;
  std::string b;
};

void declare_rtt(CLI::App& app, RttOptions& options) {
  add_client_options(app, options);
  app.add_option("A", options.a, "the round trip from the agent to this member; without it, to all of them")
      ->type_name("");
  app.add_option("B", options.b, "the round trip from A to this member")->type_name("");
}

// "0.310 ms"
std::string rtt_text(const boost::json::value& estimate) {
  const std::int64_t us = number_at(estimate, "rtt_us");
  return std::to_string(us / 1000) + "." + std::to_string(1000 + us % 1000).substr(1) + " ms";
}

int run_rtt(const RttOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "rtt", client.error());
  std::string target = "/v1/rtt";
  if (!options.a.empty()) target += (options.b.empty() ? "?to=" : "?from=") + http::percent_encode(options.a);
  if (!options.b.empty()) target += "&to=" + http::percent_encode(options.b);
  const auto answer = client->call("GET", target);
  if (!answer) return report(terminal, "rtt", answer.error());
  const auto& members = at(*answer, "members");
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
  } else if (members.is_array()) {
    Table table({"Name", "Round trip"});
    for (const auto& member : members.get_array())
      table.add({{printable(text_at(member, "name"))}, {rtt_text(member)}});
    terminal.out(table.render(terminal));
  } else {
    terminal.out(rtt_text(*answer) + "\n");
  }
  return kDone;
}

}  // namespace

Command rtt_command() { return {"rtt", "Estimate round-trip times between members", &declare_rtt, &run_rtt}; }

}  // namespace hearsay::cli
