#include "cli/kv/store_copy.h"

#include "agent/consul/kv_entries.h"
#include "base/types/scope.h"
#include "cli/client/incomplete.h"
#include "cli/kv/copy.h"
#include "hearsay/kv_signed.h"

namespace hearsay::cli {
namespace {

void attach_flags(StoreCopy& store) {
  auto flags = store.lower_bound(agent::consul::flags_key(""));
  for (; flags != store.end() && flags->first.starts_with(base::kConsulFlagsPrefix); flags = store.erase(flags)) {
    const auto key = store.find(flags->first.substr(base::kConsulFlagsPrefix.size()));
    const std::string& number = flags->second.values.back().bytes;
    if (key != store.end() && key->second.version == flags->second.version && number != "0")
      key->second.flags = number;
  }
}

}  // namespace

std::optional<std::string> StoredKey::plain() const {
  const auto parts = read_signed(values.back().bytes);
  if (!parts) return values.back().bytes;
  return parts->deleted ? std::nullopt : std::optional<std::string>(parts->value);
}

Result<StoreCopy> read_store(const ApiClient& client) {
  StoreCopy store;
  const auto take = [&](const http::Client::Event& event) {
    if (event.name != "change") return event.name != "current";
    const auto change = api::parse<api::KvEntry>(event.data);
    if (change.siblings == 0) store.erase(change.key);  // all values of this key follow
    if (change.deleted) return true;
    StoredKey& key = store[change.key];
    key.values.push_back({value_of(change.content), change.ends_ms});
    key.version = change.stamp.version;
    return true;
  };
  const auto ended = client.client().events(
      api::call_of(api::kListKv, {.watch = true, .raw = true}), kLong, -1, [] {}, take, &warn_if_incomplete);
  if (!ended) return Failure(ApiClient::with_cure(ended.error()));
  if (was_incomplete())
    return fail(Errc::unreachable, "this agent may lack some keys",
                "use another member, or see `hearsay info` for the cause");
  attach_flags(store);
  return store;
}

std::size_t count_for_one_write(std::span<const api::KvChange> changes, std::size_t count_max,
                                std::size_t bytes_max) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < changes.size();) {
    const bool has_flags =
        count + 1 < changes.size() && changes[count + 1].key == agent::consul::flags_key(changes[count].key);
    const auto next = changes.subspan(count, has_flags ? 2 : 1);
    for (const api::KvChange& change : next) bytes += api::serialize(change).size() + 1;
    // A write may have each key only once, so a sibling begins another one.
    if (count > 0 && (next.front().replaces || bytes > bytes_max || count + next.size() > count_max)) break;
    count += next.size();
  }
  return count;
}

}  // namespace hearsay::cli
