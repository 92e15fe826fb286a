// Reads the directory that `hearsay kv deploy` is given.
#pragma once

#include <string>
#include <vector>

#include "cli/sync/wanted_files.h"
#include "hearsay/result.h"

namespace hearsay::cli {

struct Checkout {
  Files files;
  std::vector<std::string> warnings;
};

// Its files with the lists of their modes (cli/sync/modes.h). It leaves out what belongs to version control or to a
// sync, and what matches one of these patterns by its name or its path. A link counts as what it leads to.
// Errors: io; not_found (there are no files); too_large; invalid_argument (something cannot be a key).
Result<Checkout> read_checkout(const std::string& dir, const std::vector<std::string>& excluded);

}  // namespace hearsay::cli
