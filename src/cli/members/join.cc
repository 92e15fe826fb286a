// `hearsay join`: makes an agent join a cluster.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"
#include "runtime/host/address_types.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct JoinOptions : ClientOptions {
  std::vector<std::string> peers;
};

void declare_join(CLI::App& app, JoinOptions& options) {
  add_client_options(app, options);
  add_words(app, "PEER", options.peers, "HOST[:PORT] of a member of the cluster; more may follow")->required();
}

int run_join(const JoinOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "join", client.error());
  settings::Texts names;
  settings::Texts warnings;
  if (const auto wrong = host::read_peers({{"PEER", "warning", options.peers}, host::kPeers, warnings}, names))
    return report(terminal, "join", {Errc::invalid_argument, wrong->cause, wrong->cure});
  for (const std::string& warning : warnings) terminal.err(printable(warning) + "\n");
  json::array peers;
  for (const std::string& peer : names) peers.emplace_back(http::clean_text(peer));
  const auto asked = static_cast<std::int64_t>(peers.size());
  const auto answer =
      client->call("POST", "/v1/join", json::serialize(json::object{{"peers", std::move(peers)}}), kLong);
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
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  const std::int64_t joined = number_at(*answer, "joined");
  std::string text = "joined: " + std::to_string(joined);
  if (joined != asked) text += " of " + std::to_string(asked);
  terminal.out(text + (asked == 1 ? " peer answered\n" : " peers answered\n"));
  return kDone;
}

}  // namespace

Command join_command() { return {"join", "Make an agent join a cluster", &declare_join, &run_join}; }

}  // namespace hearsay::cli
