// `hearsay identity init`, `adopt` and `require`: the three steps from a shared key to identities.
#include <CLI/CLI.hpp>

#include "cli/command.h"
#include "cli/identity/owner.h"
#include "membership/trust/keys.h"
#include "runtime/net/identity_crypto.h"

namespace hearsay::cli {
namespace {

struct InitOptions : ChangeOptions {
  api::IdentityInit request;
};

void declare_identity_init(CLI::App& app, InitOptions& options) {
  add_client_options(app, options);
  add_new_owner_key_options(app, options.key);
  app.add_flag("--replace", options.request.replace, "begin again, and forget the earlier owners and identities");
  repeatable(app.add_option("--owner", options.request.other_owners,
                            "another owner, as `hearsay identity keygen` or `kv sign --public` prints it"),
             "PUBLIC_KEY");
}

// Only the name and the keys come from the agent. It must show that they are its own, or it could have a second
// certificate signed for the first admitter of another cluster with the same owners.
std::optional<Error> sign_init(const ApiClient& client, const net::Signer& signer, api::IdentityInit& request) {
  request.by = {base::to_base64(signer.public_key()), {}};
  // Without a signature, this only makes the agent's keys.
  if (const auto prepared = client.call(api::kInitIdentities, request); !prepared) return prepared.error();
  const auto fetched = fetch_identity_records(client);
  if (!fetched) return fetched.error();
  const IdentityCrypto& crypto = net::openssl_identity();
  const auto agent = trust::read_application(crypto, fetched->application);
  if (!agent) return Error{Errc::refused, "the agent has not shown that its keys are its own", "use another agent"};
  const auto root = trust::root_for(agent->keys.signing, {{request.by.owner}, request.other_owners});
  if (!root) return root.error();
  request.by =
      sign_as_owner(signer, crypto.hash(*root), {.subject = agent->keys, .name = agent->name, .admits = true});
  return std::nullopt;
}

int run_identity_init(const ApiClient& client, const InitOptions& options, Terminal& terminal) {
  const auto before = client.call(api::kListIdentities);
  if (!before) return report(terminal, "identity init", before.error());
  if (before->required)
    return report(
        terminal, "identity init",
        {Errc::wrong_state, "this cluster requires identities already", "add members with `hearsay invite`"});
  if (!before->owners.empty() && !options.request.replace)
    return report(terminal, "identity init",
                  {Errc::wrong_state, "this cluster has owners already",
                   "continue with `hearsay identity adopt`, or begin again with --replace"});
  const auto signer = load_or_make_owner_key(options.key, terminal);
  if (!signer) return report(terminal, "identity init", signer.error());
  api::IdentityInit request = options.request;
  if (auto error = sign_init(client, *signer, request)) return report(terminal, "identity init", *error);
  const auto answer = client.call(api::kInitIdentities, request);
  const int status = report_change(terminal, "identity init", options, answer, "this member is the first admitter");
  if (answer)
    terminal.err("Next: `hearsay identity adopt` if it has other members, and then `hearsay identity require`.\n");
  return status;
}

int run_identity_adopt(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kAdoptMembers, {}, 5 * kLong);
  if (!answer) return report(terminal, "identity adopt", answer.error());
  if (options.json) print_json(terminal, answer->json);
  for (const std::string& member : answer->missing) terminal.err("not adopted: " + printable(member) + "\n");
  if (!answer->missing.empty())
    return report(terminal, "identity adopt",
                  {Errc::wrong_state, "some members have no identity", "fix that, and run it again"});
  if (!options.json)
    terminal.out(
        "all members have an identity; check `hearsay identity list`, and run `hearsay identity require`\n");
  return kDone;
}

void declare_identity_require(CLI::App& app, ChangeOptions& options) {
  add_client_options(app, options);
  add_waiting_options(app, options.waiting, "wait until these members have saved it: all, 95% or 7");
}

int run_identity_require(const ApiClient& client, const ChangeOptions& options, Terminal& terminal) {
  api::WaitFor request;
  const auto patience = put_waiting(request, options.waiting);
  if (!patience) return wrong_usage(terminal, "identity require", patience.error());
  return report_change(terminal, "identity require", options,
                       client.call(api::kRequireIdentities, request, kLong + *patience), "identities are required");
}

}  // namespace

Command identity_init_command() {
  return {"identity init", "Name the owners, and make this agent the first admitter", &declare_identity_init,
          &run_identity_init};
}
Command identity_adopt_command() {
  return {"identity adopt", "Give an identity to each member of a running cluster", &add_client_options,
          &run_identity_adopt};
}
Command identity_require_command() {
  return {"identity require", "End the use of the shared key for good", &declare_identity_require,
          &run_identity_require};
}

}  // namespace hearsay::cli
