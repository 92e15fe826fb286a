#include "services/identity/invitations.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/duration_text.h"
#include "base/glob.h"
#include "base/listed.h"
#include "base/utf8.h"
#include "services/identity/box.h"

namespace hearsay::services::identity {
namespace {

constexpr const char* kInviteAgain = "make another one with `hearsay invite`";

}  // namespace

std::optional<Error> fault_as_admitter(const trust::Keys& keys) {
  if (keys.records.root().empty())
    return Error{Errc::wrong_state, "this member has no identity",
                 "begin with `hearsay identity init`, or use the member where that was done"};
  const wire::Record* own = keys.own_certificate();
  if (own != nullptr && own->admits) return std::nullopt;
  std::vector<std::string> admitters;
  for (const auto& [key, holder] : keys.records.holders()) {
    if (holder.is_valid() && holder.best->record.admits) admitters.push_back(holder.best->record.name);
  }
  return Error{Errc::wrong_state,
               own == nullptr ? "this member has no valid identity" : own->name + " is not an admitter",
               (admitters.empty() ? "" : "do this on " + base::listed(admitters) + ", or ") +
                   "make an admitter with `hearsay identity certify NAME --admitter --key FILE`"};
}

Error no_room_for_records() {
  return {Errc::too_large, "the cluster has as many certificates as it can keep",
          "see the limits in docs/identity.md"};
}

std::optional<Error> Invitations::fault_of_name(const std::string& name, bool replace) const {
  for (const wire::KeyId key : keys_.records.keys_of(name)) {
    if (keys_.records.certificate(key)->admits)
      return Error{Errc::wrong_state, name + " is the name of an admitter",
                   "choose another name, or revoke that member first"};
    if (!replace)
      return Error{Errc::wrong_state, "a member has the name " + name + " already",
                   "choose another name; if its machine was installed again, use `hearsay invite --replace`"};
  }
  return std::nullopt;
}

std::optional<Error> Invitations::fault_of(const Invite& invite) const {
  const auto wrong = [](const char* cause, const char* cure) { return Error{Errc::invalid_argument, cause, cure}; };
  if (auto fault = fault_as_admitter(keys_)) return fault;
  if (!keys_.is_required())
    return Error{Errc::wrong_state, "this cluster still uses its shared key",
                 "run `hearsay identity adopt` and `hearsay identity require` first"};
  const std::string& name = invite.name;
  if (name.empty() || name.size() > kNameBytesMax || !base::is_printable(name) ||
      name.find(' ') != std::string::npos)
    return wrong("the invitation needs a name of 1 to 128 bytes without spaces",
                 "give the new member's name, or a pattern such as 'web-*'");
  if (invite.uses == 0) return wrong("the invitation has no use", "allow at least 1");
  if (invite.uses > 1 && !invite.replace && name.find_first_of("*?") == std::string::npos)
    return wrong("one name can use an invitation only once", "give a pattern such as 'web-*'");
  if (invite.lasts < std::chrono::seconds(1) || invite.lasts > std::chrono::hours(24 * 3650))
    return wrong("the invitation's time to live is out of range", "use 1s to 3650d");
  if (invite.address.valid() && invite.address.is_unspecified())
    return wrong("nobody can connect to that address", "give the address at which the new member reaches this one");
  if (auto fault = hearsay::fault_of(invite.role)) return fault;
  return fault_of_name(name, invite.replace);
}

void Invitations::on_command(Context& context, CommandId id, const Invite& invite) {
  if (auto fault = fault_of(invite)) return refuse(context, id, *std::move(fault));
  if (saved.size() >= kInvitationsMax)
    std::erase_if(saved, [&](const auto& one) { return fault_of_use(one, context.now.wall).has_value(); });
  if (saved.size() >= kInvitationsMax)
    return refuse(context, id,
                  {Errc::too_large, std::to_string(saved.size()) + " invitations are open",
                   "cancel some, and make one with many uses"});
  wire::InvitationSecret made{invite.address.valid() ? invite.address : context.config.advertise,
                              keys_.own().exchange};
  keys_.random.fill(made.secret);
  saved.push_back({keys_.crypto.hash(made.secret), invite.name, invite.role, invite.uses,
                   context.now.wall + invite.lasts, invite.replace});
  Invitation answer = describe(saved.back());
  answer.text = wire::invitation_text(made);
  saving_.save_and_end<Invite>(context, id, answer);
}

void Invitations::on_command(Context& context, CommandId id, const CancelInvitation& cancel) {
  const auto found = std::ranges::find(saved, base::lower_case(cancel.id),
                                       [](const auto& one) { return wire::id_text(one.id()); });
  if (found == saved.end())
    return refuse(context, id,
                  {Errc::not_found, "this member has made no invitation with that ID",
                   "`hearsay identity list` on each admitter shows its own"});
  found->uses = 0;
  saving_.save_and_end<CancelInvitation>(context, id, {});
}

Invitation Invitations::describe(const SavedInvitation& invitation) const {
  return {wire::id_text(invitation.id()), invitation.name, invitation.role,
          invitation.uses - keys_.records.uses_of(invitation.id()), invitation.expires};
}

std::vector<Invitation> Invitations::open(WallTime now) const {
  std::vector<Invitation> all;
  for (const SavedInvitation& one : saved) {
    if (!fault_of_use(one, now)) all.push_back(describe(one));
  }
  return all;
}

std::optional<Error> Invitations::fault_of_use(const SavedInvitation& invitation, WallTime now) const {
  if (invitation.uses == 0) return Error{Errc::refused, "the invitation was cancelled", kInviteAgain};
  if (keys_.records.uses_of(invitation.id()) >= invitation.uses)
    return Error{
        Errc::refused, "the invitation has been used already",
        std::string(kInviteAgain) + "; `hearsay identity list` shows who used " + wire::id_text(invitation.id())};
  if (now < invitation.expires) return std::nullopt;
  return Error{Errc::refused,
               "the invitation expired " +
                   base::duration_text(std::chrono::ceil<std::chrono::seconds>(now - invitation.expires)) + " ago",
               kInviteAgain};
}

std::optional<Error> Invitations::admit(Context& context, const wire::Application& newcomer, ByteView secret,
                                        ByteView root) {
  const trust::Records& records = keys_.records;
  const auto invitation = std::ranges::find(saved, keys_.crypto.hash(secret), &SavedInvitation::hash);
  if (invitation == saved.end())
    return Error{Errc::refused, "the admitter does not know this invitation", kInviteAgain};
  if (fault_as_admitter(keys_))
    return Error{Errc::refused, "the admitter of this invitation is revoked", kInviteAgain};
  if (!root.empty() && !same_bytes(root, records.root()))
    return Error{Errc::refused, newcomer.name + " has the identity of another cluster",
                 "to move it, stop it and empty its data directory"};
  if (!base::matches(invitation->name, newcomer.name))
    return Error{Errc::refused,
                 "the invitation is for " + invitation->name + ", and this member's name is " + newcomer.name,
                 "start it with such a name, or " + std::string(kInviteAgain)};
  const wire::KeyId key = wire::key_id(newcomer.keys.signing);
  const auto holder = records.holders().find(key);
  // The first answer may have been lost.
  if (records.certificate(key) != nullptr &&
      holder->second.certificates.front()->record.invitation == invitation->id())
    return std::nullopt;
  if (auto fault = fault_of_use(*invitation, context.now.wall)) return fault;
  if (!keys_.is_confirmed(context.now.steady, *keys_.own_certificate()))
    return Error{Errc::refused, "the admitter has just started, and may not know of all uses and revocations",
                 "try again in 5 s"};
  if (auto fault = fault_of_name(newcomer.name, invitation->replace)) return fault;
  if (holder != records.holders().end()) return Error{Errc::outdated, "its keys were in use before", {}};

  const auto replaced = records.keys_of(newcomer.name);
  const auto* certificate = keys_.issue(
      {.subject = newcomer.keys, .name = newcomer.name, .role = invitation->role, .invitation = invitation->id()});
  if (certificate == nullptr) return no_room_for_records();
  for (const wire::KeyId old : replaced) {
    if (const auto* entry = keys_.issue(records.revocation_for(records.certificate(old)->subject.signing)))
      spreading_.tell(context, *entry);
  }
  spreading_.tell(context, *certificate);
  return std::nullopt;
}

void Invitations::on_request(Context& context, const Origin& origin, const wire::IdentityMessage& request) {
  constexpr auto kType = wire::HearsayType::identity_redeem;
  if (!requests_.spend(context.now.steady, origin.from))
    return send_answer(context, origin.stream, kType,
                       {.cause = "the admitter gets too many requests", .cure = "try again"});
  wire::CheckedReader in(request.data);
  const IdentityKey peer = wire::read_identity_key(in);
  const Box box(keys_, peer);
  const Bytes plain = box.open(Box::kRequest, {}, in.raw(in.left()));
  const auto inner = wire::decode_identity_message(plain);
  const auto newcomer =
      inner && inner->records.size() == 1 ? keys_.read_application(inner->records[0]) : std::nullopt;
  if (!newcomer || newcomer->keys.exchange != peer)
    return send_answer(context, origin.stream, kType,
                       {.cause = "the member at the invitation's address has not made it", .cure = kInviteAgain});

  const auto answer = [this, box, stream = origin.stream, asked = to_bytes(request.data)](
                          Context& then, const std::optional<Error>& fault) {
    wire::IdentityMessage message;
    if (fault) {
      message = {.numbers = {fault->code == Errc::outdated ? 1u : 0u}, .cause = fault->cause, .cure = fault->cure};
    } else {
      message = {.records = keys_.records.since({}), .root = keys_.records.root()};
    }
    send_answer(then, stream, kType, {.data = box.seal(Box::kAnswer, asked, message)});
  };
  const auto fault = admit(context, *newcomer, inner->data, inner->root);
  fault ? answer(context, fault) : saving_.save(context, answer);
}

}  // namespace hearsay::services::identity
