#include "services/identity/invitations.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/duration_text.h"
#include "base/utf8.h"
#include "membership/trust/changes.h"
#include "services/identity/signing.h"
#include "wire/invitation_text.h"

namespace hearsay::services::identity {
namespace {

// Of each kind: those that the operator gives, and admitters.
constexpr std::size_t kPlacesMax = 8;
constexpr std::size_t kPlaceBytesMax = 255;

bool is_name_pattern(std::string_view name) { return name.find_first_of("*?") != std::string_view::npos; }

Invitation invitation_of(const trust::Records& records, const wire::Record& record) {
  const wire::KeyId id = wire::key_id(record.subject.signing);
  const trust::Holder* issuer = records.holder(wire::key_id(record.issuer));
  return {.id = wire::id_text(id),
          .name = record.name,
          .role = record.role,
          .uses_left = record.terms.uses - records.uses_of(id),
          .expires = record.terms.expires,
          .issuer = issuer == nullptr ? "" : issuer->certificate.name};
}

std::optional<Error> error_of_hosts(const std::vector<std::string>& hosts) {
  if (hosts.size() > kPlacesMax)
    return Error{Errc::invalid_argument, "the invitation names too many hosts",
                 "give at most " + std::to_string(kPlacesMax)};
  for (const std::string& host : hosts) {
    if (const auto place = split_host_port(host, kGossipPort); !place) return place.error();
    if (host.size() > kPlaceBytesMax) return Error{Errc::invalid_argument, "a host name is too long", {}};
  }
  return std::nullopt;
}

}  // namespace

std::uint64_t next_number(const trust::Keys& keys, WallTime now) {
  const auto ms = std::max<std::int64_t>(now.time_since_epoch() / std::chrono::milliseconds(1), 1);
  return std::max(static_cast<std::uint64_t>(ms), keys.records.last_number_of(keys.own().signing) + 1);
}

wire::Record with_secret(const trust::Keys& keys, WallTime now, wire::Record invitation, ByteView secret) {
  invitation.subject = {keys.crypto.hash(secret)};
  invitation.number = next_number(keys, now);
  invitation.terms.key = keys.crypto.signing_key(invitation_signing_secret(keys.crypto, secret));
  invitation.terms.anchor = invitation_anchor(keys.crypto, keys.records.cluster(), secret);
  return invitation;
}

std::optional<Error> error_of_use(const trust::Records& records, const trust::Entry& invitation, WallTime now) {
  const auto refused = [](std::string cause, const std::string& more = {}) {
    return Error{Errc::refused, std::move(cause), "make another one with `hearsay invite`" + more};
  };
  const wire::InvitationTerms& terms = invitation.record.terms;
  const wire::KeyId id = wire::key_id(invitation.record.subject.signing);
  if (!records.revocations_of(id).empty()) return refused("the invitation was cancelled");
  const bool is_stolen = std::ranges::any_of(records.revocations_of(wire::key_id(invitation.record.issuer)),
                                             [](const trust::Entry* entry) { return entry->record.is_stolen; });
  if (is_stolen || invitation.effect != trust::Effect::full)
    return refused("the admitter of this invitation is revoked");
  if (records.uses_of(id) >= terms.uses)
    return refused("the invitation has been used already",
                   "; `hearsay identity list` shows who used " + wire::id_text(id));
  if (now < terms.expires) return std::nullopt;
  return refused("the invitation expired " +
                 base::duration_text(std::chrono::ceil<std::chrono::seconds>(now - terms.expires)) + " ago");
}

bool may_accept(const wire::Record& invitation, const wire::Record& certificate) {
  const bool is_for_all = invitation.terms.uses > 1 && invitation.terms.key != IdentityKey{};
  return certificate.admits && (is_for_all || certificate.subject.signing == invitation.issuer);
}

std::vector<Address> other_admitters(const Context& context, const trust::Keys& keys,
                                     const wire::Record& invitation) {
  std::vector<Address> addresses;
  for (const MemberId id : context.members.order()) {
    if (context.members.is_self(id) || !table::is_up(context.members.row(id).verdict)) continue;
    const wire::Record* certificate =
        keys.records.certificate(keys.key_of(context.members.name(id), context.members.meta(id)));
    if (certificate != nullptr && may_accept(invitation, *certificate) && addresses.size() < kPlacesMax)
      addresses.push_back(context.members.address(id));
  }
  return addresses;
}

std::vector<Invitation> open_invitations(const trust::Records& records, WallTime now) {
  std::vector<Invitation> open;
  for (const wire::KeyId id : records.invitations()) {
    const trust::Entry& entry = *records.invitation(id);
    const wire::Record* issuer = records.certificate(wire::key_id(entry.record.issuer));
    const bool has_admitter = issuer != nullptr || may_accept(entry.record, {.admits = true});
    if (has_admitter && !error_of_use(records, entry, now)) open.push_back(invitation_of(records, entry.record));
  }
  std::ranges::stable_sort(open, {}, &Invitation::expires);
  return open;
}

std::optional<Error> Invitations::error_of_name(const Context& context, const std::string& name,
                                                const wire::Record& invitation) const {
  const auto taken = [&](const std::string& cause, const std::string& cure) {
    return Error{Errc::wrong_state, cause, "choose another name" + cure};
  };
  const auto keys = keys_.records.keys_of(name);
  if (std::ranges::any_of(keys,
                          [this](wire::KeyId key) { return keys_.records.holder(key)->appointment.has_value(); }))
    return taken(name + " is the name of an admitter", ", or revoke that member first");
  const bool replaces = invitation.terms.replaces_member;
  // An operator who has named the member knows that its machine is lost, even if the cluster does not know yet.
  if (keys.empty() || absences_.of(context, name) || (replaces && !is_name_pattern(invitation.name)))
    return std::nullopt;
  const MemberId member = context.members.find(name);
  if (!member.valid())
    return taken("a member has the name " + name + " already, and may be about to join",
                 ", or try again in a minute: the name is free if it has not appeared by then");
  if (table::status_of(context.members.row(member)) != Status::failed)
    return taken("a member has the name " + name + " already",
                 "; if its machine was installed again, use `hearsay invite --replace --name " + name + "`");
  if (replaces) return std::nullopt;
  return taken("the name " + name + " is that of a member which has failed, and may return",
               "; if it will not, run `hearsay force-leave " + name + "`, or use `hearsay invite --replace`");
}

std::optional<Error> Invitations::error_of(const Context& context, const Invite& invite) const {
  const auto wrong = [](const char* cause, const char* cure) { return Error{Errc::invalid_argument, cause, cure}; };
  if (auto error = validate_admitter(keys_)) return error;
  if (!keys_.is_required())
    return Error{Errc::wrong_state, "this cluster still uses its shared key",
                 "run `hearsay identity adopt` and `hearsay identity require` first"};
  const std::string& name = invite.name;
  if (name.empty() || name.size() > kNameBytesMax || !base::is_printable(name) || name.contains(' '))
    return wrong("the invitation needs a name of 1 to 128 bytes without spaces",
                 "give the new member's name, or a pattern such as 'web-*'");
  if (invite.uses == 0) return wrong("the invitation has no use", "allow at least 1");
  if (invite.uses > 1 && !invite.replace && !is_name_pattern(name))
    return wrong("one name can use an invitation only once", "give a pattern such as 'web-*'");
  if (invite.lasts < std::chrono::seconds(1) || invite.lasts > std::chrono::hours(24 * 3650))
    return wrong("the invitation's time to live is out of range", "use 1s to 3650d");
  if (invite.address.valid() && invite.address.is_unspecified())
    return wrong("nobody can connect to that address", "give the address at which the new member reaches this one");
  if (auto error = error_of_hosts(invite.hosts)) return error;
  if (auto error = hearsay::fault_of(invite.role)) return error;
  const trust::Records& records = keys_.records;
  if (records.invitations().size() >= kInvitationsMax &&
      open_invitations(records, context.now.wall).size() >= kInvitationsMax)
    return Error{Errc::too_large, std::to_string(kInvitationsMax) + " invitations are open",
                 "cancel some, and make one with many uses"};
  return std::nullopt;
}

Result<Invitations::Made> Invitations::make(const Context& context, const Invite& invite) {
  if (auto error = error_of(context, invite)) return Failure(*std::move(error));
  wire::Record record{.kind = wire::Record::Kind::invitation,
                      .name = invite.name,
                      .role = trust::with_prefixes(invite.role),
                      .terms = {invite.uses, context.now.wall + invite.lasts, invite.replace}};
  if (auto error = error_of_name(context, invite.name, record)) return Failure(*std::move(error));
  wire::InvitationSecret text{
      invite.address.valid() ? invite.address : context.config.advertise, keys_.own().exchange, {}, invite.hosts};
  keys_.random.fill(text.secret);
  const auto entry = issue(keys_, with_secret(keys_, context.now.wall, std::move(record), text.secret));
  if (!entry) return Failure(entry.error());
  for (const Address& admitter : other_admitters(context, keys_, (*entry)->record))
    text.places.push_back(to_string(admitter));
  Made made{*entry, invitation_of(keys_.records, (*entry)->record)};
  made.answer.text = wire::invitation_text(text);
  return made;
}

Result<const trust::Entry*> Invitations::cancel(const CancelInvitation& cancel) {
  const trust::Records& records = keys_.records;
  const auto ids = records.invitations();
  const auto id = std::ranges::find(ids, base::lower_case(cancel.id), &wire::id_text);
  if (id == ids.end())
    return fail(Errc::not_found, "this member knows no invitation with that ID",
                "`hearsay identity list` shows them; an admitter of release 0.4 keeps its own to itself");
  for (const trust::Entry* earlier : records.revocations_of(*id)) {
    if (earlier->effect == trust::Effect::full) return earlier;
  }
  return issue(keys_, trust::cancellation_for(records, records.invitation(*id)->record));
}

// They get no number. So the same record comes of an old backup, and stays retired if it was.
void Invitations::migrate(const std::vector<OldInvitation>& old) {
  for (const auto& [invitation, is_cancelled] : old) {
    keys_.issue(invitation);
    if (is_cancelled && keys_.records.revocations_of(wire::key_id(invitation.subject.signing)).empty())
      keys_.issue(trust::cancellation_for(keys_.records, invitation));
  }
}

}  // namespace hearsay::services::identity
