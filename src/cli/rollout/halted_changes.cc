#include "cli/rollout/halted_changes.h"

#include <vector>

#include "base/listed.h"
#include "cli/command.h"
#include "cli/kv/copy.h"

namespace hearsay::cli {

std::string warning_of_halted_changes(const ApiClient& client, const api::Rollout& rollout,
                                      const std::set<std::string>& written_keys) {
  if (rollout.good.empty() || rollout.now.version == rollout.good) return "";
  const std::string& prefix = rollout.now.prefix;
  const auto present = client.call(api::kGetRolloutValues, {prefix, rollout.now.version});
  const auto good = client.call(api::kGetRolloutValues, {prefix, rollout.good});
  if (!present || !good) return "";
  std::set<std::string> changed;
  for (const auto& [name, value] : present->values) {
    const auto before = good->values.find(name);
    if (before == good->values.end() || value_of(before->second) != value_of(value)) changed.insert(prefix + name);
  }
  for (const auto& [name, value] : good->values) {
    if (!present->values.contains(name)) changed.insert(prefix + name);
  }
  std::vector<std::string> kept(changed.begin(), changed.end());
  std::erase_if(kept, [&](const std::string& key) { return written_keys.contains(key); });
  if (kept.empty()) return "";
  return "warning: this version still has changes of the one that was stopped: " + printable(base::listed(kept)) +
         "\n  if they were the cause, run `hearsay rollout abort " + printable(prefix) +
         "` now, and then undo them\n";
}

}  // namespace hearsay::cli
