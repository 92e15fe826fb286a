// `hearsay event`: sends an event to every member.
#include <CLI/CLI.hpp>

#include "cli/client/api_client.h"
#include "cli/client/waiting.h"
#include "cli/command.h"
#include "cli/help/suggestions.h"
#include "cli/options.h"

namespace hearsay::cli {
namespace {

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

int run_event(const ApiClient& client, const EventOptions& options, Terminal& terminal) {
  api::EventRequest body{options.name, read_payload(options.payload), options.coalesce};
  const auto patience = put_waiting(body.waiting, options.waiting);
  if (!patience) return wrong_usage(terminal, "event", patience.error());
  const auto answer = client.call(api::kSendEvent, body, *patience);
  if (!answer) return report(terminal, "event", answer.error());
  // Any name is valid, so this cannot be refused. But a user who meant a subcommand must be told.
  if (looks_like_subcommand(options.name)) {
    terminal.err("note: sent an event named \"" + options.name +
                 "\"; `hearsay event` has no subcommands. `hearsay timeline` lists recent events.\n");
  }
  if (options.json) {
    print_json(terminal, answer->json);
  } else {
    terminal.out("on its way to all members, time " + std::to_string(answer->time) + "\n");
    if (answer->crowded && !options.waiting.wait)
      terminal.err(
          "warning: there are more events than the cluster can forward, and some members may miss this one; --wait "
          "all says who\n");
    print_waiting(terminal, answer->wait,
                  {"heard by ", "not known to have heard it: ", " more cannot say: they run no hearsay, or 0.1"});
  }
  return report_waiting(terminal, "event", answer->wait, options.waiting, options);
}

}  // namespace

Command event_command() { return {"event", "Send a one-time event to all members", &declare_event, &run_event}; }

}  // namespace hearsay::cli
