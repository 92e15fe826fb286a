// `hearsay rtt`: estimated round trips between members.
#include <CLI/CLI.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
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
std::string rtt_text(std::int64_t us) {
  return std::to_string(us / 1000) + "." + std::to_string(1000 + us % 1000).substr(1) + " ms";
}

int run_rtt(const ApiClient& client, const RttOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kGetRoundTrips,
                                  {options.b.empty() ? "" : options.a, options.b.empty() ? options.a : options.b});
  if (!answer || options.json) return error_or_json(terminal, "rtt", answer);
  if (answer->rtt_us) terminal.out(rtt_text(*answer->rtt_us) + "\n");
  if (!answer->members) return kDone;
  Table table({"Name", "Round trip"});
  for (const auto& member : *answer->members) table.add({{printable(member.name)}, {rtt_text(member.rtt_us)}});
  terminal.out(table.render(terminal));
  return kDone;
}

}  // namespace

Command rtt_command() { return {"rtt", "Estimate round-trip times between members", &declare_rtt, &run_rtt}; }

}  // namespace hearsay::cli
