#include "cli/rollout/status.h"

namespace hearsay::cli {

Result<api::Rollout> ask_rollout_status(const ApiClient& client, const std::string& prefix) {
  const auto all = client.call(api::kListRollouts, {prefix});
  if (!all) return Failure(all.error());
  if (all->rollouts.empty() || all->rollouts[0].now.prefix != prefix)
    return fail(Errc::not_found, "no member takes part in " + prefix + " any more");
  return all->rollouts[0];
}

}  // namespace hearsay::cli
