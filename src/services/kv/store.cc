#include "services/kv/store.h"

#include <algorithm>

#include "base/check.h"
#include "base/hash.h"
#include "services/kv/siblings.h"
#include "wire/kv_proof.h"

namespace hearsay::services::kv {

namespace {

std::uint64_t number_of(std::uint64_t time) {
  return (time >> 16) * 1024 + std::min<std::uint64_t>(time & 0xffff, 1023);
}

}  // namespace

std::uint64_t position_of(std::string_view key) {
  base::Hasher hash;
  hash.add(key);
  return hash.value();
}

void Store::configure(const KvConfig& config) {
  bytes_max_ = config.bytes_max;
  tombstone_ms_ = static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(config.tombstone_age).count());
  signers_ = config.signers;
  siblings_ = config.siblings;
  history.set_bytes_max(config.history_bytes_max);
  if (config.verify != nullptr) verify_ = config.verify;
}

const KvSigners* Store::signers_of(std::string_view key) const {
  const auto found =
      std::ranges::find_if(signers_, [&](const KvSigners& rule) { return key.starts_with(rule.prefix); });
  return found == signers_.end() ? nullptr : &*found;
}

bool Store::keeps_siblings(std::string_view key) const {
  return !is_guarded(key) &&  // its signers decide the order of its values
         std::ranges::any_of(siblings_, [&](const auto& prefix) { return key.starts_with(prefix); });
}

bool Store::is_visible(const Entry& entry) {
  const auto read = read_signed(entry.value);
  return !entry.deleted && !(read && read->deleted);
}

std::string_view Store::value_of(const Entry& entry) {
  const auto read = read_signed(entry.value);
  return read ? read->value : std::string_view(entry.value);
}

std::uint64_t Store::next_number(std::uint64_t time) { return latest_ = std::max(latest_ + 1, number_of(time)); }

std::uint64_t Store::id_of(std::uint64_t position, const Entry& entry) const {
  base::Hasher hash;
  hash.add(position);
  if (read_signed(entry.value)) {  // a signed value stays the same, whichever member writes it
    hash.add(entry.value);
  } else {
    hash.add(entry.time);
    hash.add(known.hash(entry.writer));
  }
  return (position & ~HashTree::kTail) | (hash.value() & HashTree::kTail);
}

void Store::lift(Entries::iterator place) {
  auto& [key, entry] = *place;
  // An entry changes only between lift() and settle(), so each index must still have it as it was added.
  CHECK(bytes_ >= bytes_of(key, entry));
  bytes_ -= bytes_of(key, entry);
  known.release(entry.writer, !entry.deleted);
  uncount_proof(entry);
  if (entry.ends_ms != 0) ends_.erase({entry.ends_ms, key});
  if (!entry.deleted) {
    const std::uint64_t position = position_of(key);
    const std::uint64_t id = id_of(position, entry);
    tree_.erase(position, id);
    sketch_.remove(id);
  }
  if (entry.together) {
    const auto found = together_.find({entry.time, entry.writer});
    CHECK(found != together_.end());
    std::erase(found->second, &key);
    if (found->second.empty()) together_.erase(found);
  }
}

void Store::settle(Entries::iterator place) {
  auto& [key, entry] = *place;
  CHECK(!entry.deleted || entry.value.empty());
  bytes_ += bytes_of(key, entry);
  known.hold(entry.writer, entry.time, !entry.deleted);
  count_proof(entry);
  if (entry.ends_ms != 0) ends_.insert({entry.ends_ms, key});
  if (!entry.deleted) {
    if (entry.ends_ms != 0) only_deletions_before_ms_ = std::min(only_deletions_before_ms_, entry.ends_ms);
    const std::uint64_t position = position_of(key);
    const std::uint64_t id = id_of(position, entry);
    tree_.insert({position, id, &key});
    sketch_.add(id);
  }
  if (entry.together) together_[{entry.time, entry.writer}].push_back(&key);
}

void Store::count_proof(const Entry& entry) {
  Proven& proven = provers_[wire::signer_of_kv_proof(entry.proof)];
  ++proven.entries;
  if (!entry.deleted) ++proven.values;
  if (entry.proof.empty()) ++added_without_proof_;
}

