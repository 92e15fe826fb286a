#include "agent/api/identity.h"

#include <algorithm>

#include "agent/access/token.h"
#include "agent/api/all.h"
#include "agent/api/identity_warnings.h"
#include "agent/api/views.h"
#include "agent/api/waiting.h"
#include "api/text.h"
#include "base/base64.h"
#include "base/listed.h"
#include "hearsay/identity.h"

namespace hearsay::agent {
namespace {

api::Identity identity_view(const Identity& identity) {
  return {identity.name,    identity.key,    identity.role.name,  identity.role.write, identity.admitter,
          identity.revoked, identity.issuer, identity.invitation, identity.is_retired, identity.is_stolen};
}

api::Invitation invitation_view(const Invitation& invitation) {
  return {invitation.id,         invitation.name,      invitation.role.name,
          invitation.role.write, invitation.uses_left, api::time_text(invitation.expires),
          invitation.text,       invitation.issuer};
}

// A signature that is not base64 is refused like any other wrong one. Release 0.4 accepted one without an owner,
// and let the admitter sign.
OwnerSignature owner_of(const api::OwnerSignature& by, const AnyReply& reply) {
  if (by.owner.empty() && !by.signature.empty()) reply->add_field(std::string(api::kIgnoredField), "signature");
  return {by.owner, base::from_base64(by.signature).value_or(Bytes{0})};
}

// Elsewhere a refusal comes from another member, and is a bad gateway. Here the caller's signature is the cause.
http::Response response_to_failed_change(const Error& error) {
  http::Response response = http::error_response(error);
  if (error.code == Errc::refused) response.status = 403;
  return response;
}

class IdentityRoutes {
 public:
  using ChangeReply = ReplyWith<api::IdentityChange>;
  IdentityRoutes(Cluster& cluster, const AgentConfig& config) : cluster_(cluster), config_(config) {}

  void list(api::Nothing, const ReplyWith<api::IdentityList>& reply) const {
    const Identities all = cluster_.read(ReadIdentities{});
    reply.send({all.required, all.own_key, all.owners, list_view(all.members, &identity_view),
                list_view(all.invitations, &invitation_view), identity_warnings(all), all.outdated,
                waiting_protections(all)});
  }
  void records(api::Nothing, const ReplyWith<api::IdentityRecords>& reply) const {
    const IdentityRecords all = cluster_.read(ReadIdentityRecords{});
    reply.send({base::to_base64(all.root),
                list_view(all.records, [](const Bytes& bytes) { return base::to_base64(bytes); }),
                base::to_base64(all.application)});
  }
  void init(const api::IdentityInit& request, const ChangeReply& reply) const {
    if (request.by.owner.empty())
      return reply.reject("the field \"owner\" is missing", "give an owner's public key");
    if (!request.replace && !cluster_.read(ReadIdentities{}).owners.empty())
      return reply.fail({Errc::wrong_state, "this cluster has owners already", "to begin again, set \"replace\""});
    change(InitIdentities{owner_of(request.by, reply), request.other_owners}, {}, reply);
  }
  void adopt(api::Nothing, const ReplyWith<api::Adopted>& reply) const {
    cluster_.ask(AdoptMembers{},
                 reply.with([](const AdoptMembers::Answer& done) { return api::Adopted{done.missing}; }));
  }
  void require(const api::WaitFor& waiting, const ChangeReply& reply) const {
    change(RequireIdentities{}, waiting, reply);
  }
  void revoke(const api::RevokeRequest& request, const ChangeReply& reply) const {
    change(Revoke{request.member, owner_of(request.by, reply), request.stolen}, request.waiting, reply);
  }
  void change_owner(const api::OwnerChange& request, const ChangeReply& reply) const {
    const auto action = request.remove ? ChangeOwner::Action::remove : ChangeOwner::Action::add;
    change(ChangeOwner{action, request.key, owner_of(request.by, reply), request.stolen}, request.waiting, reply);
  }

  void certify(const api::CertifyRequest& request, const ChangeReply& reply) const {
    if (request.admitter != request.role.empty())
      return reply.reject(
          "a member either has a role, or is an admitter",
          request.write.empty() ? "give one of the two" : "give \"role\" as a name for the permissions");
    if (request.admitter && !request.write.empty())
      return reply.reject("an admitter has all permissions", "leave out \"write\"");
    MemberRole role;
    if (!request.write.empty()) {
      const auto typed = parse_member_role(request.role, request.write);
      if (!typed) return reply.fail(typed.error());
      role = *typed;
    }
    if (!request.admitter && request.write.empty() && !find_role(request.role, role, reply)) return;
    change(Certify{request.member, role, request.admitter, owner_of(request.by, reply), request.nonce},
           request.waiting, reply);
  }

