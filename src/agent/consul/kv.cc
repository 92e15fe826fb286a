// /v1/kv: hearsay's own shared configuration (hearsay/kv.h) in the form of Consul's. What needs one order of writes
// for all members is refused: ?cas, ?acquire and ?release.
//
// The index of a key comes from the version of its value, and so it is the same at all members.
#include <algorithm>
#include <boost/json/array.hpp>
#include <set>

#include "agent/consul/endpoint.h"
#include "agent/text.h"
#include "base/base64.h"
#include "base/hash.h"
#include "hearsay/kv.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

// For the keys and values of one answer.
constexpr std::size_t kKvListBytesMax = std::size_t{32} << 20;
constexpr unsigned kDeletionsMax = 8;  // attempts, if others delete the same keys

std::uint64_t index_of_write(const KvVersion& version) {
  // Two writers can have the same time. Then their names make the difference.
  const std::uint64_t counter = (version.time & 0xffff) + base::quick_hash(as_bytes(version.writer)) % 1024;
  return std::max<std::uint64_t>((version.time >> 16) * 1024 + counter % 1024, 2);
}

json::object kv_view(const KvEntry& entry) {
  const std::uint64_t index = index_of_write(entry.version);
  return {
      {"LockIndex", 0},
      {"Key", text_of(entry.key)},
      {"Flags", 0},
      {"Value", entry.value.empty() ? json::value() : json::value(text_of(base::to_base64(as_bytes(entry.value))))},
      {"CreateIndex", index},
      {"ModifyIndex", index}};
}

http::Response raw_answer(const std::string& value) {
  http::Response response = text_answer(200, value);
  // So that no browser runs a value as a page.
  response.fields.emplace_back("Content-Security-Policy", "sandbox");
  return response;
}

Result<std::vector<KvEntry>> list_below(const Cluster& cluster, const std::string& prefix, bool values) {
  std::vector<KvEntry> all;
  std::size_t bytes = 0;
  for (ListKv list{prefix, {}, 1000, values};;) {
    auto page = cluster.read(list);
    if (page.empty()) return all;
    list.after = page.back().key;
    for (KvEntry& entry : page) {
      bytes += entry.key.size() + entry.value.size();
      all.push_back(std::move(entry));
    }
    if (bytes > kKvListBytesMax) {
      return fail(Errc::invalid_argument, "there is more below \"" + prefix + "\" than fits into one answer",
                  "ask for a longer prefix, or for ?keys");
    }
  }
}

json::array names_below(const std::vector<KvEntry>& entries, const std::string& prefix,
                        const std::string& separator) {
  json::array out;
  std::string last;
  for (const KvEntry& entry : entries) {
    const std::size_t cut = separator.empty() ? std::string::npos : entry.key.find(separator, prefix.size());
    std::string name = cut == std::string::npos ? entry.key : entry.key.substr(0, cut + separator.size());
    if (!out.empty() && name == last) continue;
    out.emplace_back(text_of(name));
    last = std::move(name);
  }
  return out;
}

Found read_below(const Context& context, const Call& call, const std::string& prefix) {
  const bool names = has(call.request, "keys");
  auto entries = list_below(context.cluster, prefix, !names);
  if (!entries) return found(error_answer(entries.error()));
  if (entries->empty()) {
    return {Indexes::kNone, [&call, empty_list = names && prefix.empty()] {
              return empty_list ? json_answer(call.request, json::array()) : text_answer(404, "");
            }};
  }
  base::Hasher hasher;
  for (const KvEntry& entry : *entries) {
    hasher.add(entry.key);
    hasher.add(entry.version.time);
    hasher.add(entry.version.writer);
  }
  return {context.indexes.of_hash("kv " + prefix, hasher.value(), wall_now()),
          [&call, names, prefix, entries = *std::move(entries)] {
            if (names) {
              const std::string separator =
                  value_of(call.request, has(call.request, "separator") ? "separator" : "seperator");
              return json_answer(call.request, names_below(entries, prefix, separator));
            }
            json::array rows;
            for (const KvEntry& entry : entries) rows.push_back(kv_view(entry));
            return json_answer(call.request, rows);
          }};
}

Found read_key(const Context& context, const Call& call) {
  const std::string& key = call.name;
  if (has(call.request, "recurse") || has(call.request, "keys")) return read_below(context, call, key);
  if (key.empty()) return found(text_answer(400, "Missing key name"));
  const auto entry = context.cluster.read(ReadKv{key});
  if (!entry) return {Indexes::kNone, [] { return text_answer(404, ""); }};
  return {index_of_write(entry->version), [&call, entry] {
            if (has(call.request, "raw")) return raw_answer(entry->value);
            return json_answer(call.request, json::array{kv_view(*entry)});
          }};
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
                       "without it, or use \"if_version\" of hearsay's own API, which guards against mistakes");
  }
  const auto flags = value_of(request, "flags");
  if (!flags.empty() && to_number<std::uint64_t>(flags) != 0u)
    return text_answer(501, "hearsay keeps no flags beside a value; put them into the value, or into another key");
  return std::nullopt;
}

void put_key(const Context& context, const Call& call, const Reply& reply) {
  if (auto refusal = refuse_conditions(call.request)) return reply->respond(*std::move(refusal));
  const std::string& key = call.name;
  if (key.empty()) return reply->respond(text_answer(400, "Missing key name"));
  context.cluster.ask(WriteKv{{KvChange{key, call.request.body}}}, [reply](const Result<KvVersion>& written) {
    reply->respond(written ? http::Response{200, "application/json", "true", {}} : error_answer(written.error()));
  });
}

// Deletes a page of keys, and then the next one.
void delete_below(Cluster& cluster, const std::string& prefix, unsigned attempts, const Reply& reply) {
  const auto page = cluster.read(ListKv{prefix, {}, kKvChangesMax, false});
  if (page.empty()) return reply->respond({200, "application/json", "true", {}});
  WriteKv write;
  for (const KvEntry& entry : page) write.changes.push_back(KvChange{entry.key});
  cluster.ask(std::move(write), [&cluster, prefix, attempts, reply](const Result<KvVersion>& written) {
    // Somebody else has deleted one of them, and so none was deleted here.
    const bool again = !written && written.error().code == Errc::not_found && attempts < kDeletionsMax;
    if (!written && !again) return reply->respond(error_answer(written.error()));
    delete_below(cluster, prefix, again ? attempts + 1 : 1, reply);
  });
}

void delete_key(const Context& context, const Call& call, const Reply& reply) {
  if (auto refusal = refuse_conditions(call.request)) return reply->respond(*std::move(refusal));
  const std::string& key = call.name;
  if (has(call.request, "recurse")) return delete_below(context.cluster, key, 1, reply);
  if (key.empty()) return reply->respond(text_answer(400, "Missing key name"));
  context.cluster.ask(WriteKv{{KvChange{key}}}, [reply](const Result<KvVersion>& written) {
    const bool gone = written || written.error().code == Errc::not_found;
    reply->respond(gone ? http::Response{200, "application/json", "true", {}} : error_answer(written.error()));
  });
}

// Nobody can open a session (kNoLocks).
Found read_sessions(const Context&, const Call& call) {
  return {Indexes::kNone, [&call] { return json_answer(call.request, json::array()); }};
}

}  // namespace

std::vector<Endpoint> kv_endpoints() {
  return {{"GET", "/v1/session/list", &read_sessions},

          {"GET", kKeysPath, &read_key, Topic::kv},
          {"PUT", kKeysPath, &put_key},
          {"DELETE", kKeysPath, &delete_key}};
}

}  // namespace hearsay::agent::consul
