// /v1/kv-history, /v1/kv-siblings: former values of keys, and concurrent ones.
#include "agent/api/all.h"
#include "agent/api/json_list.h"
#include "agent/api/kv_views.h"
#include "agent/api/views.h"
#include "api/bytes.h"
#include "api/text.h"

namespace hearsay::agent {
namespace {

api::KvPastValue past_value_view(const KvUpdate& update) {
  api::KvPastValue out{.deleted = !update.value && !update.ended, .stamp = stamp_view(update.version)};
  out.proven = update.is_proven;
  if (update.value) out.content = api::kv_value_of(*update.value);
  if (!update.value && update.ended) out.ended = api::time_text(*update.ended);
  return out;
}

api::KvHistory past_view(const KvPasts::Past& past) { return {past.key, list_view(past.values, &past_value_view)}; }

void list_kv_history(Cluster& cluster, const api::KvHistoryQuery& request,
                     const ReplyWith<api::KvHistories>& reply) {
  ListKvHistory list;
  list.prefix = request.prefix;
  list.after = request.after;
  if (request.since) list.since = api::wall_now() - *request.since;
  reply.send_slices([&cluster, list] {
    KvPasts found = cluster.read(list);
    return sliced({api::time_text(list.since), {}, found.after}, &api::KvHistories::keys, std::move(found.keys),
                  &past_view);
  });
}

void get_kv_history(Cluster& cluster, const api::KvKey& request, const ReplyWith<api::KvHistory>& reply) {
  if (cluster.read(ReadKvHistory{request.key}).empty()) return reply.fail(no_key(request.key));
  reply.send_slices([&cluster, key = request.key] {
    return sliced({key}, &api::KvHistory::values, cluster.read(ReadKvHistory{key}), &past_value_view);
  });
}

void get_kv_siblings(Cluster& cluster, const api::KvKey& request, const ReplyWith<api::KvSiblings>& reply) {
  if (cluster.read(ReadKvSiblings{request.key}).empty()) return reply.fail(no_key(request.key));
  reply.send_slices([&cluster, key = request.key] {
    const auto view = [](const KvEntry& entry) { return entry_view(entry, true); };
    return sliced({key}, &api::KvSiblings::values, cluster.read(ReadKvSiblings{key}), view);
  });
}

}  // namespace

void add_kv_history_routes(Router& router, Cluster& cluster) {
  router.serve(api::kListKvHistory, &list_kv_history, cluster);
  router.serve(api::kGetKvHistory, &get_kv_history, cluster);
  router.serve(api::kGetKvSiblings, &get_kv_siblings, cluster);
}

}  // namespace hearsay::agent
