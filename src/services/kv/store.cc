#include "services/kv/store.h"

#include <algorithm>
#include <tuple>

#include "base/base64.h"
#include "base/hash.h"
#include "services/kv/siblings.h"
#include "wire/kv_proof.h"

namespace hearsay::services::kv {

namespace {

std::uint64_t bytes_of(std::string_view key, const Entry& entry) {
  return key.size() + entry.value.size() + kKvEntryBytes;
}

std::uint64_t number_of(std::uint64_t time) {
  return (time >> 16) * 1024 + std::min<std::uint64_t>(time & 0xffff, 1023);
}

bool names_a_key_twice(std::span<const wire::KvRecord> write) {
  if (write.size() < 2) return false;
  std::vector<std::string_view> keys;
  for (const wire::KvRecord& record : write) keys.push_back(record.key);
  std::ranges::sort(keys);
  return std::ranges::adjacent_find(keys) != keys.end();
}

}  // namespace

bool may_have_expired(std::uint64_t time, std::uint64_t ends_ms, std::uint64_t now_ms) {
  // Then its end is by that clock too, and ours cannot judge it. A time with a counter does not count: the writer
  // has only followed a later write of somebody else.
  const bool is_dated_by_later_clock = (time & 0xffff) == 0 && time >> 16 > now_ms + kEndToleratedMs;
  return ends_ms <= now_ms + kEndToleratedMs || is_dated_by_later_clock;
}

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
      std::ranges::find_if(signers_, [&](const KvSigners& one) { return key.starts_with(one.prefix); });
  return found == signers_.end() ? nullptr : &*found;
}

bool Store::is_permitted(const wire::KvRecord& record) const {
  const KvSigners* signers = signers_of(record.key);
  if (signers == nullptr) return true;
  const auto value = read_signed(record.value);
  // An expiry would not be covered by the signature.
  if (!value || record.deleted || record.ends_ms != 0 ||
      std::ranges::find(signers->keys, value->signer) == signers->keys.end())
    return false;
  const auto signer = base::from_base64(value->signer);
  const auto signature = base::from_base64(value->signature);
  return signer && signature && verify_ != nullptr &&
         verify_(*signer, as_bytes(text_to_sign(record.key, *value)), *signature);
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

bool Store::outranks(const wire::KvRecord& record, const Entry& entry) const {
  if (is_guarded(record.key)) {  // an old signed value stays old if it is written again
    const auto told = read_signed(record.value);
    const auto held = read_signed(entry.value);
    return std::pair(told ? told->time : 0, record.value) >
           std::pair(held ? held->time : 0, std::string_view(entry.value));
  }
  return std::tuple(record.time, record.writer, record.life) >
         std::tuple(entry.time, std::string_view(known.name(entry.writer)), known.life(entry.writer));
}

void Store::lift(Entries::iterator place) {
  auto& [key, entry] = *place;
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
    std::erase(found->second, &key);
    if (found->second.empty()) together_.erase(found);
  }
}