void Store::uncount_proof(const Entry& entry) {
  const auto prover = provers_.find(wire::signer_of_kv_proof(entry.proof));
  CHECK(prover != provers_.end() && (entry.deleted || prover->second.values > 0));
  if (!entry.deleted) --prover->second.values;
  if (--prover->second.entries == 0) provers_.erase(prover);
}

std::set<wire::KeyId> Store::present_provers() const {
  std::set<wire::KeyId> keys;
  for (const auto& [key, proven] : provers_) {
    if (proven.values > 0) keys.insert(key);
  }
  for (auto next = first_to_end(); next != ends_.end(); ++next)
    keys.insert(wire::signer_of_kv_proof(find(next->second)->proof));
  return keys;
}

void Store::set_proof(std::string_view key, std::string proof) {
  auto& [name, entry] = *entries_.find(key);
  uncount_proof(entry);
  entry.proof = std::move(proof);
  count_proof(entry);
  note_unsaved(name);
}

void Store::make_known(const Entry& entry) {
  if (!entry.is_partial && !known.has(entry.writer, entry.time))
    second_opinion.add_to(known, entry.writer, entry.time, entry.time - 1);
}

void Store::put(std::string_view key, Entry next, From from) {
  auto place = entries_.find(key);
  if (place == entries_.end()) {
    place = entries_.emplace(std::string(key), std::move(next)).first;
  } else {
    make_known(place->second);
    remember(key, place->second);
    lift(place);
    next.unsaved = place->second.unsaved;
    place->second = std::move(next);
  }
  settle(place);
  if (from == From::others) note_unsaved(place->first);
}

void Store::remember(std::string_view key, const Entry& entry) {
  if (is_taken_back(entry)) return;  // it was remembered before
  if (history.is_kept() && !(entry.deleted && is_sibling(key))) history.add(update_of(key, entry));
}

void Store::restore(const KeptKv& kept) {
  const Known::Writer writer = known.writer(kept.version.writer, kept.version.life);
  if (entries_.contains(kept.key)) return;
  // This node saved its deletion before it knew when the deletion may be forgotten.
  const std::uint64_t ends_ms =
      !kept.value && kept.ends_ms == 0 ? (kept.version.time >> 16) + tombstone_ms_ : kept.ends_ms;
  const auto place = entries_
                         .emplace(kept.key, Entry{kept.value.value_or(""), kept.version.time, ends_ms, writer,
                                                  !kept.value, kept.together})
                         .first;
  Entry& entry = place->second;
  entry.is_partial = kept.is_partial;
  entry.proof = kept.proof;
  entry.created = entry.changed = std::max(number_of(entry.time), number_of(changed_ms(entry) << 16));
  latest_ = std::max(latest_, entry.changed);
  // The disk does not have these numbers, but the history tells since when the key has had a value.
  const std::vector<KvUpdate> former = history.of(key_of_people(kept.key));
  for (auto past = former.rbegin(); past != former.rend() && past->value; ++past)
    entry.created = std::min(entry.created, number_of(past->version.time));
  settle(place);
}

void Store::expire(std::uint64_t now_ms, std::vector<std::string>& ended) {
  for (auto next = first_to_end(); next != ends_.end() && next->first <= now_ms;) {
    const auto place = entries_.find((next++)->second);
    CHECK(place != entries_.end() && place->second.ends_ms <= now_ms);
    Entry& entry = place->second;
    if (entry.deleted && keeps_old_deletions()) continue;
    lift(place);
    if (entry.deleted) {
      make_known(entry);
      const std::string key = place->first;
      const bool noted = entry.unsaved;
      entries_.erase(place);
      if (!noted) note_unsaved(key);
      continue;
    }
    remember(place->first, entry);
    entry.deleted = true;
    entry.value = {};
    entry.ends_ms = now_ms + tombstone_ms_;
    entry.changed = next_number(now_ms << 16);
    ended.push_back(place->first);
    settle(place);
    note_unsaved(place->first);
  }
  only_deletions_before_ms_ = now_ms + 1;
}

