// A keep list names contents that all members keep, even when no announcement refers to them any more. It is the
// value of a key of the shared configuration; docs/protocol/files.md has the format.
//
// A list needs neither the signature nor the permission of its files. So it never decides what a name means.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "services/files/view.h"

namespace hearsay::services::files {

// The key of a list is this, followed by any label.
inline constexpr std::string_view kKeepKeyPrefix = "_kept_files/";
inline constexpr std::size_t kKeptMax = 4 * kFileNamesMax;  // in all lists together

// Only names and records are stored.
std::string encode_keep_list(const std::vector<Announced>& files);
// Skips entries that it cannot read.
std::vector<Announced> decode_keep_list(std::string_view text);
// The files of all lists.
std::vector<Announced> read_kept(const Reader& read);

}  // namespace hearsay::services::files
