// `hearsay identity list`, `identity certify` and `revoke`.
#include <CLI/CLI.hpp>
#include <algorithm>

#include "agent/access/role.h"
#include "base/listed.h"
#include "cli/command.h"
#include "cli/identity/owner.h"
#include "runtime/net/seal.h"

namespace hearsay::cli {
namespace {

struct CertificateOptions : ChangeOptions {
  api::CertifyRequest request;
  bool is_stolen = false;
};

int run_identity_list(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kListIdentities);
  if (!answer || options.json) return error_or_json(terminal, "identity list", answer);
  Table members({"Member", "Key", "State", "Signed by", "Invitation", "Role", "Write"});
  for (const api::Identity& identity : answer->members) {
    members.add({{printable(identity.name)},
                 {printable(identity.key)},
                 {identity.retired    ? "retired"
                  : identity.stolen   ? "stolen"
                  : identity.revoked  ? "revoked"
                  : identity.admitter ? "admitter"
                                      : "valid"},
                 {identity.issuer.empty() ? "(owner)" : printable(identity.issuer)},
                 {or_dash(printable(identity.invitation))},
                 {printable(identity.role)},
                 {or_dash(listed(identity.write))}});
  }
  Table invitations({"Invitation", "For", "Role", "Uses left", "Expires", "Made by"});
  for (const api::Invitation& invitation : answer->invitations)
    invitations.add({{printable(invitation.id)},
                     {printable(invitation.name)},
                     {printable(invitation.role)},
                     {std::to_string(invitation.uses_left)},
                     {printable(invitation.expires)},
                     {or_dash(printable(invitation.issuer))}});
  terminal.out(answer->members.empty()
                   ? "This member has no identity. `hearsay identity init` begins a cluster that has them.\n"
                   : members.render(terminal) + "\nOwners: " + listed(answer->owners) + "\n");
  if (!answer->invitations.empty()) terminal.out("\n" + invitations.render(terminal));
  if (!answer->outdated.empty())
    terminal.out("\nThese protections wait until " + printable(base::listed(answer->outdated, 20)) +
                 (answer->outdated.size() == 1 ? " is" : " are") + " upgraded from release 0.4:\n");
  for (const std::string& protection : answer->waiting_protections)
    terminal.out("  " + printable(protection) + "\n");
  print_notes(terminal, answer->warnings);
  return kDone;
}

void declare_member_change(CLI::App& app, CertificateOptions& options) {
  add_client_options(app, options);
  app.add_option("MEMBER", options.request.member, "its name or key, as in `hearsay identity list`")
      ->required()
      ->type_name("");
  add_owner_key_options(app, options.key, "an owner's private key; then the agent need not be an admitter");
  add_waiting_options(app, options.waiting, "wait until these members have saved it: all, 95% or 7");
}

void declare_revoke(CLI::App& app, CertificateOptions& options) {
  declare_member_change(app, options);
  app.add_flag(
      "--stolen", options.is_stolen,
      "somebody else may have its key: its signature no longer proves writes. For an admitter, also end its "
      "invitations, and refuse its revocations that this agent does not know yet");
}

int run_revoke(const ApiClient& client, const CertificateOptions& options, Terminal& terminal) {
  api::RevokeRequest request{options.request.member};
  const auto patience = put_waiting(request.waiting, options.waiting);
  if (!patience) return wrong_usage(terminal, "revoke", patience.error());
  request.stolen = options.is_stolen;
  if (!options.key.file.empty()) {
    const auto signature = sign_change(client, options.key, Revoke{request.member, {}, request.stolen}, terminal);
    if (!signature) return report(terminal, "revoke", signature.error());
    request.by = *signature;
  }
  const auto answer = client.call(api::kRevoke, request, *patience);
  const int status = report_change(terminal, "revoke", options, answer, request.member + " is shut out");
  if (!answer) return status;
  const auto all = client.call(api::kListIdentities);
  if (!all) return status;
  print_notes(terminal, all->warnings);
  if (request.stolen)
    print_notes(terminal,
                {"its writes now reach further members only if a member that may write all keys has them; "
                 "members log those that they refuse"});
  std::vector<std::string> admitted;
  std::vector<std::string> away;
  for (const api::Identity& identity : all->members) {
    if (!identity.revoked && identity.issuer == request.member) admitted.push_back(identity.name);
    if (identity.admitter && !request.stolen && (identity.name == request.member || identity.key == request.member))
      print_notes(terminal, {"its revocations that only absent members know will still count; if it was stolen, "
                             "repeat this with --stolen"});
  }
  const auto members = client.call(api::kListMembers);
  for (const api::Member& member : members.answer.members) {
    if (member.status == "failed") away.push_back(member.name);
  }
  if (!admitted.empty())
    print_notes(terminal, {"the members that it has admitted stay; check them: " + base::listed(admitted)});
  if (!away.empty()) print_notes(terminal, {"failed members learn of it when they return: " + base::listed(away)});
  return status;
}

void declare_identity_certify(CLI::App& app, CertificateOptions& options) {
  declare_member_change(app, options);
  app.add_option("--role", options.request.role, "full, or an [[access_role]] of the agent's configuration")
      ->type_name("NAME");
  repeatable(app.add_option("--write", options.request.write,
                            "a permission of that role, in place of the configured ones"),
             "PERMISSION");
  app.add_flag("--admitter", options.request.admitter, "let it invite and revoke; needs --key");
}

bool is_signed_already(const trust::Records& records, const MemberRole& role) {
  return std::ranges::any_of(records.log(), [&](const auto& item) {
    const MemberRole& other = item.second.record.role;
    return item.second.effect == trust::Effect::full && other.name == role.name &&
           std::ranges::is_permutation(other.write, role.write);
  });
}

// What the agent says that the role is.
Result<MemberRole> proposed_role(const ApiClient& client, const Owner& owner, api::CertifyRequest request) {
  request.by = {owner.public_key(), {}};
  const auto answer = client.call(api::kCertify, request);
  if (!answer) {
    Error error = answer.error();
    // The member was found in the records, so it is the role that the agent lacks.
    if (error.code == Errc::not_found && trust::find_member(owner.records(), request.member))
      error.cure = "give its permissions with --write, or " + error.cure;
    return Failure(std::move(error));
  }
  Bytes text = base::from_base64(answer->to_sign).value_or(Bytes());
  const std::size_t head = std::min(text.size(), trust::text_for(trust::Purpose::record, {}, {}).size());
  text.resize(text.size() + sizeof(Signature));
  const auto record = wire::decode_record(ByteView(text).subspan(head));
  if (record && record->role.name == request.role) return record->role;
  return fail(Errc::refused, "the agent wants a signature for something else", "use another agent");
}

// Only the agent knows the roles in its configuration. So the owner signs one only if its permissions were typed,
// or if an owner or an admitter has signed them before under that name.
std::optional<Error> sign_certificate(const ApiClient& client, const OwnerKeyOptions& key,
                                      api::CertifyRequest& request, Terminal& terminal) {
  const auto owner = Owner::open(client, key);
  if (!owner) return owner.error();
  const bool is_configured = !request.admitter && request.write.empty();
  Result<MemberRole> role = MemberRole{};
  if (!request.admitter)
    role = is_configured ? proposed_role(client, *owner, request)
                         : agent::parse_member_role(request.role, request.write);
  if (!role) return role.error();
  // A role without permissions cannot be typed, and gives nothing.
  if (is_configured && !role->write.empty() && !is_signed_already(owner->records(), *role)) {
    if (owner->asks_admitter()) {
      print_notes(terminal, {"the permissions were not typed, so the agent signs them itself, as an admitter"});
      return std::nullopt;
    }
    std::string flags;
    for (const std::string& permission : role->write) flags += " --write '" + permission + "'";
    return Error{Errc::refused,
                 "an owner signs only what was typed, and only the agent says what " + role->name + " allows",
                 "if this is right, add it to the command:" + flags};
  }
  if (!request.admitter) request.nonce = net::random_seed() >> 11;  // the 53 bits that any reader of JSON keeps
  const auto record = trust::record_for(
      owner->records(), Certify{request.member, *role, request.admitter, {owner->public_key()}, request.nonce});
  if (!record) return record.error();
  request.by = owner->sign(*record, terminal);
  return std::nullopt;
}

int run_identity_certify(const ApiClient& client, const CertificateOptions& options, Terminal& terminal) {
  api::CertifyRequest request = options.request;
  if (request.admitter != request.role.empty())
    return wrong_usage(terminal, "identity certify", "it needs either --role or --admitter",
                       request.admitter ? "leave out one of the two" : "give one of the two");
  const auto patience = put_waiting(request.waiting, options.waiting);
  if (!patience) return wrong_usage(terminal, "identity certify", patience.error());
  if (!options.key.file.empty()) {
    if (const auto error = sign_certificate(client, options.key, request, terminal))
      return report(terminal, "identity certify", *error);
  }
  const auto answer = client.call(api::kCertify, request, *patience);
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
