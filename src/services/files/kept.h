// The files of the last good versions of rollouts. All members keep them, even when no announcement refers to them
// any more. Their signatures are not checked here, so they never decide what a name means.
#pragma once

#include <string_view>
#include <vector>

#include "services/files/view.h"

namespace hearsay::services::files {

inline constexpr std::string_view kKeepKeyPrefix = "_rollouts/_files/";
inline constexpr std::size_t kKeptMax = 4 * kFileNamesMax;

std::vector<Announced> read_kept(const Reader& read);

// The versions of one file that have passed their rollout.
struct GoodVersions {
  std::optional<Record> last{};  // its signature is checked
  std::vector<Record> earlier{};
  KvVersion first_rollout{};  // versions from before it count, too
  bool contains(const Announced& version) const;
};
// None: no member applies this file in stages.
std::optional<GoodVersions> read_good_versions(const Reader& read, const std::string& name);
// The contents with which this file has passed a rollout, without those that are still untried. Their signatures
// are not checked.
std::vector<Contents> read_passed_contents(const Reader& read, const std::string& name);

}  // namespace hearsay::services::files
