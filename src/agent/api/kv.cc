// /v1/kv: the shared configuration, by key and by prefix, and whether all members have it.
#include <algorithm>
#include <deque>

#include "agent/api/all.h"
#include "agent/api/json_list.h"
#include "agent/api/kv_polls.h"
#include "agent/api/kv_stream.h"
#include "agent/api/kv_views.h"
#include "agent/api/views.h"
#include "agent/api/waiting.h"
#include "api/bytes.h"
#include "hearsay/kv.h"
#include "hearsay/rollouts.h"
#include "hearsay/state_values.h"

namespace hearsay::agent {
namespace {

constexpr api::Count kListedMax = 10'000;
// At most this many questions of /v1/kv-status at a time: a quarter of a node's queries.
constexpr std::size_t kAskedMax = 16;

// Removes the quotes, if there are any.
std::string tag_of(std::string_view field) {
  if (field.size() >= 2 && field.front() == '"' && field.back() == '"') field = field.substr(1, field.size() - 2);
  return std::string(field);
}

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

// `has_condition`: the request has one change with If-Match or If-None-Match. If the condition no longer holds,
// the status is 412.
void apply_kv_changes(Cluster& cluster, std::vector<KvChange> changes, const Wait& wait,
                      const ReplyWith<api::KvWritten>& reply, bool has_condition = false) {
  for (KvChange& change : changes) {
    const auto entry = change.if_version ? cluster.read(ReadKv{change.key}) : std::nullopt;
    if (entry && *change.if_version == version_text(entry->version)) change.if_version = to_string(entry->version);
    if (!change.replaces) continue;
    for (const KvEntry& one : cluster.read(ReadKvSiblings{change.key}))
      std::ranges::replace(*change.replaces, version_text(one.version), to_string(one.version));
  }
  const KvChange first =
      has_condition ? KvChange{changes.front().key, {}, {}, changes.front().if_version} : KvChange();
  cluster.ask(WriteKv{std::move(changes)}, [&cluster, reply, first, wait](const Result<KvVersion>& written) {
    if (!written) {
      auto response = http::error_response(written.error());
      const auto entry = first.if_version ? cluster.read(ReadKv{first.key}) : std::nullopt;
      if (first.if_version && *first.if_version != (entry ? to_string(entry->version) : "")) response.status = 412;
      return reply->respond(std::move(response));
    }
    if (!wait.wanted) return reply.send({stamp_view(*written)});
    const auto on_end = [reply, written](const auto& end) {
      reply.send({stamp_view(*written), wait_view(end, "it")});
    };
    reply->on_gone(cluster.ask(FindKvHolders{*written, *wait.wanted, wait.timeout}, on_end, nullptr));
  });
}

struct KvWriter {
  KvWriter(Cluster& the_cluster, const Router& the_router) : cluster(the_cluster), router(the_router) {}
  Cluster& cluster;
  const Router& router;
};

// The same, but "only if it does not exist" needs all of the cluster's keys.
void apply_if_decidable(const KvWriter& writer, std::vector<KvChange> changes, const Wait& wait,
                        const ReplyWith<api::KvWritten>& reply, bool has_condition = false) {
  const auto relies_on_absence = [&](const KvChange& change) {
    return change.if_version == "" && !writer.cluster.read(ReadKv{change.key});
  };
  const auto unknown = std::ranges::find_if(changes, relies_on_absence);
  const Completeness copy = writer.router.completeness(SharedData::keys);
  if (unknown == changes.end() || !copy.blocks_writes())
    return apply_kv_changes(writer.cluster, std::move(changes), wait, reply, has_condition);
  if (copy.level == Completeness::Level::awaited) {
    return writer.router.wait_for_copy(reply, [&writer, changes, wait, reply, has_condition] {
      apply_if_decidable(writer, changes, wait, reply, has_condition);
    });
  }
  reply.try_again_later(in_quotes(unknown->key) + " is not here, but may exist: " + std::string(copy.why),
                        "ask another member, or write it without the condition");
}

void change_one_key(const KvWriter& writer, const api::KvTarget& target, KvChange change,
                    const ReplyWith<api::KvWritten>& reply) {
  const auto wait = read_wait(target.wait, target.timeout);
  if (!wait) return reply.fail(wait.error());
  if (target.if_none_match && (target.if_none_match != "*" || target.if_match))
    return reply.reject("this condition is not supported", "send If-Match: \"VERSION\" or If-None-Match: *");
  const bool has_condition = target.if_match || target.if_none_match;
  if (has_condition) {
    const std::string wanted = tag_of(target.if_match.value_or(""));
    const std::string present = present_version(writer.cluster, target.key);
    if (wanted == "*" ? present.empty() : wanted != present) {
      const auto cause =
          present.empty() ? no_key(target.key).cause : in_quotes(target.key) + " has the version " + present;
      return reply->respond(http::error_response(412, "wrong_state", cause, "read it again"));
    }
    change.if_version = present;
  }
  apply_if_decidable(writer, {std::move(change)}, *wait, reply, has_condition);
}

void put_kv(const KvWriter& writer, const api::KvPut& request, const ReplyWith<api::KvWritten>& reply) {
  change_one_key(writer, request.target, {request.target.key, request.value, request.ttl.value_or(Duration{})},
                 reply);
}

void delete_kv(const KvWriter& writer, const api::KvTarget& request, const ReplyWith<api::KvWritten>& reply) {
  change_one_key(writer, request, {request.key}, reply);
}

void write_kv(const KvWriter& writer, const api::KvWrite& request, const ReplyWith<api::KvWritten>& reply) {
  const auto wait = read_wait(request.waiting);
  if (!wait) return reply.fail(wait.error());
  std::vector<KvChange> changes;
  for (const api::KvChange& one : request.changes) {
    if (one.delete_ == (one.content.value || one.content.base64)) {
      return reply.reject("the change of " + in_quotes(one.key) + R"( has neither "value" nor "delete", or both)",
                          "give it one of them");
    }
    auto value = api::bytes_of(one.content);
    if (!value) return reply.fail(value.error());
    changes.push_back({one.key, std::nullopt, std::chrono::milliseconds(one.ttl_ms), one.if_version, one.replaces});
    if (one.if_version && one.if_version->size() > 2) changes.back().if_version = tag_of(*one.if_version);
    if (!one.delete_) changes.back().value = *std::move(value);
  }
  apply_if_decidable(writer, std::move(changes), *wait, reply);
}

struct KvQuestions {
  explicit KvQuestions(Cluster& the_cluster) : cluster(the_cluster) {}
  Cluster& cluster;
  std::deque<std::function<void()>> latest;  // each ends its question; nothing happens if that was answered
};

// Which members have this version of a key. Without a key, whether all have the same entries.
void get_kv_status(KvQuestions& questions, const api::KvStatusQuery& request,
                   const ReplyWith<api::KvStatus>& reply) {
  const Duration timeout = request.timeout.value_or(std::chrono::seconds(2));
  const auto entry = request.key ? questions.cluster.read(ReadKv{*request.key}) : std::nullopt;
  if (request.key && !entry) return reply.fail(no_key(*request.key));
  questions.cluster.info([&questions, reply, timeout, entry](const NodeInfo& info, const SocketCounters&, Now) {
    auto& [cluster, latest] = questions;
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
    if (latest.size() >= kAskedMax) {  // everybody may ask, so the oldest question ends
      latest.front()();
      latest.pop_front();
    }
    const auto on_end = [reply, out](const Result<QueryEnd>& end) mutable {
      out.holders = wait_view(end, "it");
      reply.send(out);
    };
    latest.push_back(entry ? cluster.ask(FindKvHolders{entry->version, {}, timeout}, on_end, nullptr)
                           : cluster.ask(CompareKv{{}, timeout}, on_end, nullptr));
    reply->on_gone(latest.back());
  });
}

// Without a key, the answer has only figures. `kv sync` needs them, whichever keys it may read.
Needs needs_of_kv_status(KvQuestions&, const api::KvStatusQuery& request) {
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

void add_kv_routes(Router& router, Cluster& cluster) {
  KvWriter& writer = router.own<KvWriter>(cluster, router);
  router.serve(api::kListKv, &list_kv, cluster);
  router.serve(api::kWriteKv, &write_kv, writer);
  router.serve(api::kGetKv, &get_kv, router.own<KvPolls>(cluster));
  router.serve(api::kPutKv, &put_kv, writer);
  router.serve(api::kDeleteKv, &delete_kv, writer);
  router.serve(api::kGetKvStatus, &get_kv_status, router.own<KvQuestions>(cluster), &needs_of_kv_status);
  router.serve(api::kRepairKv, &repair_kv, cluster);
}

}  // namespace hearsay::agent
