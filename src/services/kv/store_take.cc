// Decides what a write changes in the store. The head of store.h explains why these rules keep a deleted key away.
#include <algorithm>
#include <tuple>
#include <utility>

#include "base/base64.h"
#include "base/check.h"
#include "services/kv/siblings.h"
#include "services/kv/store.h"

namespace hearsay::services::kv {

namespace {

bool names_a_key_twice(std::span<const wire::KvRecord> write) {
  if (write.size() < 2) return false;
  std::vector<std::string_view> keys;
  for (const wire::KvRecord& record : write) keys.push_back(record.key);
  std::ranges::sort(keys);
  return std::ranges::adjacent_find(keys) != keys.end();
}

}  // namespace

// The arguments of take(), and what the store knew about the write when it arrived.
struct Store::Incoming {
  std::span<const wire::KvRecord> records;
  std::optional<std::uint64_t> before;
  std::uint64_t now_ms = 0;
  From from = From::others;
  std::uint64_t time = 0;
  Known::Writer writer = 0;
  bool is_known = false;
};

// How the records of a write relate to the entries that are here.
struct Store::Comparison {
  std::vector<const wire::KvRecord*> news;         // these are to be stored
  std::vector<const wire::KvRecord*> for_history;  // these have lost, and were never seen here
  bool is_held = true;                             // every record is here already
  bool is_older = false;                           // a record has lost against a later entry
  bool is_blocked = false;                         // a record has lost against an entry that other members refuse
  bool has_expired = false;                        // a value of this write has already expired here
};

Store::Taken Store::take(std::span<const wire::KvRecord> write, std::optional<std::uint64_t> before,
                         std::uint64_t now_ms, std::vector<std::string>& changed, From from) {
  CHECK(!write.empty());
  if (names_a_key_twice(write)) return Taken::malformed;
  const wire::KvRecord& first = write.front();
  const Known::Writer writer = known.writer(first.writer, first.life);
  const bool is_known = from == From::others && known.has(writer, first.time);
  const Incoming incoming{write, before, now_ms, from, first.time, writer, is_known};

  // A write is applied as a whole or not at all, so all checks come before the first change.
  const Comparison found = compare(incoming);
  if (const auto refusal = maybe_refuse(incoming, found)) return *refusal;

  for (const wire::KvRecord* record : found.for_history)
    history.add(update_of(record->key, entry_of(*record, writer)));
  const std::uint64_t number = found.news.empty() ? 0 : next_number(first.time);
  for (const wire::KvRecord* record : found.news) apply_record(incoming, *record, number, changed);
  maybe_make_known(incoming, found);

  if (!found.news.empty()) return Taken::news;
  if (found.has_expired) return Taken::dead;
  if (found.is_held) return Taken::held;
  // A writer behind the horizon is forgotten at once. Its rumor would be new each time, and circulate for ever.
  return has_taken(first.writer, first.life, first.time) ? Taken::older : Taken::dead;
}

Store::Comparison Store::compare(const Incoming& write) const {
  Comparison found;
  for (const wire::KvRecord& record : write.records) {
    const Entry* held = find(record.key);
    if (held != nullptr && is_same_write(write, record, *held)) {
      // If only one side has a deletion, the entry has expired there. The sender's clock may be wrong, so ours must
      // agree. Otherwise a clock that is ahead would delete the entries of all members.
      const bool agrees = may_have_expired(held->time, held->ends_ms, write.now_ms);
      if (record.deleted && !held->deleted && agrees) found.news.push_back(&record);
      if (held->deleted && !record.deleted) found.has_expired = true;
      continue;
    }
    found.is_held = false;
    if (is_dead(write.is_known, record, held)) continue;
    if (held == nullptr || outranks(record, *held)) {
      found.news.push_back(&record);
      continue;
    }
    // Our entry is dated so far ahead that the others keep this record instead. If the write became known here,
    // they would conclude that it was deleted.
    found.is_blocked = held->time > believed_ && record.time <= believed_ && !is_guarded(record.key);
    if (found.is_blocked) break;
    found.is_older = true;
    if (!write.is_known && history.is_kept() && !is_guarded(record.key)) found.for_history.push_back(&record);
  }
  return found;
}

bool Store::is_same_write(const Incoming& write, const wire::KvRecord& record, const Entry& held) const {
  // A signed value stays the same, whichever member writes it.
  if (is_guarded(record.key)) return !held.deleted && held.value == record.value;
  return held.time == write.time && held.writer == write.writer;
}

// A record that is known but not held was replaced or deleted. This is the rule that outlasts a deletion.
bool Store::is_dead(bool is_known, const wire::KvRecord& record, const Entry* held) const {
  // Signed values are ordered by their signatures, and never forgotten, so another node's claim to know one does
  // not count.
  if (!is_known || is_guarded(record.key)) return false;
  // A deletion may be known through a node that has forgotten the deletion itself, while the deleted entry is still
  // here.
  const bool removes_a_value = record.deleted && held != nullptr && !held->deleted;
  return !removes_a_value;
}

// All entries with one version travel together. So a peer must not be able to add more and more to that version.
bool Store::exceeds_write_limits(const Incoming& write) const {
  std::size_t bytes = 0;
  std::size_t count = write.records.size();
  for (const wire::KvRecord& record : write.records) bytes += record.key.size() + record.value.size();
  if (const auto held = together_.find({write.time, write.writer}); held != together_.end()) {
    for (const std::string* key : held->second) bytes += key->size() + find(*key)->value.size();
    count += held->second.size();
  }
  // Records that are held already have been counted twice.
  return bytes > 2 * kKvWriteBytesMax || count > 2 * kKvChangesMax;
}

// Returns why the write must neither be stored nor become known, if there is a reason.
std::optional<Store::Taken> Store::maybe_refuse(const Incoming& write, const Comparison& found) {
  const wire::KvRecord& first = write.records.front();
  const bool has_news = !found.news.empty();
  if (found.is_blocked) return Taken::blocked;
  if (!has_news && write.is_known && !found.is_held) return Taken::dead;
  if (has_news && first.together && exceeds_write_limits(write)) return Taken::malformed;
  // Signatures are expensive to verify. Our own writes were checked before, and repeated ones change no entry.
  if (write.from == From::us || (!has_news && !found.is_older)) return std::nullopt;
  if (!std::ranges::all_of(write.records, [this](const auto& record) { return is_permitted(record); }))
    return Taken::refused;
  if (has_news && !has_room(write.records)) {
    overflow.on_refused({first.time, std::string(first.writer), first.life}, write.now_ms);
    return Taken::no_room;
  }
  return std::nullopt;
}

void Store::apply_record(const Incoming& write, const wire::KvRecord& record, std::uint64_t number,
                         std::vector<std::string>& changed) {
  const Entry* held = find(record.key);
  Entry next = entry_of(record, write.writer);
  // A value that has expired on its way still replaces older ones, so it is stored as a deletion.
  next.deleted = record.deleted || (record.ends_ms != 0 && record.ends_ms <= write.now_ms);
  next.ends_ms = next.deleted ? deletion_ends_ms(write, record, held) : record.ends_ms;
  if (next.deleted) next.value = {};

  // Readers wait for these numbers to change, so they stay the same as long as the visible value does.
  const bool was_visible = held != nullptr && is_visible(*held);
  const bool is_same_value = was_visible ? !next.deleted && next.value == held->value : next.deleted;
  const std::uint64_t last_changed = held == nullptr ? 0 : held->changed;
  next.created = was_visible ? held->created : number;
  next.changed = is_same_value ? last_changed : number;
  if (!next.deleted || was_visible) changed.emplace_back(record.key);

  // Writes from before the horizon may have been forgotten, so this could be a deleted key. The operator is told.
  const bool is_ancient = write.time <= known.horizon() && write.from == From::others && !is_guarded(record.key);
  if (is_ancient && !next.deleted && held == nullptr) ancient_.emplace_back(key_of_people(record.key));
  put(record.key, std::move(next), write.from);
}

// When a deletion may be forgotten. Its age counts from the write or the expiry, so that all members forget it at
// about the same time.
std::uint64_t Store::deletion_ends_ms(const Incoming& write, const wire::KvRecord& record,
                                      const Entry* held) const {
  const bool expires_now = held != nullptr && is_same_write(write, record, *held);
  const std::uint64_t expired_ms = expires_now ? write.now_ms : std::min(record.ends_ms, write.now_ms);
  const std::uint64_t ends_ms = std::max(record.time >> 16, expired_ms) + tombstone_ms_;
  // A rumor may have waited in the socket of a paused process, together with that of the value it deletes. So the
  // deletion stays for a while, in which a comparison can make that value known.
  const bool is_rumor = write.before && write.from == From::others;
  return is_rumor ? std::max(ends_ms, write.now_ms + tombstone_ms_ / 2) : ends_ms;
}

// A write that names its predecessor extends the writer's row without a gap. Any other would be an exception in
// that row. It is added only if it has lost, because then no entry shows that it was here.
void Store::maybe_make_known(const Incoming& write, const Comparison& found) {
  if (write.from == From::us && write.before) {
    known.add(write.writer, write.time, *write.before);
  } else if (write.before || (found.is_older && !write.records.front().is_partial)) {
    second_opinion.add_to(known, write.writer, write.time, write.before.value_or(write.time - 1));
  }
}

// ---- the single rules ----

bool may_have_expired(std::uint64_t time, std::uint64_t ends_ms, std::uint64_t now_ms) {
  // If the writer's clock was ahead of ours, so is the expiry, and we cannot judge it. A time with a counter does
  // not count: the writer has only followed a later write of somebody else.
  const bool is_dated_by_later_clock = (time & 0xffff) == 0 && time >> 16 > now_ms + kEndToleratedMs;
  return ends_ms <= now_ms + kEndToleratedMs || is_dated_by_later_clock;
}

bool Store::is_permitted(const wire::KvRecord& record) const {
  const KvSigners* signers = signers_of(record.key);
  if (signers == nullptr) return true;
  const auto value = read_signed(record.value);
  // An expiry would not be covered by the signature.
  if (!value || record.deleted || record.ends_ms != 0 || !std::ranges::contains(signers->keys, value->signer))
    return false;
  const auto signer = base::from_base64(value->signer);
  const auto signature = base::from_base64(value->signature);
  return signer && signature && verify_ != nullptr &&
         verify_(*signer, as_bytes(text_to_sign(record.key, *value)), *signature);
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

bool Store::would_change(std::span<const wire::KvRecord> write) const {
  const wire::KvRecord& first = write.front();
  const bool is_known = knows(first.writer, first.life, first.time);
  return std::ranges::any_of(write, [&](const wire::KvRecord& record) {
    const Entry* held = find(record.key);
    if (is_dead(is_known, record, held)) return false;
    return held == nullptr || outranks(record, *held);
  });
}

bool Store::has_applied(std::span<const wire::KvRecord> write) const {
  const auto removes_a_value = [this](const wire::KvRecord& record) {
    const Entry* held = record.deleted ? find(record.key) : nullptr;
    return held != nullptr && !held->deleted && outranks(record, *held);
  };
  return has_taken(write.front().writer, write.front().life, write.front().time) &&
         std::ranges::none_of(write, removes_a_value);
}

bool Store::has_room(std::span<const wire::KvRecord> write) const {
  std::uint64_t after = bytes_;
  bool has_value = false;
  for (const wire::KvRecord& record : write) {
    if (const Entry* held = find(record.key); held != nullptr) after -= bytes_of(record.key, *held);
    after += record.key.size() + record.value.size() + kKvEntryBytes;
    has_value = has_value || !record.deleted;
  }
  // Accepts deletions of existing entries, even above the limit. Otherwise a full store could never
  // be emptied.
  return after <= bytes_max_ || (!has_value && std::ranges::all_of(write, [this](const auto& record) {
           return find(record.key) != nullptr;
         }));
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

}  // namespace hearsay::services::kv
