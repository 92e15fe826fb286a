// What a member saves: its keys, and the records (docs/protocol/identity.md). Release 0.4 can read the file, and
// skips the records that it would refuse.
#pragma once

#include <vector>

#include "membership/trust/keys.h"

namespace hearsay::services::identity {

// Release 0.4 kept its invitations only in this file.
struct OldInvitation {
  wire::Record record;  // without issuer and number
  bool is_cancelled = false;
};

Bytes write_file(const trust::Keys& keys);
// Fills `keys`. The result is empty unless release 0.4 has written the file. Errors: invalid_config (it is damaged,
// or of a later version).
Result<std::vector<OldInvitation>> read_file(ByteView file, trust::Keys& keys);

}  // namespace hearsay::services::identity
