// `hearsay event`: sends an event to every member.
#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/client/waiting.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct EventOptions : ClientOptions {
  std::string name;
  std::string payload;
  bool coalesce = false;
  WaitingOptions waiting;
};

void declare_event(CLI::App& app, EventOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "what happened: \"deploy\"")->required()->type_name("");
  app.add_option("PAYLOAD", options.payload, "an optional payload: \"v7\"; - reads it from standard input")
      ->type_name("");
  app.add_flag("--coalesce", options.coalesce, "if several with this name arrive together, deliver only the last");
  add_waiting_options(app, options.waiting, "until this many members are known to have heard it: 95%, all, or 7");
}

int run_event(const EventOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "event", client.error());
  json::object body{{"name", http::clean_text(options.name)}, {"coalesce", options.coalesce}};
  put_payload(body, options.payload);
  const auto patience = put_waiting(body, options.waiting);
  if (!patience) {
    report(terminal, "event", patience.error());
    return kUsage;
  }
  const auto answer = client->call("POST", "/v1/events", json::serialize(body), *patience);
  if (!answer) return report(terminal, "event", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
  } else {
    terminal.out("on its way to all members, time " + std::to_string(number_at(*answer, "time")) + "\n");
    if (at(*answer, "crowded") == json::value(true) && !options.waiting.wait)
      terminal.err(
          "warning: there are more events than the cluster can forward, and some members may miss this one; --wait "
          "all says who\n");
    print_waiting(terminal, *answer,
                  {"heard by ", "not known to have heard it: ", " more cannot say: they run no hearsay, or 0.1"});
  }
  return report_waiting(terminal, "event", *answer);
}

}  // namespace

Command event_command() { return {"event", "Send a one-time event to all members", &declare_event, &run_event}; }

}  // namespace hearsay::cli
