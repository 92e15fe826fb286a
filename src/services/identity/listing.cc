#include "services/identity/listing.h"

#include <algorithm>

#include "base/base64.h"
#include "services/identity/invitations.h"

namespace hearsay::services::identity {

std::string issuer_name(const trust::Records& records, const IdentityKey& issuer) {
  const trust::Holder* admitter = records.holder(wire::key_id(issuer));
  return admitter == nullptr ? "" : admitter->certificate.name;
}

std::vector<std::string> owner_keys(const trust::Records& records) {
  std::vector<std::string> texts;
  for (const IdentityKey& owner : records.owners()) texts.push_back(base::to_base64(owner));
  return texts;
}

Identity identity_of(const trust::Records& records, const trust::Holder& holder) {
  const wire::Record& certificate = holder.certificate;
  const wire::KeyId key = wire::key_id(certificate.subject.signing);
  Identity identity{certificate.name,   wire::id_text(key), certificate.role,
                    certificate.admits, !holder.is_valid(), issuer_name(records, certificate.issuer)};
  for (const trust::Entry* entry : holder.certificates) {
    if (entry->record.invitation != 0) identity.invitation = wire::id_text(entry->record.invitation);
  }
  identity.is_retired = holder.standing == trust::Holder::Standing::retired;
  const wire::Record& best = holder.best->record;
  identity.has_implied_permissions = trust::role_of(best) != best.role;
  const trust::Entries revocations = records.revocations_of(key);
  identity.is_revoked_only_here =
      !revocations.empty() && std::ranges::all_of(revocations, [](const trust::Entry* entry) {
        return entry->effect == trust::Effect::restricts_here;
      });
  identity.is_stolen =
      std::ranges::any_of(revocations, [](const trust::Entry* entry) { return entry->record.is_stolen; });
  return identity;
}

std::vector<std::string> outdated_members(const table::MemberTable& members) {
  std::vector<std::string> names;
  for (const MemberId id : members.order()) {
    if (!members.is_self(id) && table::status_of(members.row(id)) != Status::left &&
        !wire::link_key_in_meta(members.meta(id)))
      names.emplace_back(members.name(id));
  }
  std::ranges::sort(names);
  return names;
}

Identities list_identities(const trust::Keys& keys, const table::MemberTable& members, WallTime now) {
  const trust::Records& records = keys.records;
  Identities all{keys.is_required()};
  if (records.holders().contains(keys.own_id())) all.own_key = wire::id_text(keys.own_id());
  all.owners = owner_keys(records);
  for (const auto& [key, holder] : records.holders()) all.members.push_back(identity_of(records, holder));
  std::ranges::sort(all.members, {}, [](const Identity& identity) {
    return std::tie(identity.name, identity.revoked, identity.key);
  });
  all.invitations = open_invitations(records, now);
  if (all.required) all.outdated = outdated_members(members);
  // Of a member that is only remembered from before a restart, this node knows nothing but the address.
  std::erase_if(all.outdated,
                [&](const std::string& name) { return members.row(members.find(name)).incarnation == 0; });
  return all;
}

}  // namespace hearsay::services::identity
