// `hearsay identity list`, `identity certify` and `revoke`.
#include <CLI/CLI.hpp>

#include "base/listed.h"
#include "cli/command.h"
#include "cli/identity/owner.h"

namespace hearsay::cli {
namespace {

struct CertificateOptions : ChangeOptions {
  api::CertifyRequest request;
};

int run_identity_list(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kListIdentities);
  if (!answer || options.json) return error_or_json(terminal, "identity list", answer);
  Table members({"Member", "Key", "State", "Signed by", "Invitation", "Role", "Write"});
  for (const api::Identity& one : answer->members) {
    members.add({{printable(one.name)},
                 {printable(one.key)},
                 {one.revoked    ? "revoked"
                  : one.admitter ? "admitter"
                                 : "valid"},
                 {one.issuer.empty() ? "(owner)" : printable(one.issuer)},
                 {or_dash(printable(one.invitation))},
                 {printable(one.role)},
                 {or_dash(listed(one.write))}});
  }
  Table invitations({"Invitation", "For", "Role", "Uses left", "Expires"});
  for (const api::Invitation& one : answer->invitations)
    invitations.add({{printable(one.id)},
                     {printable(one.name)},
                     {printable(one.role)},
                     {std::to_string(one.uses_left)},
                     {printable(one.expires)}});
  terminal.out(answer->members.empty()
                   ? "This member has no identity. `hearsay identity init` begins a cluster that has them.\n"
                   : members.render(terminal) + "\nOwners: " + listed(answer->owners) + "\n");
  if (!answer->invitations.empty()) terminal.out("\n" + invitations.render(terminal));
  print_notes(terminal, answer->warnings);
  return kDone;
}

void declare_revoke(CLI::App& app, CertificateOptions& options) {
  add_client_options(app, options);
  app.add_option("MEMBER", options.request.member, "its name or key, as in `hearsay identity list`")
      ->required()
      ->type_name("");
  app.add_option("--key", options.key_file, "an owner's private key; then the agent need not be an admitter")
      ->type_name("FILE");
  add_waiting_options(app, options.waiting, "wait until these members have saved it: all, 95% or 7");
}

int run_revoke(const ApiClient& client, const CertificateOptions& options, Terminal& terminal) {
  api::RevokeRequest request{options.request.member};
  const auto patience = put_waiting(request.waiting, options.waiting);
  if (!patience) return wrong_usage(terminal, "revoke", patience.error());
  const auto answer =
      send_signed(options.key_file, request.by, [&] { return client.call(api::kRevoke, request, *patience); });
  const int status = report_change(terminal, "revoke", options, answer, request.member + " is shut out");
  if (!answer) return status;
  const auto all = client.call(api::kListIdentities);
  if (!all) return status;
  print_notes(terminal, all->warnings);
  std::vector<std::string> admitted;
  std::vector<std::string> away;
  for (const api::Identity& one : all->members) {
    if (!one.revoked && one.issuer == request.member) admitted.push_back(one.name);
  }
  const auto members = client.call(api::kListMembers);
  for (const api::Member& one : members.answer.members) {
    if (one.status == "failed") away.push_back(one.name);
  }
  if (!admitted.empty())
    print_notes(terminal, {"the members that it has admitted stay; check them: " + base::listed(admitted)});
  if (!away.empty()) print_notes(terminal, {"failed members learn of it when they return: " + base::listed(away)});
  return status;
}

void declare_identity_certify(CLI::App& app, CertificateOptions& options) {
  declare_revoke(app, options);
  app.add_option("--role", options.request.role, "full, or an [[access_role]] of the agent's configuration")
      ->type_name("NAME");
  app.add_flag("--admitter", options.request.admitter, "let it invite and revoke; needs --key");
}

int run_identity_certify(const ApiClient& client, const CertificateOptions& options, Terminal& terminal) {
  api::CertifyRequest request = options.request;
  if (request.admitter != request.role.empty())
    return wrong_usage(terminal, "identity certify", "it needs either --role or --admitter", "give one of the two");
  const auto patience = put_waiting(request.waiting, options.waiting);
  if (!patience) return wrong_usage(terminal, "identity certify", patience.error());
  const auto answer =
      send_signed(options.key_file, request.by, [&] { return client.call(api::kCertify, request, *patience); });
  return report_change(terminal, "identity certify", options, answer,
                       request.member + (request.admitter ? " is an admitter" : " has the role " + request.role));
}

}  // namespace

Command identity_list_command() {
  return {"identity list", "List the identities of all members, and open invitations", &add_client_options,
          &run_identity_list};
}
Command identity_certify_command() {
  return {"identity certify", "Give a member another role, or make it an admitter", &declare_identity_certify,
          &run_identity_certify};
}
Command revoke_command() {
  return {"revoke", "Shut a member out of a cluster with identities", &declare_revoke, &run_revoke};
}

}  // namespace hearsay::cli
