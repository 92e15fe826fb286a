// `hearsay join`: makes an agent join a cluster.
#include <CLI/CLI.hpp>

#include "api/bytes.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/identity.h"
#include "runtime/host/address_types.h"

namespace hearsay::cli {
namespace {

struct JoinOptions : ClientOptions {
  std::vector<std::string> peers;
  std::optional<std::string> invitation;
};

void declare_join(CLI::App& app, JoinOptions& options) {
  add_client_options(app, options);
  app.add_option("--invitation", options.invitation,
                 "in place of PEER: from `hearsay invite`; - reads it from standard input")
      ->type_name("TEXT");
  add_words(app, "PEER", options.peers, "HOST[:PORT] of a member of the cluster; more may follow");
}

int join_by_invitation(const ApiClient& client, const JoinOptions& options, Terminal& terminal) {
  if (!options.peers.empty())
    return wrong_usage(terminal, "join", "an invitation names its own peer",
                       "give only the invitation, without spaces");
  const auto text = api::bytes_of(read_payload(*options.invitation));
  if (!text) return report(terminal, "join", text.error());
  const auto answer = client.call(api::kJoinByInvitation, {*text}, kLong);
  if (!answer || options.json) return error_or_json(terminal, "join", answer);
  terminal.out(printable("joined as " + answer->name + ", with the role " + answer->role) + "\n");
  return kDone;
}

int run_join(const ApiClient& client, const JoinOptions& options, Terminal& terminal) {
  if (options.invitation) return join_by_invitation(client, options, terminal);
  if (options.peers.empty())
    return wrong_usage(terminal, "join", "PEER is required",
                       "name a member, or give --invitation; see `hearsay join --help`");
  if (!fault_of_invitation(options.peers.front()))
    return wrong_usage(terminal, "join", "this is an invitation, not a peer", "put --invitation before it");
  settings::Texts names;
  settings::Texts warnings;
  if (const auto wrong = host::read_peers({{"PEER", "warning", options.peers}, host::kPeers, warnings}, names))
    return report(terminal, "join", {Errc::invalid_argument, wrong->cause, wrong->cure});
  for (const std::string& warning : warnings) terminal.err(printable(warning) + "\n");
  const std::size_t asked = names.size();
  const auto answer = client.call(api::kJoin, {names}, kLong);
  if (!answer) {
    Error error = answer.error();
    // Not every error of the agent names the peers.
    if (error.code != Errc::invalid_argument)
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
