// hearsay/c.h: the shared configuration.
#include <algorithm>
#include <iterator>

#include "hearsay/kv.h"
#include "runtime/c/copy.h"
#include "runtime/c/handle.h"

namespace hearsay::c {

namespace {

// Of KvEntry or KvUpdate.
template <class Write>
const hearsay_kv_values* copy_writes(const std::vector<Write>& writes) {
  Copy copy;
  auto* items = copy.array<hearsay_kv_value>(writes.size());
  for (std::size_t i = 0; i < writes.size(); ++i) {
    const std::optional<std::string_view> value = writes[i].value;
    items[i] = {copy.text(to_string(writes[i].version)), value ? copy.text(*value) : nullptr,
                value.value_or("").size()};
  }
  return copy.release(hearsay_kv_values{items, writes.size()});
}

KvChange change_of(const hearsay_kv_change& given) {
  KvChange change{required(given.key, "key"), std::nullopt, from_ms(given.ttl_ms)};
  if (given.value != nullptr || given.value_bytes != 0)
    change.value = bytes_of(given.value, given.value_bytes, "value");
  if (given.if_version != nullptr) change.if_version = given.if_version;
  if (given.replaces != nullptr) change.replaces = texts_of(given.replaces);
  return change;
}

}  // namespace

extern "C" {

hearsay_code hearsay_kv_put(hearsay_host* host, const char* key, const void* value, size_t bytes, uint64_t ttl_ms) {
  return call([&] {
    const KvChange change{required(key, "key"), bytes_of(value, bytes, "value"), from_ms(ttl_ms)};
    host_of(host).ask(WriteKv{{change}}, kCallPatience).value();
  });
}

hearsay_code hearsay_kv_delete(hearsay_host* host, const char* key) {
  return call([&] { host_of(host).ask(WriteKv{{KvChange{required(key, "key")}}}, kCallPatience).value(); });
}

hearsay_code hearsay_kv_get(hearsay_host* host, const char* key, const hearsay_entry** entry) {
  return call([&] {
    auto& result = cleared(entry, "entry");
    const std::string name = required(key, "key");
    const auto found = host_of(host).read(ReadKv{name});
    if (!found) throw_no_value({Errc::not_found, "there is no key \"" + name + "\"", ""});
    Copy copy;
    result = copy.release(copy.entry(found->key, found->value));
  });
}

hearsay_code hearsay_kv_list(hearsay_host* host, const char* prefix, const hearsay_entries** entries) {
  return call([&] {
    auto& result = cleared(entries, "entries");
    std::vector<KvEntry> all;
    ListKv rest{prefix == nullptr ? "" : prefix};
    for (auto page = host_of(host).read(rest); !page.empty(); page = host_of(host).read(rest)) {
      rest.after = page.back().key;
      std::move(page.begin(), page.end(), std::back_inserter(all));
    }
    Copy copy;
    result = copy.release(copy.entries(all));
  });
}

hearsay_code hearsay_kv_versions(hearsay_host* host, const char* key, const hearsay_kv_values** values) {
  return call([&] {
    auto& result = cleared(values, "values");
    result = copy_writes(host_of(host).read(ReadKvSiblings{required(key, "key")}));
  });
}

hearsay_code hearsay_kv_history(hearsay_host* host, const char* key, const hearsay_kv_values** values) {
  return call([&] {
    auto& result = cleared(values, "values");
    result = copy_writes(host_of(host).read(ReadKvHistory{required(key, "key")}));
  });
}

hearsay_code hearsay_kv_write(hearsay_host* host, const hearsay_kv_change* changes, size_t count,
                              const hearsay_kv_value** written) {
  return call([&] {
    if (written != nullptr) *written = nullptr;
    WriteKv write;
    for (std::size_t i = 0; i < count; ++i) write.changes.push_back(change_of(required(changes, "changes")[i]));
    const KvVersion version = host_of(host).ask(std::move(write), kCallPatience).value();
    Copy copy;
    if (written != nullptr) *written = copy.release(hearsay_kv_value{copy.text(to_string(version)), nullptr, 0});
  });
}

}  // extern "C"

}  // namespace hearsay::c