  void invite(const api::InviteRequest& request, const ReplyWith<api::Invitation>& reply) const {
    Invite made{.name = request.name, .replace = request.replace};
    if (request.uses != 0) made.uses = static_cast<std::uint32_t>(request.uses);
    if (request.ttl_ms != 0) made.lasts = std::chrono::milliseconds(request.ttl_ms);
    if (!request.address.empty()) {
      if (const auto address = parse_address(request.address, kGossipPort)) {
        made.address = *address;
      } else {
        made.hosts = {request.address};
      }
    }
    if (find_role(request.role, made.role, reply)) cluster_.ask(made, reply.with(&invitation_view));
  }

  void cancel(const api::InvitationId& request, const ReplyWith<api::Deleted>& reply) const {
    cluster_.ask(CancelInvitation{request.id},
                 reply.with([](CancelInvitation::Answer) { return api::Deleted{true}; }));
  }

  void join(const api::InvitedJoin& request, const ReplyWith<api::Identity>& reply) const {
    cluster_.ask(JoinByInvitation{request.invitation}, reply.with([&cluster = cluster_](JoinByInvitation::Answer) {
      const Identities all = cluster.read(ReadIdentities{});
      const auto own = std::ranges::find(all.members, all.own_key, &Identity::key);
      return own == all.members.end() ? api::Identity{} : identity_view(*own);
    }));
  }

 private:
  // The permissions that concern only one agent are left out. False: the request has been refused.
  bool find_role(const std::string& name, MemberRole& role, const AnyReply& reply) const {
    const auto found = std::ranges::find(config_.roles, name, &Role::name);
    if (found != config_.roles.end()) role = {name, scope_texts(found->write)};
    std::erase_if(role.write, [](const std::string& permission) { return !is_member_permission(permission); });
    if (role.name == name) return true;
    auto names = list_view(config_.roles, [](const Role& configured) { return configured.name; });
    names.insert(names.begin(), role.name);
    reply.fail({Errc::not_found, "this agent has no role " + in_quotes(name) + "; it has " + base::listed(names),
                "add an [[access_role]] to its configuration, and run `hearsay reload`"});
    return false;
  }

  // The answer of `command` is an IdentityChange.
  void change(std::any command, const api::WaitFor& waiting, const ChangeReply& reply) const {
    const auto wait = read_wait(waiting);
    if (!wait) return reply.fail(wait.error());
    const auto done = [&cluster = cluster_, reply, wait](const Result<AnyAnswer>& answer) {
      if (!answer) return reply->respond(response_to_failed_change(answer.error()));
      const IdentityChange made = answer_in<Revoke>(**answer);
      if (!wait->wanted || !made.to_sign.empty()) return reply.send({base::to_base64(made.to_sign), {}});
      reply->on_gone(
          cluster.ask(WatchIdentityChange{made.id, *wait->wanted, wait->timeout},
                      [reply](const Result<QueryEnd>& end) { reply.send({"", wait_view(end, "saved it")}); }));
    };
    cluster_.ask_any(std::move(command), done, nullptr);
  }

  Cluster& cluster_;
  const AgentConfig& config_;
};

}  // namespace

void add_identity_routes(Router& router, Cluster& cluster, const AgentConfig& config) {
  auto& routes = router.own<IdentityRoutes>(cluster, config);
  router.serve(api::kListIdentities, &IdentityRoutes::list, routes);
  router.serve(api::kGetIdentityRecords, &IdentityRoutes::records, routes);
  router.serve(api::kChangeOwner, &IdentityRoutes::change_owner, routes);
  router.serve(api::kInitIdentities, &IdentityRoutes::init, routes);
  router.serve(api::kAdoptMembers, &IdentityRoutes::adopt, routes);
  router.serve(api::kRequireIdentities, &IdentityRoutes::require, routes);
  router.serve(api::kCertify, &IdentityRoutes::certify, routes);
  router.serve(api::kRevoke, &IdentityRoutes::revoke, routes);
  router.serve(api::kJoinByInvitation, &IdentityRoutes::join, routes);
  router.serve(api::kInvite, &IdentityRoutes::invite, routes);
  router.serve(api::kCancelInvitation, &IdentityRoutes::cancel, routes);
}

}  // namespace hearsay::agent
