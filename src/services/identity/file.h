// What a member saves: its keys, the records, and its invitations (docs/protocol/identity.md).
#pragma once

#include <vector>

#include "membership/trust/keys.h"

namespace hearsay::services::identity {

struct SavedInvitation {
  IdentityKey hash{};  // of its secret
  std::string name;
  MemberRole role;
  std::uint32_t uses = 0;  // 0: it was cancelled
  WallTime expires{};
  bool replace = false;
  std::uint64_t id() const { return wire::key_id(hash); }
};

Bytes write_file(const trust::Keys& keys, const std::vector<SavedInvitation>& invitations);
// Fills `keys`. Errors: invalid_config (it is damaged, or of a later version).
Result<std::vector<SavedInvitation>> read_file(ByteView file, trust::Keys& keys);

}  // namespace hearsay::services::identity
