// /v1/rollouts/holders: which members have the latest write or order of a prefix.
#include <algorithm>
#include <memory>
#include <set>

#include "agent/api/all.h"
#include "agent/api/limited_queries.h"
#include "hearsay/rollouts.h"
#include "services/rollout_keys.h"

namespace hearsay::agent {
namespace {

constexpr Duration kHoldersWait = std::chrono::seconds(2);

KvVersion latest_value(Cluster& cluster, const std::string& prefix) {
  KvVersion latest;
  ListKv list{.prefix = prefix, .values = false};
  for (auto page = cluster.read(list); !page.empty(); page = cluster.read(list)) {
    for (const KvEntry& entry : page) latest = std::max(latest, entry.version);
    list.after = page.back().key;
  }
  return latest;
}

// With deletions and replaced values, which only the history has.
std::set<KvVersion> writes_after(Cluster& cluster, const std::string& prefix, const KvVersion& after) {
  std::set<KvVersion> writes;
  ListKvHistory later{.since = after.written(), .prefix = prefix};
  for (bool has_more = true; has_more;) {
    const KvPasts pasts = cluster.read(later);
    for (const KvPasts::Past& past : pasts.keys) {
      for (const KvUpdate& change : past.values) {
        if (change.version > after) writes.insert(change.version);
      }
    }
    has_more = pasts.after.has_value();
    later.after = pasts.after.value_or("");
  }
  return writes;
}

// Also those that have left, because they may have returned behind a partition.
std::vector<std::string> writers_of(const std::set<KvVersion>& writes) {
  std::set<std::string> writers;
  for (const KvVersion& write : writes) writers.insert(write.writer);
  return {writers.begin(), writers.end()};
}

void find_rollout_holders(LimitedQueries& queries, const api::RolloutPrefix& wanted,
                          const ReplyWith<api::RolloutHolders>& reply) {
  if (const auto error = fault_of(StepRollout{wanted.prefix, "1"})) return reply.fail(*error);
  Cluster& cluster = queries.cluster;
  const std::string records = services::rollout::records_folder_of(wanted.prefix);
  const KvVersion last_good = cluster.read(ReadKv{records + "last"}).value_or(KvEntry{}).version;
  std::set<KvVersion> writes = writes_after(cluster, wanted.prefix, last_good);
  if (const KvVersion value = latest_value(cluster, wanted.prefix); value != KvVersion{}) writes.insert(value);
  const KvVersion latest =
      std::max(latest_value(cluster, records), writes.empty() ? KvVersion{} : *writes.rbegin());
  if (latest == KvVersion{})
    return reply.fail({Errc::not_found, "there is nothing under " + in_quotes(wanted.prefix),
                       "`hearsay rollout status` lists the prefixes"});
  const auto holders = std::make_shared<api::RolloutHolders>();
  holders->writers = writers_of(writes);
  const auto on_end = reply.with([holders](const QueryEnd&) {
    std::ranges::sort(holders->members);
    return *holders;
  });
  queries.ask(FindKvHolders{.version = latest, .timeout = kHoldersWait}, reply, on_end,
              [holders](const QueryReply& answer) { holders->members.push_back(answer.from); });
}

}  // namespace

void add_rollout_holders_route(Router& router, LimitedQueries& queries) {
  router.serve(api::kFindRolloutHolders, &find_rollout_holders, queries);
}

}  // namespace hearsay::agent
