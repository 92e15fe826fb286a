// `hearsay spread`: which members have an event, a key or a member's state, and when they got it.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value.hpp>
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
  std::string time;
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

std::string holders_table(const boost::json::value& spread, const Terminal& terminal) {
  boost::json::array members = list_at(spread, "members");
  const auto order = [](const boost::json::value& member) {
    return std::pair(text_at(member, "answer") != "has", number_at(member, "after_ms"));
  };
  std::stable_sort(members.begin(), members.end(),
                   [&](const auto& a, const auto& b) { return order(a) < order(b); });
  Table table({"Name", "Has it", "After"});
  for (const auto& member : members) {
    const std::string answer = text_at(member, "answer");
    Cell has{"cannot say", Style::dim};
    if (answer == "has") has = {"yes", Style::good};
    if (answer == "lacks") has = {"no", Style::bad};
    if (answer == "silent") has = {"did not answer", Style::warn};
    const std::string after =
        at(member, "after_ms").is_null() ? "-" : std::to_string(number_at(member, "after_ms")) + " ms";
    table.add({{printable(text_at(member, "name"))}, has, {after}});
  }
  return table.render(terminal);
}

int run_holders(const HoldersOptions& options, Terminal& terminal) {
  std::vector<std::string> named;
  if (!options.event.empty()) named.push_back("event=" + http::percent_encode(options.event));
  if (!options.key.empty()) named.push_back("key=" + http::percent_encode(options.key));
  if (!options.state.empty()) named.push_back("state=" + http::percent_encode(options.state));
  if (named.size() != 1) {
    return wrong_usage(terminal, "spread", "name one event, key or state",
                       "for example `hearsay spread --event deploy`, --key app/limit or --state web1");
  }
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "spread", client.error());
  const std::string time = options.time.empty() ? "" : "&time=" + http::percent_encode(options.time);
  const auto answer = client->call("GET", "/v1/spread?" + named.front() + time, {}, 2 * kPatience);
  if (!answer) return report(terminal, "spread", answer.error());
  terminal.out(options.json ? http::pretty(*answer) + "\n"
                            : holders_table(*answer, terminal) + "\n" + printable(text_at(*answer, "line")) + "\n");
  return kDone;
}

}  // namespace

Command spread_command() {
  return {"spread", "Show who has an event, a key or a state, and who lacks it", &declare_holders, &run_holders};
}

}  // namespace hearsay::cli
