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

// The nonce of a certificate that this member has offered an owner for signing (offers.h).
struct Offer {
  wire::KeyId subject = 0;
  std::uint64_t nonce = 0;
};

// What the file has beside the keys and the records.
struct FileExtras {
  std::vector<OldInvitation> old_invitations;  // empty unless release 0.4 has written the file
  std::vector<Offer> offers;
};

Bytes write_file(const trust::Keys& keys, const std::vector<Offer>& offers = {});
// Fills `keys`. Errors: invalid_config (it is damaged, or of a later version).
Result<FileExtras> read_file(ByteView file, trust::Keys& keys);

}  // namespace hearsay::services::identity
