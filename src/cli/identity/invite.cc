// `hearsay invite` and `identity cancel`.
#include <CLI/CLI.hpp>

#include "base/duration_text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"

namespace hearsay::cli {
namespace {

struct InviteOptions : ClientOptions {
  api::InviteRequest request;
  std::string ttl = "15m";
  std::string id;
};

void declare_invite(CLI::App& app, InviteOptions& options) {
  add_client_options(app, options);
  app.add_option("--name", options.request.name, "the new member's name, or a pattern such as 'web-*'")
      ->required()
      ->type_name("NAME");
  app.add_option("--role", options.request.role, "full, or an [[access_role]] of the agent's configuration")
      ->required()
      ->type_name("NAME");
  count_from(app.add_option("--uses", options.request.uses, "how many members can use it (default: 1)"), 1, "N");
  app.add_option("--ttl", options.ttl, "how long it is valid (default: 15m)")->type_name("TIME");
  app.add_flag("--replace", options.request.replace,
               "its use revokes the member that has the name; with a pattern, only a failed one");
  app.add_option("--address", options.request.address,
                 "where the new member reaches this agent (default: as advertised), or a DNS name of any members")
      ->type_name("HOST[:PORT]");
}

int run_invite(const ApiClient& client, const InviteOptions& options, Terminal& terminal) {
  const auto ttl = base::parse_duration(options.ttl);
  if (!ttl || *ttl < std::chrono::seconds(1))
    return wrong_usage(terminal, "invite", "--ttl is not a time of at least 1s", "write for example --ttl 30d");
  api::InviteRequest request = options.request;
  request.ttl_ms = static_cast<api::Count>(*ttl / std::chrono::milliseconds(1));
  const auto answer = client.call(api::kInvite, request);
  if (!answer || options.json) return error_or_json(terminal, "invite", answer);
  terminal.err("Run this on " + printable(answer->name) + " within " + printable(options.ttl) + " (" +
               counted(answer->uses_left, "use", "uses") + "). It may then write: " +
               (answer->write.empty() ? "only its own state" : listed(answer->write)) + "\n");
  terminal.out("hearsay join --invitation " + printable(answer->invitation) + "\n");
  return kDone;
}

void declare_identity_cancel(CLI::App& app, InviteOptions& options) {
  add_client_options(app, options);
  app.add_option("ID", options.id, "as `hearsay identity list` shows it")->required()->type_name("");
}

int run_identity_cancel(const ApiClient& client, const InviteOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kCancelInvitation, {options.id});
  if (!answer || options.json) return error_or_json(terminal, "identity cancel", answer);
  terminal.out("the invitation is cancelled; members that have used it stay\n");
  return kDone;
}

}  // namespace

Command invite_command() {
  return {"invite", "Create an invitation with which a new member joins", &declare_invite, &run_invite};
}
Command identity_cancel_command() {
  return {"identity cancel", "Cancel an invitation", &declare_identity_cancel, &run_identity_cancel};
}

}  // namespace hearsay::cli
