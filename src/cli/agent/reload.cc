// `hearsay reload`: makes an agent read its configuration again.

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"

namespace hearsay::cli {
namespace {

int run_reload(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kReload);
  if (!answer || options.json) return error_or_json(terminal, "reload", answer);
  const auto& [changed, restart, warnings] = static_cast<const api::Reloaded&>(*answer);
  if (changed.empty() && restart.empty()) terminal.out("nothing changed\n");
  if (!changed.empty()) terminal.out("changed: " + printable(listed(changed)) + "\n");
  if (!restart.empty()) terminal.out("these changes need a restart: " + printable(listed(restart)) + "\n");
  for (const auto& warning : warnings) terminal.err("warning: " + printable(warning) + "\n");
  return kDone;
}

}  // namespace

Command reload_command() {
  return {"reload", "Make an agent read its configuration again", &add_client_options, &run_reload};
}

}  // namespace hearsay::cli