void Store::settle(Entries::iterator place) {
  auto& [key, entry] = *place;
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

bool Store::would_change(std::span<const wire::KvRecord> write) const {
  const wire::KvRecord& first = write.front();
  const bool is_known = knows(first.writer, first.life, first.time);
  return std::ranges::any_of(write, [&](const wire::KvRecord& record) {
    const Entry* held = find(record.key);
    const bool removes_a_value = record.deleted && held != nullptr && !held->deleted;
    if (is_known && !is_guarded(record.key) && !removes_a_value) return false;
    return held == nullptr || outranks(record, *held);
  });
}

bool Store::has_room(std::span<const wire::KvRecord> write) const {
  std::uint64_t after = bytes_;
  bool grows = false;
  for (const wire::KvRecord& record : write) {
    if (const Entry* held = find(record.key); held != nullptr) after -= bytes_of(record.key, *held);
    after += record.key.size() + record.value.size() + kKvEntryBytes;
    grows = grows || !record.deleted;
  }
  // Accepts changes of existing entries that do not grow, even above the limit. Otherwise a full store could never
  // be emptied.
  return after <= bytes_max_ ||
         (!grows && std::ranges::all_of(write, [this](const auto& record) { return find(record.key) != nullptr; }));
}

Entry Store::entry_of(const wire::KvRecord& record, Known::Writer writer) {
  Entry entry;
  entry.value = record.value;
  entry.time = record.time;
  entry.writer = writer;
  entry.deleted = record.deleted;
  entry.together = record.together;
  entry.is_partial = record.is_partial;
  entry.proof = record.proof;
  return entry;
}

Store::Taken Store::take(std::span<const wire::KvRecord> write, std::optional<std::uint64_t> before,
                         std::uint64_t now_ms, std::vector<std::string>& changed, From from) {
  if (names_a_key_twice(write)) return Taken::malformed;
  const wire::KvRecord& first = write.front();
  const Known::Writer writer = known.writer(first.writer, first.life);
  const bool is_known = from == From::others && known.has(writer, first.time);
  const auto is_same = [&](const wire::KvRecord& record, const Entry* held) {
    if (held == nullptr) return false;
    if (is_guarded(record.key)) return !held->deleted && held->value == record.value;
    return held->time == first.time && held->writer == writer;
  };
  bool is_held = true;
  bool is_older = false;
  bool has_ended = false;
  std::vector<const wire::KvRecord*> news;
  std::vector<const wire::KvRecord*> outranked;
  for (const wire::KvRecord& record : write) {
    const Entry* held = find(record.key);
    if (is_same(record, held)) {
      // For one of the two nodes, the entry has already expired, and its clock may be wrong. So our clock must
      // agree. Otherwise a clock that is ahead would delete the entries of all members.
      const bool agrees = may_have_expired(held->time, held->ends_ms, now_ms);
      if (record.deleted && !held->deleted && agrees) news.push_back(&record);
      has_ended = has_ended || (held->deleted && !record.deleted);
      continue;
    }
    is_held = false;
    // A deletion may be known through a node that has forgotten the deletion itself, while the deleted entry is
    // still here. Signed values are ordered by their signatures, and never forgotten, so another node's claim to
    // know one does not count.
    if (is_known && !is_guarded(record.key) && !(record.deleted && held != nullptr && !held->deleted)) continue;
    if (held != nullptr && !outranks(record, *held)) {
      if (held->time > believed_ && record.time <= believed_ && !is_guarded(record.key)) return Taken::blocked;
      is_older = true;
      if (!is_known && history.is_kept() && !is_guarded(record.key)) outranked.push_back(&record);
    } else {
      news.push_back(&record);
    }
  }
  if (news.empty() && is_known && !is_held) return Taken::dead;
  if (!news.empty() && first.together) {
    const auto held = together_.find({first.time, writer});
    std::size_t bytes = 0;
    for (const wire::KvRecord& record : write) bytes += record.key.size() + record.value.size();
    if (held != together_.end()) {
      for (const std::string* key : held->second) bytes += key->size() + find(*key)->value.size();
    }
    const std::size_t count = write.size() + (held == together_.end() ? 0 : held->second.size());
    if (bytes > 2 * kKvWriteBytesMax || count > 2 * kKvChangesMax) return Taken::malformed;
  }
  if (from == From::others && (is_older || !news.empty())) {
    if (!std::ranges::all_of(write, [this](const auto& record) { return is_permitted(record); }))
      return Taken::refused;
    if (!news.empty() && !has_room(write)) {
      overflow.on_refused({first.time, std::string(first.writer), first.life}, now_ms);
      return Taken::no_room;
    }
  }
  for (const wire::KvRecord* record : outranked) history.add(update_of(record->key, entry_of(*record, writer)));
  const std::uint64_t number = news.empty() ? 0 : next_number(first.time);
  for (const wire::KvRecord* record : news) {
    Entry next = entry_of(*record, writer);
    next.deleted = record->deleted || (record->ends_ms != 0 && record->ends_ms <= now_ms);
    const std::uint64_t end = is_same(*record, find(record->key)) ? now_ms : std::min(record->ends_ms, now_ms);
    next.ends_ms = next.deleted ? std::max(record->time >> 16, end) + tombstone_ms_ : record->ends_ms;
    if (next.deleted) next.value = {};
    const Entry* before_it = find(record->key);
    const bool was_visible = before_it != nullptr && is_visible(*before_it);
    next.created = was_visible ? before_it->created : number;
    const bool is_same_value = was_visible ? !next.deleted && next.value == before_it->value : next.deleted;
    next.changed = !is_same_value ? number : before_it == nullptr ? 0 : before_it->changed;
    if (!next.deleted || was_visible) changed.emplace_back(record->key);
    const bool is_ancient = first.time <= known.horizon() && from == From::others && !is_guarded(record->key);
    if (is_ancient && !next.deleted && before_it == nullptr) ancient_.emplace_back(key_of_people(record->key));
    put(record->key, std::move(next), from);
  }
  if (from == From::us && before) {
    known.add(writer, first.time, *before);
  } else if (before || (is_older && !first.is_partial)) {
    second_opinion.add_to(known, writer, first.time, before.value_or(first.time - 1));
  }
  if (!news.empty()) return Taken::news;
  if (has_ended || is_held) return has_ended ? Taken::dead : Taken::held;
  // A writer behind the horizon is forgotten at once. Its rumor would be new each time, and circulate for ever.
  return has_taken(first.writer, first.life, first.time) ? Taken::older : Taken::dead;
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
  for (const std::string* one : keys) all.push_back(*one);
  return all;
}

bool Store::knows(std::string_view writer, std::uint32_t life, std::uint64_t time) const {
  return known.has(writer, life, time);
}

bool Store::has_taken(std::string_view writer, std::uint32_t life, std::uint64_t time) const {
  return knows(writer, life, time) || second_opinion.waiting().has(writer, life, time);
}

bool Store::has_applied(std::span<const wire::KvRecord> write) const {
  const auto removes_a_value = [this](const wire::KvRecord& record) {
    const Entry* held = record.deleted ? find(record.key) : nullptr;
    return held != nullptr && !held->deleted && outranks(record, *held);
  };
  return has_taken(write.front().writer, write.front().life, write.front().time) &&
         std::ranges::none_of(write, removes_a_value);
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
