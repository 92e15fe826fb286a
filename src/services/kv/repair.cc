#include "services/kv/repair.h"

#include <algorithm>
#include <iterator>

#include "services/kv/missing_proofs.h"

namespace hearsay::services::kv {

using component::Context;

namespace {

// If this many differences are expected, the tree costs less than a sketch, which might not be enough.
constexpr std::uint64_t kSymbolsWorth = 2500;

// Messages of this size take a while on a slow line.
constexpr std::size_t kMuch = kPieceBytesAim / 16;

// With proofs an answer holds few writes, and the other ids would be sent again and again.
constexpr std::size_t kWantedWithProofsMax = 4 * kPieceProofsAim;

// The peer has raised its horizon during the comparison, and now knows `after`. That is no loss of entries.
Known without_forgotten_writers(const Known& before, const Known& after, std::uint64_t horizon) {
  std::vector<KnownKv> rows = before.all();
  std::erase_if(rows, [&](const KnownKv& row) {
    return after.find(row.writer, row.life) == Known::kNobody &&
           before.is_behind(before.find(row.writer, row.life), horizon);
  });
  Known rest;
  rest.merge(rows, UINT64_MAX);
  return rest;
}

bool is_word_awaited(const Store& store, const Entry& entry) {
  return store.second_opinion.is_awaited_for(store.known.name(entry.writer), store.known);
}

// What this store has taken from each writer of which the peer knows more.
std::vector<KnownKv> writers_with_more(const Known& theirs, const Store& store) {
  Known taken = store.known;
  taken.merge(store.second_opinion.waiting().all(), UINT64_MAX);
  std::vector<KnownKv> rows;
  for (const KnownKv& row : theirs.all()) {
    if (!taken.has_all_of(row)) rows.push_back(taken.row_to_save({row.writer, row.life}));
  }
  return rows;
}

}  // namespace

void Repair::begin(Context& context, const Store& store, MemberId peer, CommandId command,
                   std::uint64_t differences) {
  peer_ = std::string(context.members.name(peer));
  at_ = context.members.address(peer);
  command_ = command;
  began_ = context.now.steady;
  to_ask_.clear();
  ranges_.clear();
  lists_.clear();
  to_send_.clear();
  // Members mostly know the same writers, so the first answer has only those that differ from ours.
  theirs_ = store.known.group_hashes().empty() ? Known() : store.known;
  theirs_stage_ = Theirs::assumed;
  their_horizon_ = 0;
  gone_.clear();
  complete_ = true;
  has_missed_ = false;
  peer_was_new_ = false;
  trust_ = {};
  unproven_.clear();
  first_refusal_.clear();
  stage_ = Stage::values;
  deletions_beyond_.clear();
  deletions_from_ = {};
  has_got_proofs_ = false;
  claims_.clear();
  refused_.clear();
  not_signed_.clear();
  doubts_anew_ = false;
  again_ = 0;
  holds_dead_ = false;
  found_ = {peer_};
  symbols_.clear();
  symbols_to_ = 0;
  wanted_.clear();
  lacking_.clear();
  const bool few = store.tree().all().count <= kListMax;
  const RepairBy by = context.config.kv.repair_by;
  const bool by_sketch = by == RepairBy::sketch || (by == RepairBy::choice && !few && differences < kSymbolsWorth);
  if (by_sketch) {
    symbols_to_ = kSymbolsFirst;
  } else {
    to_ask_.push_back({0, UINT64_MAX, 0, few});
  }
  ask(context, store);
}

void Repair::ask(Context& context, const Store& store) {
  wire::KvAsk question;
  question.sender = context.config.name;
  question.known = theirs_stage_ != Theirs::lost;  // each time, to notice a restart
  question.writer_hashes = theirs_.group_hashes();
  ranges_.clear();
  lists_.clear();
  while (!to_ask_.empty() && ranges_.size() + lists_.size() < kRangesAsked) {
    const Part part = to_ask_now(store, to_ask_.front());
    to_ask_.pop_front();
    (part.list ? lists_ : ranges_).push_back(part);
    if (!part.list) {
      question.ranges.push_back({part.first, part.level});
      continue;
    }
    auto& list = question.lists.emplace_back(wire::KvAsk::List{part.first, part.last, {}});
    store.tree().each(part.first, part.last, [&](const HashTree::Item& item) {
      list.ids.push_back(item.id);
      return list.ids.size() < 2 * kListMax;  // more may have been added since
    });
  }
  question.symbols_from = static_cast<std::uint16_t>(symbols_to_ == 0 ? 0 : symbols_.size());
  question.symbols_to = symbols_to_;
  const std::size_t wanted = std::min(wanted_.size(), trust_.has_proofs ? kWantedWithProofsMax : wire::kKvIdsMax);
  question.wanted.assign(wanted_.begin(), wanted_.begin() + static_cast<std::ptrdiff_t>(wanted));
  question.with_proofs = context.keys != nullptr;
  question.deletions_beyond = deletions_beyond_;
  question.deletions_from = {deletions_from_.first, deletions_from_.second};
  Piece records(store, question.records);
  while (!to_send_.empty() && !records.full()) {
    records.add(*to_send_.begin());
    to_send_.erase(to_send_.begin());
  }
  found_.sent += question.records.size();
  ++found_.round_trips;
  Bytes message;
  base::ByteWriter writer(message);
  encode(writer, question);
  found_.bytes += message.size();
  next_ = kNever;
  stream_ = context.out.request(at_, context.after(context.config.swim.stream_timeout),
                                wire::OnStream{ByteView(message).subspan(1)},
                                message.size() < kMuch ? context.after(kSilenceMax) : kNever);
}

void Repair::look_at_range(const Store& store, const Part& part,
                           const std::array<std::uint64_t, wire::kKvChildren>& theirs) {
  const auto level = static_cast<std::uint8_t>(part.level + 1);
  for (std::size_t i = 0; i < theirs.size(); ++i) {
    const std::uint64_t first = part.first + i * (HashTree::reach(level) + 1);
    const HashTree::Sum ours = store.tree().sum(first, level);
    if (ours.hash == theirs[i]) continue;
    to_ask_.push_back(
        {first, first + HashTree::reach(level), level, ours.count <= kListMax || level >= wire::kKvLevelMax});
  }
}

void Repair::look_at_lacking(Context& context, Store& store, const std::string& key,
                             std::vector<std::string>& changed) {
  const Entry* entry = store.find(key);
  if (!counts_as_gone(store, key, *entry)) {
    to_send_.insert(key);
    return;
  }
  // The other side lacks this entry because it has a later one, which we have refused. That is no deletion.
  if (refused_.contains(key) || refused_.size() >= kNotSignedMax) return;
  const Doubt now{entry->time, entry->writer, peer_, context.now.steady};
  // An entry that is dropped must become known, or it would be fetched again. While its writer's word waits, that
  // happens only through the known writes of a full writer, at the end.
  if (is_word_awaited(store, *entry)) {
    if (!trust_.role && theirs_is_exact_ && entry->ends_ms == 0) gone_[key] = now;
    to_send_.insert(key);
    return;
  }
  drop_or_doubt(context, store, key, *entry, now, changed);
}

// A peer that lacks an entry has either never received it, or has seen it go. Its known writes tell which.
bool Repair::counts_as_gone(const Store& store, const std::string& key, const Entry& entry) const {
  const Known::Writer writer = theirs_.find(store.known.name(entry.writer), store.known.life(entry.writer));
  const bool peer_knows_it =
      theirs_stage_ == Theirs::told && writer != Known::kNobody && theirs_.has(writer, entry.time);
  // A signed entry needs a signed deletion. A peer's claim is not enough.
  return peer_knows_it && !store.is_guarded(key) && may_peer_delete(key);
}

// The peer says that the entry is gone. It is dropped at once if that is certain. Otherwise the doubt is noted, so
// that the end of this comparison or a later one can decide.
void Repair::drop_or_doubt(const Context& context, Store& store, const std::string& key, const Entry& entry,
                           const Doubt& now, std::vector<std::string>& changed) {
  const auto doubt = doubts_.find(key);
  const bool was_in_doubt = doubt != doubts_.end() && doubt->second.is_about(entry);
  // The member that deleted the entry may already have forgotten the deletion, while our clock is hours behind. An
  // entry that has been in doubt for this long is old enough by any clock.
  const bool for_long = was_in_doubt && now.since - doubt->second.since >= context.config.kv.tombstone_age;
  const bool may_be_forgotten = store.may_be_forgotten(entry.time, now_ms_);
  // A member whose known writes may be wrong must not delete an entry that all others hold, so a second one must
  // confirm the deletion. If only two members are up, one is enough.
  const bool is_sure =
      for_long || (may_be_forgotten && (is_only_witness_ || (was_in_doubt && doubt->second.peer != peer_)));
  if (is_sure) {
    if (doubt != doubts_.end()) doubts_.erase(doubt);
    return drop(store, key, changed);
  }
  const bool can_note_doubt = !was_in_doubt && (doubt != doubts_.end() || doubts_.size() < kDoubtsMax);
  // An entry with a time to live may only have expired by a clock that is ahead.
  if (theirs_is_exact_ && (entry.ends_ms == 0 || may_be_forgotten)) {
    gone_[key] = now;
  } else if (may_be_forgotten && !can_note_doubt) {
    return;
  }
  to_send_.insert(key);  // if the peer remembers the deletion, it answers with that
  if (was_in_doubt) ++again_;
  if (!can_note_doubt) return;
  doubts_[key] = now;
  doubts_anew_ = doubts_anew_ || may_be_forgotten;
}

// Entries come with all others of their write. So while a list has waited, we may have got more of its part than it
// can name, and would get those again and again. Then the hashes tell what is still missing.
Repair::Part Repair::to_ask_now(const Store& store, const Part& part) {
  const std::uint64_t reach = HashTree::reach(part.level);
  const bool ends_a_range = (part.last & reach) == reach && part.level < wire::kKvLevelMax;
  if (!part.list || !ends_a_range) return part;
  std::size_t held = 0;
  store.tree().each(part.first, part.last, [&](const HashTree::Item&) { return ++held <= 2 * kListMax; });
  return held > 2 * kListMax ? Part{part.last - reach, part.last, part.level, false} : part;
}

void Repair::drop(Store& store, const std::string& key, std::vector<std::string>& changed) {
  ++found_.dropped;
  changed.push_back(key);
  store.drop(key);
}

void Repair::look_at_known(const wire::KvAnswer& answer, std::uint64_t latest) {
  if (!answer.tells_known || theirs_stage_ == Theirs::lost) return;
  if (theirs_stage_ == Theirs::told && answer.same_writers.all()) return;
  Known told;
  told.merge(theirs_.all(answer.same_writers), latest);
  told.merge(answer.known, latest);
  if (theirs_stage_ == Theirs::assumed) {
    theirs_ = std::move(told);
    theirs_stage_ = Theirs::told;
    theirs_is_exact_ = answer.known_is_exact;
    their_horizon_ = answer.horizon;
    return;
  }
  if (answer.horizon > their_horizon_) theirs_ = without_forgotten_writers(theirs_, told, answer.horizon);
  if (!told.has_all_of(theirs_)) {
    // It has restarted and lost entries. They are not deleted, and must not become known here without arriving.
    theirs_ = Known();
    theirs_stage_ = Theirs::lost;
    miss_answer();
  }
}

void Repair::look_at_wanted(const Store& store, const wire::KvAnswer& answer) {
  for (std::uint32_t i = 0; i < answer.done && !wanted_.empty(); ++i) {
    const std::uint64_t id = wanted_.front();
    wanted_.pop_front();
    // It may have been replaced meanwhile. It becomes known at the end, so the new value must come.
    if (answer.hash != symbols_of_ && store.tree().find(id) == nullptr)
      to_ask_.push_back({id & ~HashTree::kTail, id | HashTree::kTail, 0, true});
  }
}

void Repair::look_at_symbols(const Store& store, const wire::KvAnswer& answer) {
  const std::size_t asked = symbols_to_ - symbols_.size();
  if (symbols_.empty()) symbols_of_ = answer.hash;
  symbols_to_ = 0;
  // Symbols from before and after a write cannot be combined.
  const bool good = answer.symbols.size() == asked && answer.hash == symbols_of_;
  if (good) symbols_.insert(symbols_.end(), answer.symbols.begin(), answer.symbols.end());
  if (const auto found = good ? store.sketch().difference(symbols_) : std::nullopt) {
    wanted_.assign(found->theirs.begin(), found->theirs.end());
    lacking_ = found->ours;
    return;
  }
  // About 1.4 symbols per difference are needed, and the estimate is within a fifth.
  const double needed =
      std::max(1.5 * static_cast<double>(symbols_.size()), 1.8 * store.sketch().estimate(symbols_));
  if (good && needed <= static_cast<double>(Sketch::kSymbols)) {
    symbols_to_ = static_cast<std::uint16_t>(needed);
  } else {
    to_ask_.push_back({0, UINT64_MAX, 0, false});
  }
}

bool Repair::on_answer(Context& context, Store& store, const wire::KvAnswer& answer, std::size_t bytes,
                       std::uint64_t now_ms, std::uint64_t latest, std::vector<std::string>& changed,
                       Sifted sifted) {
  stream_ = {};
  look_at_sender(answer, sifted);
  now_ms_ = now_ms;
  peer_was_new_ = peer_was_new_ || answer.is_catching_up;
  is_only_witness_ = context.members.up() <= 2 || (context.keys != nullptr && full_writers(context).size() <= 1);
  look_at_known(answer, latest);
  spare_replaced_entries(answer, bytes);
  found_.bytes += bytes;
  const std::size_t before = changed.size();
  const NotTaken rest = take_all(store, answer.records, now_ms, latest, changed, std::move(sifted.removed));
  if (fill_in_proofs(context, store, answer.records)) has_got_proofs_ = true;
  note_refused(context, rest);
  // Without lists, our entries were sent already, or are in lacking_.
  if (!lists_.empty()) answer_outranked(store, rest);
  found_.received += changed.size() - before;

  look_at_ranges(store, answer);
  look_at_lists(context, store, answer, changed);
  look_at_wanted(store, answer);
  if (symbols_to_ != 0) look_at_symbols(store, answer);
  // The peer may lack an entry because it has a later one, so the wanted entries must have arrived first.
  if (wanted_.empty()) {
    for (const std::uint64_t id : std::exchange(lacking_, {})) {
      if (const HashTree::Item* item = store.tree().find(id); item != nullptr)
        look_at_lacking(context, store, std::string(*item->key), changed);
    }
  }
  deletions_from_ = {answer.next_deletion.ends_ms, std::string(answer.next_deletion.key)};
  if (deletions_from_.first == 0) deletions_beyond_.clear();

  while (!has_questions() && stage_ != Stage::done) begin_next_stage(context, store);
  if (!has_questions()) {
    finish(context, store, answer.hash, latest, changed);
    return true;
  }
  // A peer must not be able to keep a comparison running for ever.
  if (found_.round_trips >= kRoundTripsMax) {
    context.counters.add(Count::dropped_unexpected);
    complete_ = false;
    found_.differs = true;
    end();
    return true;
  }
  // A pause after each large answer leaves bandwidth for probes and gossip.
  if (bytes < kMuch) {
    ask(context, store);
  } else {
    next_ = context.after(std::chrono::nanoseconds(1'000'000'000 / kPieceBytesPerSecond) * bytes);
  }
  return false;
}

// If the peer sends its own record for a key, that record decides, and we need not infer a deletion.
void Repair::spare_replaced_entries(const wire::KvAnswer& answer, std::size_t bytes) {
  if (bytes >= kPieceBytesAim || answer.is_full) gone_.clear();  // later values may have been left out
  for (const wire::KvRecord& record : answer.records) {
    if (const auto gone = gone_.find(record.key); gone != gone_.end() && record.time >= gone->second.time)
      gone_.erase(gone);
  }
}

// After a refusal we must not adopt the peer's known writes, because the refused entry would count as deleted.
void Repair::note_refused(Context& context, const NotTaken& rest) {
  complete_ = complete_ && rest.refused.empty();
  for (const std::string_view key : rest.refused) {
    if (refused_.size() < kNotSignedMax) refused_.emplace(key);
  }
  for (const std::string_view key : rest.not_signed) {
    if (not_signed_.size() < kNotSignedMax) not_signed_.emplace(key);
  }
  found_.not_signed = not_signed_.size();
  context.counters.add(Count::dropped_unsigned, rest.not_signed.size());
}

// Lists name only values, so the peer would not otherwise hear of the deletions that have beaten its records.
void Repair::answer_outranked(const Store& store, const NotTaken& rest) {
  for (const std::string_view key : rest.outranked) {
    const Entry* entry = store.find(key);
    if (entry == nullptr) holds_dead_ = true;
    if (entry != nullptr && entry->deleted) to_send_.emplace(key);
  }
}

// An answer has a limited size. The ranges that did not fit are asked for again.
void Repair::look_at_ranges(const Store& store, const wire::KvAnswer& answer) {
  for (std::size_t i = 0; i < ranges_.size(); ++i) {
    if (i < answer.ranges.size()) {
      look_at_range(store, ranges_[i], answer.ranges[i]);
    } else {
      to_ask_.push_back(ranges_[i]);
    }
  }
}

// Goes backwards, so that unfinished lists return to the front of the queue in their original order.
void Repair::look_at_lists(Context& context, Store& store, const wire::KvAnswer& answer,
                           std::vector<std::string>& changed) {
  for (std::size_t i = lists_.size(); i-- > 0;) {
    if (i >= answer.lists.size()) {
      to_ask_.push_front(lists_[i]);
      continue;
    }
    const Part& part = lists_[i];
    const wire::KvAnswer::List& list = answer.lists[i];
    if (list.until < part.last)
      to_ask_.push_front({std::max(list.until, part.first) + 1, part.last, part.level, true});
    if (list.lacking.empty()) continue;
    // The keys are copied first, because dropping an entry changes the tree.
    std::vector<std::string> lacking;
    store.tree().each(part.first, part.last, [&](const HashTree::Item& item) {
      if (std::ranges::binary_search(list.lacking, item.id)) lacking.push_back(*item.key);
      return lacking.size() < list.lacking.size();
    });
    for (const std::string& key : lacking) look_at_lacking(context, store, key, changed);
  }
}

void Repair::look_at_sender(const wire::KvAnswer& answer, const Sifted& sifted) {
  // It was narrowed during this comparison, so what it has said before may no longer be believed.
  if (theirs_stage_ != Theirs::assumed && sifted.limited_to != trust_.role) miss_answer();
  trust_ = {sifted.limited_to, answer.with_proofs, answer.has_all_proofs};
  for (const auto* keys : {&sifted.removed.refused, &sifted.removed.outranked}) {
    for (const std::string_view key : *keys) gone_.erase(std::string(key));  // it has an entry for this key
  }
  for (const std::string_view key : sifted.removed.refused) {
    if (unproven_.size() < kNotSignedMax) unproven_.emplace(key);
  }
  found_.unproven = unproven_.size();
  if (first_refusal_.empty() && !sifted.first_refusal.empty()) {
    first_refusal_ = sifted.first_refusal;
    found_.first_unproven = peer_ + " " + first_refusal_;
  }
}

// A member that may write a key could delete it anyway. A limited one of release 0.4 is not believed, because there
// a write could become known without having arrived.
bool Repair::may_peer_delete(std::string_view key) const {
  return !trust_.role || (trust_.has_proofs && trust::allows(*trust_.role, trust::kv_subject(key)));
}

bool Repair::has_questions() const {
  return !to_ask_.empty() || !to_send_.empty() || !wanted_.empty() || symbols_to_ != 0 ||
         !deletions_beyond_.empty();
}

void Repair::begin_next_stage(const Context& context, const Store& store) {
  switch (stage_) {
    case Stage::values:
      stage_ = Stage::deletions;
      if (trust_.has_proofs && theirs_stage_ == Theirs::told && theirs_.hash() != store.known.hash())
        deletions_beyond_ = writers_with_more(theirs_, store);
      return;
    case Stage::deletions:
      stage_ = Stage::proofs;
      if (trust_.has_all_proofs) std::ranges::copy(ids_without_proof(context, store), std::back_inserter(wanted_));
      return;
    case Stage::proofs:
    case Stage::done:
      stage_ = Stage::done;
  }
}

void Repair::finish(const Context& context, Store& store, std::uint64_t their_hash, std::uint64_t latest,
                    std::vector<std::string>& changed) {
  for (const auto& [key, gone] : std::exchange(gone_, {})) {
    const Entry* entry = store.find(key);
    if (entry == nullptr || entry->deleted || !gone.is_about(*entry)) continue;
    if (!complete_ && is_word_awaited(store, *entry)) continue;
    if (found_.sent > 0) --found_.sent;  // the other side did not take it
    drop(store, key, changed);
  }
  found_.differs = store.tree().all().hash != their_hash;
  if (complete_ && theirs_stage_ == Theirs::told) learn_known(store, latest);
  if (complete_ && !peer_was_new_) store.second_opinion.on_all_entries_of(peer_, now_ms_, store.known);
  std::erase_if(doubts_, [&](const auto& doubt) {
    const Entry* entry = store.find(doubt.first);
    return entry == nullptr || !Store::is_visible(*entry) || !doubt.second.is_about(*entry);
  });
  doubts_anew_ = doubts_anew_ && !doubts_.empty();
  found_.took = context.now.steady - began_;
  end();
}

void Repair::learn_known(Store& store, std::uint64_t latest) {
  Known& ours = store.known;
  std::vector<KnownKv> rows = theirs_.all();
  // A write that is known and not held counts as deleted, so a limited member is believed only about its own.
  const auto is_claim = [&](const KnownKv& row) {
    return trust_.role && (row.writer != peer_ || store.second_opinion.is_awaited_for(peer_, ours));
  };
  for (const KnownKv& row : rows) {
    if (row.writer == peer_ && is_claim(row)) store.second_opinion.keep_waiting(row, latest);
  }
  std::ranges::copy_if(rows, std::back_inserter(claims_),
                       [&](const KnownKv& row) { return is_claim(row) && !ours.has_all_of(row); });
  std::erase_if(rows, is_claim);
  // Merges first, because the peer may have held a writer's value for longer than we have.
  ours.merge(rows, latest);
  if (!trust_.role && their_horizon_ <= latest) ours.raise_horizon(their_horizon_);
}

void Repair::on_time(Context& context, const Store& store) {
  if (context.now.steady >= next_) ask(context, store);
}

std::uint8_t Repair::progress() const {
  if (!runs() || theirs_stage_ == Theirs::assumed) return 100;
  double left = 0;
  for (const Part& part : to_ask_) left += static_cast<double>(part.last - part.first);
  for (const Part& part : lists_) left += stream_.value != 0 ? static_cast<double>(part.last - part.first) : 0;
  return static_cast<std::uint8_t>(100 * (1 - std::min(1.0, left / static_cast<double>(UINT64_MAX))));
}

}  // namespace hearsay::services::kv
