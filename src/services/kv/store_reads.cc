// What applications read from the store: values, lists, pages and the history.
#include <algorithm>

#include "services/kv/siblings.h"
#include "services/kv/store.h"
#include "wire/kv_proof.h"

namespace hearsay::services::kv {

namespace {

// Limits for an answer about recent changes: the keys in it, and the keys to check.
constexpr std::size_t kPastsMax = 1000;
constexpr std::size_t kPastLooksMax = std::size_t{1} << 16;
// A KvPage ends with the entry that brings it above this size.
constexpr std::size_t kPageBytesAim = std::size_t{64} << 10;

}  // namespace

Store::Seen Store::see(std::string_view key) const {
  auto place = entries_.lower_bound(key);
  return place == entries_.end() || key_of_people(place->first) != key ? Seen{key} : see_next(place);
}

Store::Seen Store::see_next(Place& place) const {
  Seen seen{key_of_people(place->first)};
  const bool guarded = is_guarded(seen.key);
  std::uint32_t values = 0;
  for (; place != entries_.end() && key_of_people(place->first) == seen.key; ++place) {
    if (guarded && is_sibling(place->first)) continue;  // it has no signature
    const Entry& entry = place->second;
    const bool is_there = is_visible(entry);
    values += is_there ? 1 : 0;
    seen.created = std::min(seen.created, entry.created);
    seen.changed = std::max(seen.changed, entry.changed);
    if (seen.entry == nullptr ||
        std::pair(is_there, version_of(entry)) > std::pair(is_visible(*seen.entry), version_of(*seen.entry)))
      seen.entry = &entry;
  }
  seen.siblings = std::max(values, 1u) - 1;
  return seen;
}

std::vector<Store::Place> Store::values_of(std::string_view key, bool raw) const {
  std::vector<Place> values;
  for (auto place = entries_.lower_bound(key); place != entries_.end() && key_of_people(place->first) == key;
       ++place) {
    const bool is_there = raw ? !place->second.deleted : is_visible(place->second);
    if (is_there && !(is_sibling(place->first) && is_guarded(key))) values.push_back(place);
  }
  return values;
}

KvEntry Store::read(const Seen& seen, bool value) const {
  const Entry& entry = *seen.entry;
  KvEntry out{std::string(seen.key), value ? std::string(value_of(entry)) : std::string(), version_of(entry)};
  if (entry.ends_ms != 0) out.ends = WallTime(std::chrono::milliseconds(entry.ends_ms));
  out.siblings = seen.siblings;
  out.created = std::min(seen.created, entry.created);
  out.changed = std::max(seen.changed, entry.changed);
  return out;
}

KvUpdate Store::update_of(std::string_view key, const Entry& entry, std::uint32_t siblings) const {
  KvUpdate update{std::string(key_of_people(key)), {}, version_of(entry), siblings};
  update.is_proven = wire::is_kv_proof_of_writer(entry.proof);
  if (is_visible(entry)) {
    update.value = value_of(entry);
  } else if (const std::uint64_t changed = changed_ms(entry); changed > entry.time >> 16) {
    update.ended = WallTime(std::chrono::milliseconds(changed));
  }
  return update;
}

std::vector<KvEntry> Store::list(const ListKv& question) const {
  std::vector<KvEntry> found;
  std::size_t bytes = 0;
  Place place = question.after < question.prefix ? entries_.lower_bound(question.prefix) : behind(question.after);
  while (place != entries_.end() && place->first.starts_with(question.prefix)) {
    if (found.size() >= question.most || bytes >= kListBytesMax) break;
    const Seen seen = see_next(place);
    const bool is_signed_away = question.raw && seen.entry != nullptr && !seen.entry->deleted;
    if (!seen.is_there() && !is_signed_away) continue;
    found.push_back(read(seen, question.values));
    bytes += found.back().key.size() + found.back().value.size();
  }
  return found;
}

KvPage Store::page(const ReadKvPage& question) const {
  KvPage found{{}, {}, dropped_, latest_};
  std::size_t bytes = 0;
  std::string_view last;
  Place place = question.after < question.prefix ? entries_.lower_bound(question.prefix) : behind(question.after);
  for (std::uint32_t looks = 0; place != entries_.end() && place->first.starts_with(question.prefix); ++looks) {
    if (question.until && key_of_people(place->first) > *question.until) break;
    if (looks > 0 && (looks >= question.most || bytes >= kPageBytesAim)) {
      found.after.emplace(last);
      break;
    }
    const Seen seen = see_next(place);
    last = seen.key;
    found.changed = std::max(found.changed, seen.changed);
    if (!seen.is_there()) continue;
    found.entries.push_back(read(seen, question.values));
    bytes += found.entries.back().key.size() + found.entries.back().value.size();
  }
  return found;
}

std::vector<KvEntry> Store::siblings_of(const ReadKvSiblings& question) const {
  std::vector<KvEntry> values;
  for (const Place& place : values_of(question.key, question.raw)) {
    values.push_back(read({question.key, &place->second}));
    if (question.raw) values.back().value = place->second.value;
  }
  std::ranges::sort(values, std::greater(), &KvEntry::version);
  if (!values.empty()) values.front().siblings = static_cast<std::uint32_t>(values.size() - 1);
  return values;
}

std::vector<KvUpdate> Store::history_of(std::string_view key) const {
  std::vector<KvUpdate> all;
  for (auto place = entries_.lower_bound(key); place != entries_.end() && key_of_people(place->first) == key;
       ++place) {
    const auto& [name, entry] = *place;
    const KvVersion version = version_of(entry);
    const std::string made = sibling_key(key, version);
    // If a value was replaced, its deletion has the version of the new value, and several values may have been
    // deleted at once.
    if (entry.deleted && is_sibling(name) && name != made &&
        (entries_.contains(made) || std::ranges::contains(all, version, &KvUpdate::version)))
      continue;
    all.push_back(update_of(name, entry));
  }
  const std::vector<KvUpdate> former = history.of(key);
  all.insert(all.end(), former.rbegin(), former.rend());
  std::ranges::stable_sort(all, std::greater(), &KvUpdate::version);
  // A value that was taken back may have a later time than the one that replaced it.
  if (const Entry* present = find(key); present != nullptr && !keeps_siblings(key)) {
    const auto first = std::ranges::find(all, version_of(*present), &KvUpdate::version);
    std::rotate(all.begin(), first, first == all.end() ? first : first + 1);
  }
  // If the disk refused a replacement, the value is in both lists.
  all.erase(std::unique(all.begin(), all.end(), is_same_past), all.end());
  for (std::size_t i = 0; i < all.size(); ++i) {  // an expiry comes before its own value
    if (i + 1 == all.size() || all[i + 1].version != all[i].version) all[i].ended.reset();
  }
  return all;
}

KvPasts Store::changed_since(const ListKvHistory& question) const {
  const auto since = static_cast<std::uint64_t>(
      std::max<std::int64_t>(question.since.time_since_epoch() / std::chrono::milliseconds(1), 0));
  const std::string from = std::max(question.prefix, question.after.empty() ? "" : question.after + ' ');
  auto place = entries_.lower_bound(from);
  const std::string* past = history.next_key(from);
  KvPasts found;
  std::size_t bytes = 0;
  for (std::size_t looks = 0;; ++looks) {
    std::string key(place == entries_.end() ? "" : key_of_people(place->first));
    if (past != nullptr && (key.empty() || *past < key)) key = *past;
    if (key.empty() || !key.starts_with(question.prefix)) return found;
    std::uint64_t changed = history.latest_ms(key);
    for (; place != entries_.end() && key_of_people(place->first) == key; ++place)
      changed = std::max(changed, changed_ms(place->second));
    past = history.next_key(key + ' ');
    if (changed >= since) {
      std::vector<KvUpdate> values = history_of(key);
      const auto older = std::ranges::find_if(
          values, [&](const KvUpdate& update) { return update.version.time >> 16 < since && !update.ended; });
      if (older != values.end()) values.erase(older + 1, values.end());
      for (const KvUpdate& update : values) bytes += update.value.value_or("").size();
      found.keys.push_back({key, std::move(values)});
    }
    if (looks >= kPastLooksMax || found.keys.size() >= kPastsMax || bytes >= kListBytesMax) {
      found.after = std::move(key);
      return found;
    }
  }
}

}  // namespace hearsay::services::kv
