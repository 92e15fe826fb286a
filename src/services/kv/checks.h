// Checks writes, and words the refusals.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "services/kv/store.h"

namespace hearsay::services::kv {

// Errors that do not depend on the store. None: the write is possible.
std::optional<Error> validate_changes(const std::vector<KvChange>& changes, std::uint64_t now_ms);
// Errors with the present entries; `self` is the writer.
std::optional<Error> validate_against_store(const Store& store, const std::string& self,
                                            const std::vector<KvChange>& changes);

// Other entries of the same key that this change deletes.
std::vector<std::string> replaced_by(const Store& store, const KvChange& change);

}  // namespace hearsay::services::kv
