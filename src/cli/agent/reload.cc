// `hearsay reload`: makes an agent read its configuration again.
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

int run_reload(const ClientOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "reload", client.error());
  const auto answer = client->call("POST", "/v1/reload");
  if (!answer) return report(terminal, "reload", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  const auto texts = [&](const char* key) {
    std::vector<std::string> all;
    if (at(*answer, key).is_array()) {
      for (const auto& entry : at(*answer, key).get_array()) {
        if (entry.is_string()) all.push_back(printable({entry.get_string().data(), entry.get_string().size()}));
      }
    }
    return all;
  };
  const auto changed = texts("changed");
  const auto restart = texts("needs_restart");
  if (changed.empty() && restart.empty()) terminal.out("nothing changed\n");
  if (!changed.empty()) terminal.out("changed: " + listed(changed) + "\n");
  if (!restart.empty()) terminal.out("these changes need a restart: " + listed(restart) + "\n");
  for (const auto& warning : texts("warnings")) terminal.err("warning: " + warning + "\n");
  return kDone;
}

}  // namespace

Command reload_command() {
  return {"reload", "Make an agent read its configuration again", &add_client_options, &run_reload};
}

}  // namespace hearsay::cli
