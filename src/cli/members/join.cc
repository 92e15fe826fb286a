// `hearsay join`: makes an agent join a cluster.
#include <CLI/CLI.hpp>
#include <algorithm>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "runtime/host/address_types.h"

namespace hearsay::cli {
namespace {

struct JoinOptions : ClientOptions {
  std::vector<std::string> peers;
};

void declare_join(CLI::App& app, JoinOptions& options) {
  add_client_options(app, options);
  add_words(app, "PEER", options.peers, "HOST[:PORT] of a member of the cluster; more may follow")->required();
}

int run_join(const ApiClient& client, const JoinOptions& options, Terminal& terminal) {
  settings::Texts names;
  settings::Texts warnings;
  if (const auto wrong = host::read_peers({{"PEER", "warning", options.peers}, host::kPeers, warnings}, names))
    return report(terminal, "join", {Errc::invalid_argument, wrong->cause, wrong->cure});
  for (const std::string& warning : warnings) terminal.err(printable(warning) + "\n");
  const std::size_t asked = names.size();
  const auto answer = client.call(api::kJoin, {names}, kLong);
  if (!answer) {
    Error error = answer.error();
    // The message must name the peer, whatever the node's text is.
    const bool named = std::any_of(options.peers.begin(), options.peers.end(), [&](const std::string& peer) {
      return error.cause.find(peer) != std::string::npos;
    });
    if (!named && error.code != Errc::invalid_argument)
      error.cause = "could not join " + listed(options.peers) + ": " + error.cause;
    return report(terminal, "join", error);
  }
  if (options.json) return print_json(terminal, answer->json);
  const auto joined = answer->joined;
  std::string text = "joined: " + std::to_string(joined);
  if (joined != asked) text += " of " + std::to_string(asked);
  terminal.out(text + (asked == 1 ? " peer answered\n" : " peers answered\n"));
  return kDone;
}

}  // namespace

Command join_command() { return {"join", "Make an agent join a cluster", &declare_join, &run_join}; }

}  // namespace hearsay::cli
