// `hearsay identity keygen`, `add-owner` and `remove-owner`.
#include <CLI/CLI.hpp>

#include "cli/command.h"
#include "cli/identity/owner.h"

namespace hearsay::cli {
namespace {

struct OwnerChangeOptions : ChangeOptions {
  api::OwnerChange request;
};

int run_identity_keygen(const OwnerKeyOptions& options, Terminal& terminal) {
  const auto signer = load_or_make_owner_key(options, terminal);
  if (!signer) return report(terminal, "identity keygen", signer.error());
  terminal.out(base::to_base64(signer->public_key()) + "\n");
  return kDone;
}

void declare_add_owner(CLI::App& app, OwnerChangeOptions& options) {
  add_client_options(app, options);
  app.add_option("PUBLIC_KEY", options.request.key, "as `hearsay identity keygen` or `identity list` prints it")
      ->required()
      ->type_name("");
  add_owner_key_options(app, options.key, "the private key of another owner")->required();
  add_waiting_options(app, options.waiting, "wait until these members have saved it: all, 95% or 7");
}

void declare_remove_owner(CLI::App& app, OwnerChangeOptions& options) {
  declare_add_owner(app, options);
  app.add_flag("--stolen", options.request.stolen, "also refuse its revocations that this agent does not know yet");
}

int change_owner(const ApiClient& client, const OwnerChangeOptions& options, Terminal& terminal, bool removes) {
  const char* command = removes ? "identity remove-owner" : "identity add-owner";
  api::OwnerChange request = options.request;
  request.remove = removes;
  const auto patience = put_waiting(request.waiting, options.waiting);
  if (!patience) return wrong_usage(terminal, command, patience.error());
  const auto action = removes ? ChangeOwner::Action::remove : ChangeOwner::Action::add;
  const auto signature =
      sign_change(client, options.key, ChangeOwner{action, request.key, {}, request.stolen}, terminal);
  if (!signature) return report(terminal, command, signature.error());
  request.by = *signature;
  const auto answer = client.call(api::kChangeOwner, request, *patience);
  const int status =
      report_change(terminal, command, options, answer, removes ? "the owner is removed" : "the owner is added");
  if (answer && removes)
    print_notes(terminal, {"the admitters that it has made stay; check them in `hearsay identity list`"});
  return status;
}

int run_add_owner(const ApiClient& client, const OwnerChangeOptions& options, Terminal& terminal) {
  return change_owner(client, options, terminal, false);
}

int run_remove_owner(const ApiClient& client, const OwnerChangeOptions& options, Terminal& terminal) {
  return change_owner(client, options, terminal, true);
}

}  // namespace

Command identity_keygen_command() {
  return {"identity keygen", "Make an owner's key, and print its public key", &add_new_owner_key_options,
          &run_identity_keygen};
}
Command identity_add_owner_command() {
  return {"identity add-owner", "Let another key make admitters", &declare_add_owner, &run_add_owner};
}
Command identity_remove_owner_command() {
  return {"identity remove-owner", "End the rights of an owner's key", &declare_remove_owner, &run_remove_owner};
}

}  // namespace hearsay::cli
