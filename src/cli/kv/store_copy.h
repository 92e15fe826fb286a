// All that the store holds of its keys, for backups: signatures, siblings, times to live and Consul's flags.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "cli/client/api_client.h"

namespace hearsay::cli {

struct StoredValue {
  std::string bytes;  // with its signature
  std::optional<std::int64_t> ends_ms{};
  bool operator==(const StoredValue&) const = default;
};

struct StoredKey {
  std::vector<StoredValue> values;  // the latest one last
  std::string flags{};              // a number; empty: 0
  std::string version{};            // of the latest value
  bool operator==(const StoredKey&) const = default;

  // What readers get. None: it is a signed deletion.
  std::optional<std::string> plain() const;
};

using StoreCopy = std::map<std::string, StoredKey>;

// The store as it is at one moment. Errors: those of the agent; unreachable (it may lack some keys).
Result<StoreCopy> read_store(const ApiClient& client);

// How many of the first changes make one write of about this size. A key stays with the flags that follow it.
// REQUIRES: there is a change.
std::size_t count_for_one_write(std::span<const api::KvChange> changes, std::size_t count_max,
                                std::size_t bytes_max);

}  // namespace hearsay::cli
