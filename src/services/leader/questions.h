// What other services ask about leaders.
#pragma once

#include <set>

#include "wire/identity.h"

namespace hearsay::services {

// The keys that have signed the known entries. Their certificates are needed to pass those on.
struct ListLeaderAuthors {
  static constexpr bool kIsQuestion = true;
  using Answer = std::set<wire::KeyId>;
};

}  // namespace hearsay::services
