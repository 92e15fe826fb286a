// Puts the entries of a comparison into the store, write by write.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "services/kv/store.h"

namespace hearsay::services::kv {

// Keys of entries that were refused.
struct NotTaken {
  std::vector<std::string_view> refused;     // for any reason; they may be accepted later
  std::vector<std::string_view> outranked;   // this node has later entries
  std::vector<std::string_view> not_signed;  // without a valid signature (KvConfig::signers)
};

// The number of entries at the beginning that were written together. REQUIRES: there is one.
std::size_t size_of_first_write(std::span<const wire::KvRecord> records);

// Applies entries, and keeps those together that were written together. Their proofs must have been verified. The
// result is `rest` and further views into `records`.
NotTaken take_all(Store& store, std::span<const wire::KvRecord> records, std::uint64_t now_ms, std::uint64_t latest,
                  std::vector<std::string>& changed, NotTaken rest = {});

}  // namespace hearsay::services::kv
