// Makes the records for an operator's changes, without issuer and signature. An agent uses these, and so does an
// owner's command, which must not rely on the agent for what it signs.
#pragma once

#include <set>

#include "membership/trust/records.h"

namespace hearsay::trust {

// Errors: invalid_argument.
Result<IdentityKey> read_owner_key(std::string_view base64);
// Errors: invalid_argument.
Result<Bytes> root_for(const IdentityKey& first_admitter, const InitIdentities& init);

// `member`: a name, or the ID of a key. Errors: not_found, invalid_argument (several keys have the name).
Result<const Holder*> find_member(const Records& records, const std::string& member);

// Errors: those of the commands (hearsay/identity.h).
Result<Record> record_for(const Records& records, const Certify& certify);
Result<Record> record_for(const Records& records, const Revoke& revoke);
Result<Record> record_for(const Records& records, const ChangeOwner& change);

// Both keep what the subject is known to have signed or admitted.
Record revocation_for(const Records& records, const IdentityKey& member);
Record cancellation_for(const Records& records, const Record& invitation);
// Retires these members and invitations: one record for each admitter that has issued some of them.
std::vector<Record> retirements_for(const Records& records, const std::set<KeyId>& subjects);

}  // namespace hearsay::trust