std::uint64_t Store::take_back(std::uint64_t latest, std::uint64_t now_ms, Known::Writer writer) {
  std::uint64_t left = now_ms << 16;
  std::uint64_t number = 0;
  std::uint64_t last = left;
  for (const auto& [key, entry] : entries_) last = std::max(last, entry.time);
  for (auto place = entries_.begin(); place != entries_.end();) {
    Entry& entry = place->second;
    if (entry.time <= latest) {
      left = std::max(left, entry.time);
      ++place;
      continue;
    }
    lift(place);
    const std::string key = place->first;
    const bool noted = entry.unsaved;
    if (entry.deleted) {
      place = entries_.erase(place);
    } else {
      Entry former = entry;  // as if the last of them had been written now
      former.time -= last - (now_ms << 16);
      remember(key, former);
      entry.time = is_guarded(key) ? now_ms << 16 : ++number;  // signed values have an order of their own
      entry.writer = writer;
      entry.together = entry.is_partial = false;
      entry.proof = {};
      settle(place++);
    }
    if (!noted) note_unsaved(key);
  }
  known.forget();
  second_opinion.drop_waiting();
  return left;
}

std::vector<std::string> Store::taken_back() const {
  std::vector<std::string> keys;
  for (const auto& [key, entry] : entries_) {
    if (is_taken_back(entry)) keys.push_back(key);
  }
  return keys;
}

void Store::drop(std::string_view key) {
  const auto place = entries_.find(key);
  if (place == entries_.end()) return;
  make_known(place->second);
  remember(key, place->second);
  dropped_ = next_number(0);
  lift(place);
  const std::string gone = place->first;
  const bool noted = place->second.unsaved;
  entries_.erase(place);
  if (!noted) note_unsaved(gone);
}

const Entry* Store::find(std::string_view key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : &found->second;
}

wire::KvRecord Store::record_of(const std::string& key, const Entry& entry) const {
  return {key,
          entry.value,
          entry.deleted,
          entry.together,
          entry.deleted ? 0 : entry.ends_ms,
          known.name(entry.writer),
          known.life(entry.writer),
          entry.time,
          entry.is_partial,
          entry.proof};
}

std::vector<std::string_view> Store::together_with(const std::string& key, const Entry& entry) const {
  if (!entry.together) return {key};
  const auto& keys = together_.at({entry.time, entry.writer});
  std::vector<std::string_view> all;
  for (const std::string* companion : keys) all.push_back(*companion);
  return all;
}

bool Store::knows(std::string_view writer, std::uint32_t life, std::uint64_t time) const {
  return known.has(writer, life, time);
}

bool Store::has_taken(std::string_view writer, std::uint32_t life, std::uint64_t time) const {
  return knows(writer, life, time) || second_opinion.waiting().has(writer, life, time);
}

std::vector<std::string_view> Store::deleted_since(std::uint64_t since_ms, std::uint64_t now_ms,
                                                   std::size_t most) const {
  // A deletion ends tombstone_ms_ after it was made. Values that expire at such a time are among them.
  const auto first = ends_.lower_bound({since_ms + tombstone_ms_, {}});
  auto place = ends_.lower_bound({now_ms + tombstone_ms_ + kEndToleratedMs, {}});
  std::vector<std::string_view> keys;
  for (std::size_t looks = 0; place != first && looks < most; ++looks) {
    const std::string_view key = (--place)->second;
    if (find(key)->deleted) keys.push_back(key);
  }
  return keys;
}

void Store::note_unsaved(const std::string& key) {
  if (!keep_) return;
  if (const auto place = entries_.find(key); place != entries_.end() && std::exchange(place->second.unsaved, true))
    return;
  unsaved_.push_back(key);
}

std::vector<std::string> Store::take_unsaved(std::size_t most) {
  const std::size_t count = std::min(most, unsaved_.size());
  std::vector<std::string> taken(std::make_move_iterator(unsaved_.begin()),
                                 std::make_move_iterator(unsaved_.begin() + static_cast<std::ptrdiff_t>(count)));
  unsaved_.erase(unsaved_.begin(), unsaved_.begin() + static_cast<std::ptrdiff_t>(count));
  std::set<std::pair<std::uint64_t, Known::Writer>> writes;
  for (const std::string& key : taken) {
    const auto place = entries_.find(key);
    if (place == entries_.end()) continue;
    place->second.unsaved = false;
    if (place->second.together) writes.insert({place->second.time, place->second.writer});
  }
  for (const auto& write : writes) {
    for (const std::string* key : together_.at(write)) {
      if (find(*key)->unsaved) taken.push_back(*key);  // it stays in the list, and is saved once more
    }
  }
  return taken;
}

}  // namespace hearsay::services::kv
