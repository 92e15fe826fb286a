// Reads files for `hearsay kv import`: lines from `hearsay kv export`, and the formats of similar tools.
#pragma once

#include <cstddef>
#include <istream>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "api/types/kv.h"
#include "hearsay/result.h"

namespace hearsay::cli {

struct KvChanges {
  std::vector<api::KvChange> all;
  std::map<std::string, std::string> flags;  // Consul's, by key; without those that are 0
  std::vector<std::string> unusable_flags;   // of these keys
  std::set<std::string> unknown_fields;
  std::size_t expired = 0;  // skipped entries that have expired
};

// Reads lines of JSON, or one document: a list of entries, or the output of `kv list --format json`. Entries with
// "flags" are from Consul (`consul kv export`, or /v1/kv/?recurse), and have their values in base64. Errors: io;
// invalid_argument, with the line or the entry.
Result<KvChanges> read_kv_changes(std::istream& text);

}  // namespace hearsay::cli
