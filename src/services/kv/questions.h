// What other services ask the store.
#pragma once

#include <string_view>

namespace hearsay::services::kv {

// False while the store may have only a part of what the others have.
struct IsComplete {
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

}  // namespace hearsay::services::kv
