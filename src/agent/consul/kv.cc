// /v1/kv: hearsay's own key-value store (hearsay/kv.h) in the form of Consul's. What needs one order of writes for
// all members is refused: ?cas, ?acquire and ?release.
#include "hearsay/kv.h"

#include <boost/json/array.hpp>

#include "agent/consul/endpoint.h"
#include "agent/consul/kv_entries.h"
#include "agent/consul/kv_listing.h"
#include "base/words.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

constexpr unsigned kDeletionsMax = 8;  // attempts, if others delete the same keys

http::Response raw_answer(const std::string& value) {
  http::Response response = text_answer(200, value);
  // So that no browser runs a value as a page.
  response.fields.emplace_back("Content-Security-Policy", "sandbox");
  return response;
}

http::Response true_answer() { return {200, "application/json", "true", {}}; }

Found read_key(const Context& context, const Call& call) {
  if (call.name.empty()) return found(text_answer(400, "Missing key name"));
  return {[&](Rows& out) {
    const KvPage page = context.cluster.read(ReadKvPage{call.name, "", call.name});
    if (page.entries.empty() || call.name.starts_with(kFlagsPrefix)) {
      // The store forgets a deletion after a while, and the index must not fall then.
      out.index = context.indexes.of_keys(call.request.target, 0, page.changed);
      return out.answer(text_answer(404, ""));
    }
    const KvEntry& entry = page.entries.front();
    const auto flags = context.cluster.read(ReadKv{flags_key(call.name)});
    out.index = index_of_key(entry, flags);
    out.answer(has(call.request, "raw") ? raw_answer(entry.value)
                                        : json_answer(call.request, json::array(1, kv_view(entry, flags))));
  }};
}

std::unique_ptr<Reading> open_keys(const Context& context, Call call) {
  if (has(call.request, "recurse") || has(call.request, "keys")) return open_kv_listing(context, std::move(call));
  return open_read(context, std::move(call), &read_key, true);
}

// Consul calls these conditions atomic, which no store without consensus can promise.
std::optional<http::Response> refuse_conditions(const http::Request& request) {
  const bool cas = has(request, "cas");
  const bool lock = has(request, "acquire") || has(request, "release");
  if ((cas && lock) || (has(request, "acquire") && has(request, "release")) || (cas && has(request, "recurse")))
    return text_answer(400, "Conflicting flags: use only one of cas, acquire, release and recurse");
  if (lock) return text_answer(501, kNoLocks);
  if (cas) {
    return text_answer(501,
                       "hearsay keeps keys by gossip, so that two agents could both accept the same ?cas; write "
                       "without it, use \"if_version\" of hearsay's own API against mistakes, or use etcd");
  }
  return std::nullopt;
}

std::optional<http::Response> refuse_key(const std::string& key) {
  if (key.empty()) return text_answer(400, "Missing key name");
  if (!key.starts_with(kFlagsPrefix)) return std::nullopt;
  return text_answer(400,
                     "hearsay keeps the flags of keys below " + std::string(kFlagsPrefix) + "; use another key");
}

void put_key(const Context& context, const Call& call, const Reply& reply) {
  const std::string& key = call.name;
  if (auto refusal = refuse_conditions(call.request)) return reply->respond(*std::move(refusal));
  if (auto refusal = refuse_key(key)) return reply->respond(*std::move(refusal));
  const auto flags = base::to_number<std::uint64_t>(call.request.parameter("flags").value_or("0"));
  if (!flags) return reply->respond(text_answer(400, "Invalid flags: use a whole number from 0 to 2^64 - 1"));
  WriteKv write{{KvChange{key, call.request.body}}};
  if (*flags != 0 && flags_key(key).size() > kKvKeyBytesMax) {
    return reply->respond(text_answer(
        413, "a key with flags has at most " + std::to_string(kKvKeyBytesMax - kFlagsPrefix.size()) + " bytes"));
  }
  // Flags that were set become 0 instead of being deleted, so that their index shows the change.
  if (*flags != 0 || context.cluster.read(ReadKv{flags_key(key)}))
    write.changes.push_back({flags_key(key), std::to_string(*flags)});
  context.cluster.ask(std::move(write), [reply](const Result<KvVersion>& written) {
    reply->respond(written ? true_answer() : error_answer(written.error()));
  });
}

// Deletes a page of keys with their flags, and then the next one.
void delete_range(Cluster& cluster, const ReadKvPage& range, unsigned attempts, const Reply& reply) {
  const KvPage page = cluster.read(range);
  WriteKv write;
  for (const KvEntry& entry : page.entries) {
    if (entry.key.starts_with(kFlagsPrefix)) continue;
    write.changes.push_back({entry.key});
    if (cluster.read(ReadKv{flags_key(entry.key)})) write.changes.push_back({flags_key(entry.key)});
  }
  const auto delete_rest = [&cluster, range, after = page.after, reply] {
    if (!after) return reply->respond(true_answer());
    ReadKvPage rest = range;
    rest.after = *after;
    delete_range(cluster, rest, 1, reply);
  };
  // Asking for the members lets the loop do other work first.
  if (write.changes.empty()) return cluster.members([delete_rest](const Cluster::Members&, Now) { delete_rest(); });
  cluster.ask(std::move(write), [&cluster, range, attempts, reply, delete_rest](const Result<KvVersion>& written) {
    if (written) return delete_rest();
    // Somebody else has deleted one of them, and so none was deleted here.
    if (written.error().code == Errc::not_found && attempts < kDeletionsMax)
      return delete_range(cluster, range, attempts + 1, reply);
    if (written.error().code == Errc::too_large && range.most > 1) {  // these keys have many siblings
      ReadKvPage fewer = range;
      fewer.most /= 2;
      return delete_range(cluster, fewer, attempts, reply);
    }
    reply->respond(error_answer(written.error()));
  });
}

// That succeeds in Consul. But a member's role refuses it, as a token's role does.
void delete_missing_key(Cluster& cluster, const std::string& key, const Reply& reply) {
  cluster.ask(WriteKv{{KvChange{key}}}, [reply](const Result<KvVersion>& written) {
    reply->respond(!written && written.error().is_forbidden ? error_answer(written.error()) : true_answer());
  });
}

void delete_key(const Context& context, const Call& call, const Reply& reply) {
  if (auto refusal = refuse_conditions(call.request)) return reply->respond(*std::move(refusal));
  ReadKvPage range{call.name, "", std::nullopt, kKvChangesMax / 2, false};
  if (!has(call.request, "recurse")) {
    if (auto refusal = refuse_key(call.name)) return reply->respond(*std::move(refusal));
    range.until = call.name;
  }
  if (const KvPage page = context.cluster.read(range); page.entries.empty() && !page.after && !call.name.empty())
    return delete_missing_key(context.cluster, call.name, reply);
  delete_range(context.cluster, range, 1, reply);
}

// Nobody can open a session (kNoLocks).
Found read_sessions(const Context&, const Call& call) {
  return {[&](Rows& out) {
    out.index = Indexes::kNone;
    out.answer(json_answer(call.request, json::array()));
  }};
}

}  // namespace

std::vector<Endpoint> kv_endpoints() {
  return {{"GET", "/v1/session/list", &read_sessions},
          {"GET", kKeysPath, &open_keys, "recurse keys separator seperator raw", Topic::kv},
          {"PUT", kKeysPath, &put_key, "flags cas acquire release"},
          {"DELETE", kKeysPath, &delete_key, "recurse cas"}};
}

}  // namespace hearsay::agent::consul
