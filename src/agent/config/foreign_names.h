// Names of settings in Serf and Consul, and the equivalent ones in hearsay.
#pragma once

#include <string>
#include <string_view>

namespace hearsay::agent {

struct ForeignName {
  std::string_view theirs;  // as in a configuration file: "retry_join"; flags have '-' instead of '_'
  std::string_view ours;    // a key of the configuration; empty: there is no equivalent
  std::string_view note{};  // additional advice
};

// Null: not a name of theirs, or it means the same here.
const ForeignName* find_foreign_name(std::string_view name);

}  // namespace hearsay::agent
