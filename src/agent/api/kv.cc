// /v1/kv: the shared configuration, by key and by prefix, and whether all members have it.
#include <algorithm>

#include "agent/api/all.h"
#include "agent/api/json_list.h"
#include "agent/api/kv_polls.h"
#include "agent/api/kv_stream.h"
#include "agent/api/kv_views.h"
#include "agent/api/kv_writer.h"
#include "agent/api/limited_queries.h"
#include "agent/api/preconditions.h"
#include "agent/api/views.h"
#include "agent/api/waiting.h"
#include "api/bytes.h"
#include "hearsay/kv.h"
#include "hearsay/rollouts.h"
#include "hearsay/state_values.h"

namespace hearsay::agent {
namespace {

constexpr api::Count kListedMax = 10'000;

// Fills the page with other keys, if `hides` leaves some out.
std::vector<KvEntry> read_kv_list(Cluster& cluster, ListKv list, bool hides) {
  std::vector<KvEntry> entries = cluster.read(list);
  const auto is_hidden = [&](const KvEntry& entry) {
    return hides && is_hidden_rollout_key(entry.key, list.prefix);
  };
  const auto first_hidden = std::ranges::find_if(entries, is_hidden);
  if (first_hidden == entries.end()) return entries;
  entries.erase(first_hidden, entries.end());
  list.after = std::string(kRolloutKeyPrefix) + '\xff';  // no key has this byte
  list.most -= static_cast<std::uint32_t>(entries.size());
  std::ranges::move(cluster.read(list), std::back_inserter(entries));
  return entries;
}

void list_kv(Cluster& cluster, const api::KvQuery& request, const ReplyWith<api::KvEntries>& reply) {
  if (request.watch && request.hide_rollouts)
    return reply.reject("a stream cannot hide the records of rollouts", "leave out hide_rollouts");
  if (request.watch) return KvStream::start(cluster, request.prefix, request.raw, reply);
  if (request.raw) return reply.reject("a list has no raw values", "add watch=true to raw=true");
  ListKv list{.prefix = request.prefix, .after = request.after, .values = request.values.value_or(true)};
  if (request.most != 0) list.most = static_cast<std::uint32_t>(std::min(request.most, kListedMax));
  reply.send_slices([&cluster, list, hides = request.hide_rollouts] {
    auto entries = read_kv_list(cluster, list, hides);
    const bool more =
        !entries.empty() && !read_kv_list(cluster, {list.prefix, entries.back().key, 1, false}, hides).empty();
    const auto view = [values = list.values](const KvEntry& entry) { return entry_view(entry, values); };
    return sliced({.more = more}, &api::KvEntries::entries, std::move(entries), view);
  });
}

template <class Request>
void apply_kv_changes(const KvWriter& writer, std::vector<KvChange> changes, const Request& request,
                      const ReplyWith<api::KvWritten>& reply) {
  const auto wait = read_wait(request.waiting);
  if (!wait) return reply.fail(wait.error());
  writer.write(std::move(changes), request.only_if, reply,
               [&cluster = writer.cluster(), wait, reply](const KvVersion& version) {
                 wait_for_keys(cluster, version, *wait, reply, then_send({stamp_view(version)}, reply));
               });
}

void put_kv(const KvWriter& writer, const api::KvPut& request, const ReplyWith<api::KvWritten>& reply) {
  std::vector<KvChange> changes;
  changes.push_back({request.target.key, request.value, request.ttl.value_or(Duration{})});
  apply_kv_changes(writer, std::move(changes), request.target, reply);
}

void delete_kv(const KvWriter& writer, const api::KvTarget& request, const ReplyWith<api::KvWritten>& reply) {
  apply_kv_changes(writer, {KvChange{request.key}}, request, reply);
}

void write_kv(const KvWriter& writer, const api::KvWrite& request, const ReplyWith<api::KvWritten>& reply) {
  std::vector<KvChange> changes;
  for (const api::KvChange& change : request.changes) {
    if (change.delete_ == (change.content.value || change.content.base64)) {
      return reply.reject(
          "the change of " + in_quotes(change.key) + R"( has neither "value" nor "delete", or both)",
          "give it one of them");
    }
    auto value = api::bytes_of(change.content);
    if (!value) return reply.fail(value.error());
    const std::chrono::milliseconds ttl(change.ttl_ms.value_or(change.delete_ ? 0 : request.ttl_ms));
    changes.push_back({change.key, std::nullopt, ttl, change.if_version, change.replaces});
    if (change.if_version && change.if_version->size() > 2) changes.back().if_version = tag_of(*change.if_version);
    if (!change.delete_) changes.back().value = *std::move(value);
  }
  apply_kv_changes(writer, std::move(changes), request, reply);
}

// Which members have this version of a key. Without a key, whether all have the same entries.
void get_kv_status(LimitedQueries& questions, const api::KvStatusQuery& request,
                   const ReplyWith<api::KvStatus>& reply) {
  const Duration timeout = request.timeout.value_or(std::chrono::seconds(2));
  const auto entry = request.key ? questions.cluster.read(ReadKv{*request.key}) : std::nullopt;
  if (request.key && !entry) return reply.fail(no_key(*request.key));
  questions.cluster.info([&questions, reply, timeout, entry](const NodeInfo& info, const SocketCounters&, Now) {
    Cluster& cluster = questions.cluster;
    api::KvStatus out{.failed = info.members[static_cast<std::size_t>(Status::failed)]};
    if (entry) {
      const api::KvEntry view = entry_view(*entry, false);
      out.entry = {view.key, view.stamp, view.ends_ms, view.siblings};
    } else {
      out.store = api::from_json<api::KvFigures>(fields_of(info.of<KvFigures>()));
    }
    for (const NodeState& state : cluster.read(ReadStates{{std::string(state_keys::kKvRefused)}})) {
      for (const StateItem& item : state.items) out.refused.push_back({state.member, item.value});
    }
    const auto on_end = [reply, out](const Result<QueryEnd>& end) mutable {
      out.holders = wait_view(end, "it");
      reply.send(out);
    };
    entry ? questions.ask(FindKvHolders{entry->version, {}, timeout}, reply, on_end, nullptr)
          : questions.ask(CompareKv{{}, timeout}, reply, on_end, nullptr);
  });
}

// Without a key, the answer has only figures. `kv sync` needs them, whichever keys it may read.
Needs needs_of_kv_status(LimitedQueries&, const api::KvStatusQuery& request) {
  return {request.key ? need_for(Mode::read, Resource::kv, *request.key) : need_for_some(Mode::read, Resource::kv)};
}

void repair_kv(Cluster& cluster, const api::KvRepairRequest& request, const ReplyWith<api::KvRepaired>& reply) {
  const auto view = [](const KvRepair& done) {
    return api::KvRepaired{done.peer,           done.received, done.sent,          done.dropped,
                           done.not_signed,     done.differs,  done.bytes,         done.round_trips,
                           whole_ms(done.took), done.unproven, done.first_unproven};
  };
  cluster.ask(RepairKv{request.peer}, reply.with(view));
}

void get_kv(KvPolls& polls, const api::KvRead& request, const ReplyWith<api::Binary>& reply) {
  if (!request.wait_change) return reply->respond(key_response(polls.cluster(), request.key));
  polls.add(request.key, tag_of(*request.wait_change), request.timeout.value_or(std::chrono::minutes(1)), reply);
}

}  // namespace

void add_kv_routes(Router& router, Cluster& cluster, LimitedQueries& queries) {
  KvWriter& writer = router.own<KvWriter>(cluster, router);
  router.serve(api::kListKv, &list_kv, cluster);
  router.serve(api::kWriteKv, &write_kv, writer);
  router.serve(api::kGetKv, &get_kv, router.own<KvPolls>(cluster));
  router.serve(api::kPutKv, &put_kv, writer);
  router.serve(api::kDeleteKv, &delete_kv, writer);
  router.serve(api::kGetKvStatus, &get_kv_status, queries, &needs_of_kv_status);
  router.serve(api::kRepairKv, &repair_kv, cluster);
}

}  // namespace hearsay::agent
