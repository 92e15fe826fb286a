// `hearsay leave`: makes an agent leave its cluster and end.
#include <CLI/CLI.hpp>
#include <thread>

#include "agent/checks/local_services.h"
#include "base/duration_text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "console/progress.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

struct LeaveOptions : ClientOptions {
  std::string drain = "0s";
};

void declare_leave(CLI::App& app, LeaveOptions& options) {
  add_client_options(app, options);
  app.add_option("--drain", options.drain,
                 "first take the services of this agent out of all answers, and let them finish their work for "
                 "this long (default: 0s)")
      ->type_name("TIME");
}

void wait_for(Duration patience, Terminal& terminal) {
  console::Progress progress(terminal);
  const auto began = std::chrono::steady_clock::now();
  for (Duration spent{}; spent < patience; spent = std::chrono::steady_clock::now() - began) {
    progress.show("draining", static_cast<double>(spent.count()) / static_cast<double>(patience.count()));
    std::this_thread::sleep_for(std::min<Duration>(patience - spent, std::chrono::milliseconds(100)));
  }
}

int run_leave(const ApiClient& client, const LeaveOptions& options, Terminal& terminal) {
  const auto drain = base::parse_duration(options.drain);
  if (!drain || *drain < Duration{} || *drain > std::chrono::hours(24))
    return wrong_usage(terminal, "leave", "\"" + options.drain + "\" is not a valid drain time",
                       "write for example --drain 30s");
  if (*drain > Duration{}) {
    const auto drained = client.call(api::kSetMemberMaintenance, {std::string(agent::kDrains)});
    if (!drained) return report(terminal, "leave", drained.error());
    wait_for(*drain, terminal);
  }
  const auto answer = client.call(api::kLeave, {}, kLong);
  if (!answer) return report(terminal, "leave", answer.error());
  terminal.out(options.json ? http::pretty(answer->json) + "\n" : "left the cluster; the agent is exiting\n");
  return kDone;
}

}  // namespace

Command leave_command() {
  return {"leave", "Make an agent leave its cluster and exit", &declare_leave, &run_leave};
}

}  // namespace hearsay::cli
