// `hearsay monitor`: prints the agent's notices until Ctrl-C.
#include <CLI/CLI.hpp>

#include "cli/client/api_client.h"
#include "cli/client/follow.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/overview/text.h"

namespace hearsay::cli {
namespace {

struct MonitorOptions : ClientOptions {
  unsigned last = 10;
};

void declare_monitor(CLI::App& app, MonitorOptions& options) {
  add_client_options(app, options);
  count_from(app.add_option("--last", options.last, "how many past changes to show first (default: 10)"), 0, "N");
}

int run_monitor(const MonitorOptions& options, Terminal& terminal) {
  const auto show = [&](const std::string& text) {
    if (options.json) return terminal.out(text + "\n");
    const auto notice = api::parse<api::Notice>(text);
    const std::string line = printable(notice.line);
    terminal.out(printable(notice.at) + "  " + terminal.paint(style_of_kind(notice.kind), line) + "\n");
  };
  return follow(options, options.last, show, terminal);
}

}  // namespace

Command monitor_command() {
  return {"monitor", "Follow what an agent learns, until Ctrl-C", &declare_monitor, &run_monitor};
}

}  // namespace hearsay::cli
