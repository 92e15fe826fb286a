// The identities as applications see them (hearsay/identity.h).
#pragma once

#include "membership/table/member_table.h"
#include "membership/trust/keys.h"

namespace hearsay::services::identity {

// An admitter's name; empty: it is an owner.
std::string issuer_name(const trust::Records& records, const IdentityKey& issuer);
// In base64.
std::vector<std::string> owner_keys(const trust::Records& records);
Identity identity_of(const trust::Records& records, const trust::Holder& holder);
// The members that have not left, and are not known to run a later release than 0.4.
std::vector<std::string> outdated_members(const table::MemberTable& members);
Identities list_identities(const trust::Keys& keys, const table::MemberTable& members, WallTime now);

}  // namespace hearsay::services::identity
