// `hearsay spread`: which members have an event, a key or a member's state, and when they got it.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <utility>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

struct HoldersOptions : ClientOptions {
  std::string event;
  std::optional<std::uint64_t> time;
  std::string key;
  std::string state;
};

void declare_holders(CLI::App& app, HoldersOptions& options) {
  add_client_options(app, options);
  auto* event = app.add_option("--event", options.event, "the latest event of this name")->type_name("NAME");
  count_from(app.add_option("--time", options.time, "the event of this Lamport time instead"), 0, "N")
      ->needs(event);
  app.add_option("--key", options.key, "the latest write of this key of the configuration")->type_name("KEY");
  app.add_option("--state", options.state, "what this member has published last")->type_name("MEMBER");
}

std::string holders_table(const api::Spread& spread, const Terminal& terminal) {
  auto members = spread.members;
  const auto order = [](const api::Holder& member) {
    return std::pair(member.answer != "has", member.after_ms.value_or(0));
  };
  std::stable_sort(members.begin(), members.end(),
                   [&](const auto& a, const auto& b) { return order(a) < order(b); });
  Table table({"Name", "Has it", "After"});
  for (const auto& member : members) {
    const std::string& answer = member.answer;
    Cell has{"cannot say", Style::dim};
    if (answer == "has") has = {"yes", Style::good};
    if (answer == "lacks") has = {"no", Style::bad};
    if (answer == "silent") has = {"did not answer", Style::warn};
    const std::string after = !member.after_ms ? "-" : std::to_string(*member.after_ms) + " ms";
    table.add({{printable(member.name)}, has, {after}});
  }
  return table.render(terminal);
}

int run_holders(const ApiClient& client, const HoldersOptions& options, Terminal& terminal) {
  const api::SpreadQuery query{if_given(options.event), if_given(options.key), if_given(options.state),
                               options.time};
  if (query.event.has_value() + query.key.has_value() + query.state.has_value() != 1) {
    return wrong_usage(terminal, "spread", "name one event, key or state",
                       "for example `hearsay spread --event deploy`, --key app/limit or --state web1");
  }
  const auto answer = client.call(api::kGetSpread, query, 2 * kPatience);
  if (!answer) return report(terminal, "spread", answer.error());
  terminal.out(options.json ? http::pretty(answer->json) + "\n"
                            : holders_table(*answer, terminal) + "\n" + printable(answer->line) + "\n");
  return kDone;
}

}  // namespace

Command spread_command() {
  return {"spread", "Show who has an event, a key or a state, and who lacks it", &declare_holders, &run_holders};
}

}  // namespace hearsay::cli
