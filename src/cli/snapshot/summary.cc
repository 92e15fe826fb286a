#include "cli/snapshot/summary.h"

#include <format>

#include <boost/json/value.hpp>

#include "base/listed.h"
#include "base/size_text.h"
#include "cli/kv/copy.h"
#include "cli/snapshot/contents.h"
#include "cli/snapshot/rollouts.h"
#include "hearsay/files.h"
#include "hearsay/kv_signed.h"
#include "hearsay/rollouts.h"

namespace hearsay::cli {
namespace {

std::vector<std::string> never_in_snapshots() {
  return {"private keys, keyrings, certificates and tokens", "the settings of agents and syncs",
          "services, tags, published values and leaders", "the history of keys, files and rollouts"};
}

struct KeyCounts {
  explicit KeyCounts(const StoreCopy& store) {
    for (const auto& [key, stored] : store) {
      if (is_rollout_key(key) || !stored.plain()) continue;
      if (key.starts_with(kFileKeyPrefix)) {
        ++files;
        continue;
      }
      ++keys;
      if (read_signed(stored.values.back().bytes)) ++with_signature;
      if (stored.values.size() > 1) ++with_siblings;
      if (stored.values.back().ends_ms) ++with_ttl;
      if (!stored.flags.empty()) ++with_flags;
    }
  }
  std::size_t keys = 0;
  std::size_t with_signature = 0;
  std::size_t with_siblings = 0;
  std::size_t with_ttl = 0;
  std::size_t with_flags = 0;
  std::size_t files = 0;
};

std::string saved_rollout_text(const SavedRollout& rollout) {
  std::string text = rollout.prefix + ": " +
                     (rollout.good.empty() ? "no version is good" : "the last good version is " + rollout.good);
  if (!rollout.has_good_keys) text += ", but its values are missing";
  if (!rollout.halt.empty()) return text + "; " + rollout.present + " is halted: " + rollout.halt;
  if (rollout.present == rollout.good || rollout.present.empty()) return text;
  return text + "; " + rollout.present + " has not passed its stages yet";
}

}  // namespace

std::string snapshot_text(const Snapshot& snapshot, const Terminal& terminal) {
  const KeyCounts counts(snapshot.store);
  std::string text;
  const auto add = [&](const char* name, const std::string& value, Style style = Style::plain) {
    text += std::format("{:<10}{}\n", name, terminal.paint(style, printable(value)));
  };
  add("saved", second_of(snapshot.saved_at) + " UTC");
  add("keys", std::format("{} ({} signed, {} with flags, {} with siblings, {} with a time to live)", counts.keys,
                          counts.with_signature, counts.with_flags, counts.with_siblings, counts.with_ttl));
  add("files", std::format("{} ({}, including their last good versions)", counts.files,
                           base::size_text(snapshot.all_content_bytes())));
  for (const SavedRollout& rollout : rollouts_in(snapshot.store)) add("rollout", saved_rollout_text(rollout));
  if (const auto missing = files_missing_in(snapshot); !missing.empty())
    add("left out", "the contents of " + base::listed(missing), Style::warn);
  for (const std::string& what : never_in_snapshots()) add("left out", what);
  return text;
}

boost::json::object snapshot_json(const Snapshot& snapshot) {
  const KeyCounts counts(snapshot.store);
  boost::json::array rollouts;
  for (const SavedRollout& rollout : rollouts_in(snapshot.store)) {
    rollouts.push_back(boost::json::object{{"prefix", rollout.prefix},
                                           {"version", rollout.present},
                                           {"good", rollout.good},
                                           {"has_good_values", rollout.has_good_keys},
                                           {"halt", rollout.halt}});
  }
  return {{"saved_at", snapshot.saved_at},
          {"keys", counts.keys},
          {"signed", counts.with_signature},
          {"with_flags", counts.with_flags},
          {"with_siblings", counts.with_siblings},
          {"with_ttl", counts.with_ttl},
          {"files", counts.files},
          {"file_bytes", snapshot.all_content_bytes()},
          {"missing_files", api::to_json(files_missing_in(snapshot))},
          {"rollouts", rollouts},
          {"left_out", api::to_json(never_in_snapshots())}};
}

}  // namespace hearsay::cli
