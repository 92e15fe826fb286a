// What the signature of a member is worth later, when its role may have changed (docs/decisions/0076).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "membership/trust/permissions.h"
#include "membership/trust/records.h"

namespace hearsay::trust {

enum class Right : std::uint8_t {
  none,
  // It has lost the permission. Its signature cannot show whether it is from before that, so it counts only if
  // another member brings it.
  former,
  present,
};

// The right of a key to write this; without a subject, to write every key.
Right right_of(const Records& records, KeyId signer, const std::optional<Subject>& subject);
// False if the key is unknown, retired, or may be stolen.
bool can_have_rights(const Records& records, KeyId signer);

// The members that may not write all keys which were once allowed under their name, also to an earlier machine.
// Each has a number that changes with its certificates, and that nobody knows before those are made.
std::map<std::string, std::uint32_t> narrowed_writers(const Records& records);

}  // namespace hearsay::trust
