// What other services ask the store.
#pragma once

#include <set>
#include <string_view>

#include "hearsay/identity.h"
#include "hearsay/time.h"
#include "wire/identity.h"

namespace hearsay::services::kv {

// False while the store may have only a part of what the others have.
struct IsComplete {
  static constexpr bool kIsQuestion = true;
  using Answer = bool;
};

// When the store last had all entries of another member. Time{}: never.
struct ReadLastComparison {
  static constexpr bool kIsQuestion = true;
  using Answer = Time;
};

// Whether the store compares its entries with this member now.
struct IsComparingWith {
  static constexpr bool kIsQuestion = true;
  using Answer = bool;
  std::string_view member;
};

// Whether a crash would lose the latest change of a key with this prefix. A disk that refuses is not waited for.
struct IsWaitingForDisk {
  static constexpr bool kIsQuestion = true;
  using Answer = bool;
  std::string_view prefix;
};

// A command: this member is about to get this role (coming_role.h).
struct ExpectRole {
  struct Answer {};
  MemberRole role;
};
// Whether a write that this role forbids had begun before, and is not yet on the disk.
struct IsSavingForbiddenWrites {
  static constexpr bool kIsQuestion = true;
  using Answer = bool;
};

// Whether KvConfig::signers allow this value for this key.
struct IsPermitted {
  static constexpr bool kIsQuestion = true;
  using Answer = bool;
  std::string_view key;
  std::string_view value;
};

// The keys that have signed the proofs of the entries. Their certificates are needed to pass those on.
struct ListProvers {
  static constexpr bool kIsQuestion = true;
  using Answer = std::set<wire::KeyId>;
};

}  // namespace hearsay::services::kv
