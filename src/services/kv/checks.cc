#include "services/kv/checks.h"

#include <algorithm>
#include <set>

#include "hearsay/kv_signed.h"
#include "services/kv/clock_warnings.h"

namespace hearsay::services::kv {

namespace {

constexpr Duration kTtlMin = std::chrono::seconds(1);

std::optional<Error> validate_change(const KvChange& change) {
  if (auto error = fault_of_kv_key(change.key)) return error;
  if (change.value && change.value->size() > kKvValueBytesMax) {
    return Error{Errc::too_large,
                 "the value of " + change.key + " is " + std::to_string(change.value->size()) + " bytes long",
                 "use at most " + std::to_string(kKvValueBytesMax) +
                     " bytes, and keep larger things where they can be fetched"};
  }
  if (change.ttl != Duration{} && (change.ttl < kTtlMin || change.ttl > kKvTtlMax || !change.value)) {
    return Error{Errc::invalid_argument, "the time to live of " + change.key + " cannot be used",
                 "say 1s to 10 years, for a key that is written; without one it lives until it is deleted"};
  }
  return std::nullopt;
}

std::optional<Error> validate_permission(const Store& store, const std::string& self, const KvChange& change) {
  if (!store.is_guarded(change.key)) return std::nullopt;
  const wire::KvRecord record{.key = change.key,
                              .value = change.value ? std::string_view(*change.value) : std::string_view(),
                              .deleted = !change.value,
                              .ends_ms = change.ttl == Duration{} ? 0u : 1u,
                              .writer = self};
  const std::string cure = "`hearsay kv sign " + change.key + (change.value ? " VALUE" : " --delete") +
                           " --key FILE` makes such a value; write that, without a time to live";
  if (!store.is_permitted(record))
    return Error{Errc::refused, change.key + " takes only what one of its signers has signed (kv.signers)", cure};
  const Entry* held = store.find(change.key);
  const auto before = held == nullptr ? std::nullopt : read_signed(held->value);
  if (before && before->time >= read_signed(record.value)->time)
    return Error{Errc::outdated,
                 "a value of " + change.key + " that was signed later, or this one, is there already", cure};
  return std::nullopt;
}

std::optional<Error> validate_siblings(const Store& store, const KvChange& change) {
  if (!store.keeps_siblings(change.key)) {
    if (!change.replaces) return std::nullopt;
    return Error{Errc::invalid_argument, change.key + " keeps its latest value only, whatever that replaces",
                 "leave `replaces` out; or name its prefix in kv.siblings, on all members"};
  }
  const std::size_t values = store.values_of(change.key).size();
  const std::size_t replaced = replaced_by(store, change).size();
  if (!change.value && replaced == 0 && values > 0) {
    return Error{Errc::not_found, change.key + " has no such value any more",
                 "`hearsay kv siblings " + change.key + "` shows what it has"};
  }
  if (change.value && change.replaces && values - replaced >= kKvSiblingsMax) {
    return Error{Errc::wrong_state,
                 std::to_string(values) + " values of " + change.key + " stand side by side already",
                 "read them with `hearsay kv siblings " + change.key + "`, and write one that replaces them"};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Error> validate_changes(const std::vector<KvChange>& changes, std::uint64_t now_ms) {
  if (changes.empty()) return Error{Errc::invalid_argument, "there is nothing to write", "name at least one key"};
  std::size_t bytes = 0;
  std::set<std::string_view> keys;
  for (const KvChange& change : changes) {
    if (auto error = validate_change(change)) return error;
    if (!keys.insert(change.key).second)
      return Error{Errc::invalid_argument, change.key + " is written twice at once", "name each key once"};
    bytes += change.key.size() + change.value.value_or("").size();
  }
  if (changes.size() > kKvChangesMax || bytes > kKvWriteBytesMax) {
    return Error{
        Errc::too_large,
        std::to_string(changes.size()) + " changes of " + std::to_string(bytes) + " bytes are too many at once",
        "write at most " + std::to_string(kKvChangesMax) + ", of " + std::to_string(kKvWriteBytesMax) + " bytes"};
  }
  for (const KvChange& change : changes) {
    const auto value = read_signed(change.value.value_or(""));
    if (value && value->time / 1'000'000 > now_ms + kApartMs) {  // no other value could replace it for a long time
      return Error{Errc::invalid_argument,
                   change.key + " was signed with a date that is more than 10 minutes ahead",
                   "set the clock of the machine where it was signed, or of this one, and sign it again"};
    }
  }
  return std::nullopt;
}

std::vector<std::string> replaced_by(const Store& store, const KvChange& change) {
  // A writer that names the version that it has read has not read any other.
  std::optional<std::vector<std::string>> read = change.replaces;
  const bool siblings = store.keeps_siblings(change.key);
  if (siblings && !read && change.if_version) read.emplace({*change.if_version});
  std::vector<std::string> replaced;
  for (const Store::Place& held : store.values_of(change.key)) {
    if (!siblings && held->first == change.key) continue;  // this entry is written anyway
    const std::string version = to_string(store.version_of(held->second));
    if (!read || std::ranges::find(*read, version) != read->end()) replaced.push_back(held->first);
  }
  return replaced;
}

namespace {

// Each sibling that a write replaces is an entry of that write. A single key cannot be split, so it is let through.
std::optional<Error> validate_replaced_count(const Store& store, const std::vector<KvChange>& changes) {
  if (changes.size() < 2) return std::nullopt;
  std::size_t count = 0;
  for (const KvChange& change : changes) count += replaced_by(store, change).size();
  if (count <= kKvChangesMax) return std::nullopt;
  return Error{Errc::too_large,
               "it replaces " + std::to_string(count) + " siblings, and one write can replace " +
                   std::to_string(kKvChangesMax),
               "change fewer keys at a time"};
}

}  // namespace

std::optional<Error> validate_against_store(const Store& store, const std::string& self,
                                            const std::vector<KvChange>& changes) {
  std::uint64_t bytes = store.bytes();
  bool grows = false;
  for (const KvChange& change : changes) {
    const Store::Seen seen = store.see(change.key);
    const Entry* entry = seen.is_there() ? seen.entry : nullptr;
    if (auto error = validate_permission(store, self, change)) return error;
    if (auto error = validate_siblings(store, change)) return error;
    if (change.if_version) {
      const std::string held = entry == nullptr ? "" : to_string(store.version_of(*entry));
      if (held != *change.if_version) {
        return Error{Errc::wrong_state,
                     change.key + (entry == nullptr ? " is not there" : " has the version " + held) + ", and not " +
                         (change.if_version->empty() ? "absent" : *change.if_version),
                     "somebody else has changed it: read it again"};
      }
    }
    if (!change.value && entry == nullptr)
      return Error{Errc::not_found, "there is no key " + change.key,
                   "`hearsay kv list` shows those that there are"};
    if (entry != nullptr) bytes -= change.key.size() + entry->value.size() + kKvEntryBytes;
    bytes += change.key.size() + change.value.value_or("").size() + kKvEntryBytes;
    grows = grows || change.value;
  }
  if (auto error = validate_replaced_count(store, changes)) return error;
  if (grows && bytes > store.bytes_max()) {
    return Error{Errc::too_large,
                 "with it all entries take " + std::to_string(bytes) + " bytes, and " +
                     std::to_string(store.bytes_max()) + " are allowed",
                 "delete what is not needed, or raise kv.bytes_max on all members"};
  }
  return std::nullopt;
}

}  // namespace hearsay::services::kv
