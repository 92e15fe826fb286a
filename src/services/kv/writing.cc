#include "services/kv/writing.h"

#include <algorithm>
#include <set>
#include <utility>

#include "services/kv/checks.h"
#include "services/kv/clock_warnings.h"
#include "services/kv/proof.h"
#include "services/kv/siblings.h"
#include "services/service.h"

namespace hearsay::services::kv {

using component::Context;

namespace {

constexpr Duration kAskClocksAgain = std::chrono::seconds(1);
constexpr std::size_t kClocksAsked = 3;

std::uint64_t to_ms(Duration duration) {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

void sign_write(const trust::Keys& keys, Write& write) {
  std::vector<std::string> proofs = WriteToSign(keys.crypto, records_of(write), write.before).sign(keys);
  for (std::size_t i = 0; i < proofs.size(); ++i) write.entries[i].proof = std::move(proofs[i]);
}

}  // namespace

std::vector<wire::KvRecord> records_of(const Write& write) {
  std::vector<wire::KvRecord> records;
  for (const KeptKv& entry : write.entries) {
    records.push_back({.key = entry.key,
                       .value = entry.value ? std::string_view(*entry.value) : std::string_view(),
                       .deleted = !entry.value,
                       .together = entry.together,
                       .ends_ms = entry.ends_ms,
                       .writer = entry.version.writer,
                       .life = entry.version.life,
                       .time = entry.version.time,
                       .proof = entry.proof});
  }
  return records;
}

std::optional<Error> Writing::add(const Context& context, CommandId id, const WriteKv& write) {
  if (auto error = validate_changes(write.changes, replica_->now_ms(context))) return error;
  if (waiting_.size() >= kWritesWaitingMax) {
    return Error{Errc::wrong_state, std::to_string(waiting_.size()) + " writes wait for the disk already",
                 "wait until some of them have ended"};
  }
  waiting_.push_back({id, write.changes});
  return std::nullopt;
}

bool Writing::withdraw(CommandId id) {
  return std::erase_if(waiting_, [&](const Waiting& waiting) { return waiting.id == id; }) > 0;
}

std::vector<Write> Writing::take(Context& context, std::size_t entries) {
  // A further write of this life would follow one that nobody knows, and leave a gap for ever.
  if (!waiting_.empty() && is_life_forgotten()) life_ = 0;
  std::vector<Write> taken;
  std::set<std::string, std::less<>> keys;
  std::size_t count = 0;
  while (!waiting_.empty() && count < entries && knows_time(context)) {
    const auto& changes = waiting_.front().changes;
    // Each write must see the previous ones. So a second write of the same key waits until the first is in the
    // store.
    if (std::ranges::any_of(changes, [&](const KvChange& change) { return keys.contains(change.key); })) break;
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    auto error = validate_time(context, replica_->clock);
    if (!error) error = validate_writers(next.changes);
    if (!error) error = validate_against_store(replica_->store, replica_->self, next.changes);
    for (const KvChange& change : next.changes) {
      if (!error) error = coming_role.refusal_of(context.now.steady, change.key);
      if (!error) error = replica_->shared_settings.validate_setting(replica_->store, change, context.now.steady);
    }
    if (error) {
      refuse(context, next.id, *std::move(error));
      continue;
    }
    taken.push_back(prepare(context, std::move(next)));
    count += taken.back().entries.size();
    for (const KeptKv& entry : taken.back().entries) keys.emplace(key_of_people(entry.key));
  }
  return taken;
}

std::optional<Error> Writing::validate_writers(const std::vector<KvChange>& changes) const {
  const Known& known = replica_->store.known;
  if (known.with_values() < kKvWritersMax ||
      std::ranges::none_of(changes, [](const auto& change) { return change.value.has_value(); }))
    return std::nullopt;
  const Known::Writer self = known.find(replica_->self, life_);
  if (!is_from_disk_ && self != Known::kNobody && known.has_values(self)) return std::nullopt;
  return Error{
      Errc::wrong_state,
      "the keys were written by " + std::to_string(known.with_values()) + " runs of members, which is the limit",
      "delete keys of members that are gone, and give such keys a time to live"};
}

bool Writing::is_life_forgotten() const {
  const Known& known = replica_->store.known;
  const Known::Writer self = known.find(replica_->self, life_);
  return last_ != 0 && (self == Known::kNobody || known.row(self).until < last_);
}

Write Writing::prepare(const Context& context, Waiting waiting) {
  Store& store = replica_->store;
  // The disk may be a backup. A write that continued its life would make the writes since the backup known, and so
  // deleted.
  if (life_ == 0 || is_from_disk_) begin_life(context);
  const Known::Writer self = store.known.find(replica_->self, life_);
  if (self != Known::kNobody) last_ = std::max(last_, store.known.row(self).until);
  Write write{waiting.id, last_, {}};
  const KvVersion version{last_ = replica_->clock.tick(context.now), replica_->self, life_};
  std::size_t room = kKvChangesMax;  // members accept no larger writes; see validate_replaced_count
  for (KvChange& change : waiting.changes) {
    for (const std::string& replaced : replaced_by(store, change)) {
      if (room == 0) break;
      --room;
      write.entries.push_back({replaced, std::nullopt, version});
    }
    if (store.keeps_siblings(change.key)) {
      if (!change.value) continue;
      change.key = sibling_key(change.key, version);
    }
    KeptKv entry{std::move(change.key), std::move(change.value), version};
    if (change.ttl != Duration{}) entry.ends_ms = replica_->now_ms(context) + to_ms(change.ttl);
    write.entries.push_back(std::move(entry));
  }
  for (KeptKv& entry : write.entries) entry.together = write.entries.size() > 1;
  if (context.keys != nullptr) sign_write(*context.keys, write);
  return write;
}

void Writing::forget(const std::vector<Write>& writes) {
  if (!writes.empty()) last_ = writes.front().before;  // so that the next write does not refer to these
}

// ---- the time of writes ----

bool Writing::knows_time(Context& context) {
  if (clock_due_ != kNever) return false;
  const bool is_compared = replica_->clock.is_compared();
  // Members with an older release do not answer. Other members may have corrected their clocks since the last
  // answer.
  const bool may_ask =
      clocks_asked_ == Time{} || (is_compared && context.now.steady - clocks_asked_ > kAskClocksAgain);
  if (!may_ask || (is_compared && !validate_time(context, replica_->clock))) return true;
  std::vector<MemberId> asked;
  pick_hearsay_peers(context, replica_->rng, kClocksAsked, asked);
  if (asked.empty()) return true;
  for (const MemberId peer : asked) replica_->tell_view(context, peer, false, true);
  clocks_asked_ = context.now.steady;
  clock_due_ = context.after(context.config.swim.probe_timeout);
  return false;
}

// ---- new stores ----

void Writing::begin_life(const Context& context) {
  // With the time, because a program may give each run the same seed.
  const std::uint64_t number = replica_->rng.bounded(UINT32_MAX - 1) + replica_->now_ms(context);
  life_ = static_cast<std::uint32_t>(1 + number % (UINT32_MAX - 1));
  is_from_disk_ = false;
  last_ = 0;
}

void Writing::restore(const KvToKeep& kept) {
  if (kept.life != 0) life_ = kept.life;
  is_from_disk_ = true;
  for (const KeptKv& entry : kept.entries) {
    has_taken_back_ = has_taken_back_ || entry.version.time < kTakenBack;
    if (entry.version.writer == replica_->self && entry.version.life == life_)
      last_ = std::max(last_, entry.version.time);
  }
  // Release 0.3 saved a write before it was known. Earlier writes may be missing, if the disk is a backup.
  Known& known = replica_->store.known;
  if (last_ != 0) known.add(known.writer(replica_->self, life_), last_);
}

void Writing::on_known(const std::vector<KnownKv>& known) {
  // A node claims to know writes of ours that we have not made. It would ignore our next writes, so we continue as
  // a new store. The same happens if our disk was restored from a backup.
  for (const KnownKv& told : known) {
    if (told.life == life_ && told.writer == replica_->self && told.until > last_ && life_ != 0) life_ = 0;
  }
}

// ---- entries from a clock that was ahead ----

void Writing::take_back(const Context& context) {
  begin_life(context);
  Store& store = replica_->store;
  const Known::Writer self = store.known.writer(replica_->self, life_);
  has_taken_back_ = true;
  replica_->clock.set_back(store.take_back(replica_->clock.latest(context.now), replica_->now_ms(context), self));
}

bool Writing::write_again(const Context& context) {
  if (!std::exchange(has_taken_back_, false)) return false;
  for (const std::string& key : replica_->store.taken_back()) {
    const Entry& entry = *replica_->store.find(key);
    KvChange change{std::string(key_of_people(key)), entry.value};
    if (is_sibling(key)) change.replaces.emplace({to_string(replica_->store.version_of(entry))});
    if (entry.ends_ms != 0) {
      const std::uint64_t now = replica_->now_ms(context);
      change.ttl = std::chrono::milliseconds(std::max<std::uint64_t>(entry.ends_ms, now + 1000) - now);
      change.ttl = std::min(change.ttl, kKvTtlMax);
    }
    waiting_.push_back({CommandId{}, {std::move(change)}});
  }
  return true;
}

}  // namespace hearsay::services::kv
