#include "services/kv/spreading.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "services/kv/authors.h"
#include "services/kv/missing_proofs.h"
#include "services/kv/witness.h"
#include "services/service.h"

namespace hearsay::services::kv {

using component::Context;
using component::Origin;

namespace {

// Rumors reach all nodes within this many gossip intervals.
constexpr int kRumorIntervals = 6;
// Quick comparisons: how many, and with how many members each.
constexpr unsigned kHurries = 3;
constexpr std::size_t kHurryPeers = 3;
constexpr Duration kRetryPause = std::chrono::milliseconds(20);  // between those that follow failures
// On average, this many members tell a new one that there are entries.
constexpr std::uint32_t kViewsForNewcomer = 5;
// Rumors carry a write for less than this time.
constexpr std::uint64_t kRumorAgeMaxMs = 5'000;
// With more entries in one message, their writer has probably had too many rumors waiting.
constexpr std::size_t kRumoredRecordsMax = 128;
// Somebody may still wait for the confirmation of a deletion of this age.
constexpr std::uint64_t kFreshDeletionMs = 60'000;
constexpr std::size_t kFreshDeletionsMax = 256;
constexpr Duration kUnprovenWarningPause = std::chrono::minutes(10);
// A write that no full writer has will never be countersigned, so the attempts become rare.
constexpr Duration kWitnessPauseMin = std::chrono::seconds(1);
constexpr Duration kWitnessPauseMax = std::chrono::minutes(1);

// A comparison brings only the deletions of values that the asker has, but makes all of them known there. The asker
// would then confirm a deletion that it cannot apply to an older value which is still on its way.
void add_fresh_deletions(const Store& store, const wire::KvAsk& ask, std::uint64_t now_ms,
                         std::vector<std::string_view>& keys) {
  const auto known_there = store.known.equal_groups(ask.writer_hashes);
  const std::uint64_t since_ms = now_ms - std::min(now_ms, kFreshDeletionMs);
  for (const std::string_view key : store.deleted_since(since_ms, now_ms, kFreshDeletionsMax)) {
    if (!known_there[store.known.group_of(store.find(key)->writer)]) keys.push_back(key);
  }
}

// Whether these entries are probably from writes that are still spreading as rumors.
bool are_rumored(const Context& context, const std::vector<wire::KvRecord>& records, std::uint64_t now_ms) {
  std::map<std::uint64_t, std::size_t> bytes;  // of each write, by its time
  const auto is_rumored = [&](const wire::KvRecord& record) {
    // With room for the head of the rumor, and for a signature.
    const bool fits = (bytes[record.time] += encoded_bytes(record)) < context.rumors.message_bytes_max() * 3 / 4;
    return fits && (record.time >> 16) + kRumorAgeMaxMs > now_ms;
  };
  return records.size() <= kRumoredRecordsMax && std::ranges::all_of(records, is_rumored);
}

// Call when another member has the same entries.
void review_overflow(const Context& context, Replica& replica) {
  if (!replica.store.overflow.lasts()) return;
  const table::MemberTable& members = context.members;
  const bool is_one_away = std::ranges::any_of(members.order(), [&](MemberId id) {
    const Status status = table::status_of(members.row(id));
    return status == Status::failed || status == Status::suspect || members.is_unreachable(id);
  });
  replica.store.overflow.on_equal(replica.store.known, replica.now_ms(context), is_one_away);
}

}  // namespace

// ---- writes ----

void Spreading::tell(Context& context, std::uint64_t before, const std::vector<wire::KvRecord>& write) {
  Bytes message;
  std::size_t bytes = 0;
  for (const wire::KvRecord& record : write) bytes += encoded_bytes(record);
  // If many rumors are waiting, comparisons are faster, and leave room for other rumors.
  if (bytes < context.rumors.message_bytes_max() && context.rumors.size() < context.config.limits.rumors_max / 8)
    message = signed_news(context, before, write);
  if (message.empty() || message.size() > context.rumors.message_bytes_max()) return hurry(context);
  context.rumors.push_own(broadcast::RumorClass::state, broadcast::Audience::hearsay, {}, message);
}

bool Spreading::on_news(Context& context, const Origin& origin, const wire::KvNews& news,
                        std::vector<std::string>& changed) {
  const std::uint64_t time = news.records.front().time;
  const auto taken = time > replica_->clock.latest(context.now)
                         ? Store::Taken::malformed
                         : replica_->store.take(news.records, news.before, replica_->now_ms(context), changed);
  switch (taken) {
    case Store::Taken::news:
    case Store::Taken::older:
      break;
    case Store::Taken::no_room:
      context.counters.add(Count::dropped_state_limit);
      return false;
    case Store::Taken::refused:
      context.counters.add(Count::dropped_unsigned);
      return false;
    case Store::Taken::malformed:
      context.counters.add(Count::dropped_malformed);
      return false;
    case Store::Taken::held:
    case Store::Taken::dead:
    case Store::Taken::blocked:
      return false;
  }
  replica_->clock.witness(time);
  heard_rumor_at_ = context.now.steady;
  if (!origin.verbatim.empty() && !origin.is_stream() && tells_on(context))
    context.rumors.push(broadcast::RumorClass::state, broadcast::Audience::hearsay, {}, origin.verbatim);
  return true;
}

// ---- comparing ----

void Spreading::wake(const Context& context) {
  if (replica_->is_empty()) return;
  pauses_.start_again();
  const Duration interval = context.config.state.sync_interval;
  tick_ =
      tick_ == kNever ? context.after(replica_->rng.within(interval)) : first_of(tick_, context.after(interval));
}

void Spreading::hurry(const Context& context) {
  hurries_ = kHurries;
  tick_ = context.now.steady;
}

// A hurried view makes the peer begin a comparison. So two members that refuse each other's questions would
// otherwise take turns as fast as the network allows.
void Spreading::hurry_after_failure(const Context& context) {
  hurries_ = kHurries;
  tick_ = first_of(tick_, std::max(context.now.steady, next_retry_));
  if (context.now.steady >= next_retry_) next_retry_ = context.after(kRetryPause);
}

void Spreading::compare_at_once() {
  hurries_ = kHurries;
  tick_ = Time{};
}

void Spreading::wait_for_rumors(const Context& context) {
  wake(context);
  tick_ = first_of(tick_, context.after(kRumorIntervals * context.config.swim.gossip_interval));
}

void Spreading::on_changed(const Context& context) {
  changed_at_ = context.now.steady;
  wake(context);
}

void Spreading::on_identities_changed(const Context& context) {
  if (context.keys == nullptr || replica_->is_empty() ||
      std::ranges::count(context.keys->records.changes(), context.keys->own_id(), &trust::Records::Change::key) ==
          0)
    return;
  next_witness_ = tick_ = context.now.steady;
}

void Spreading::greet(Context& context, MemberId member) {
  wake(context);
  const std::uint32_t up = context.members.near_up();
  if ((up <= kViewsForNewcomer || replica_->rng.bounded(up) < kViewsForNewcomer) &&
      component::speaks_hearsay(context, member))
    replica_->tell_view(context, member, true);
}

void Spreading::on_time(Context& context) {
  if (context.now.steady < tick_) return;
  const Duration interval = context.config.state.sync_interval;
  const Duration pause = pauses_.next(interval, replica_->store.tree().all().hash + replica_->store.known.hash());
  tick_ = replica_->is_empty() ? kNever
          : hurries_ > 0       ? context.after(std::min(interval, 2 * context.config.swim.gossip_interval))
                               : context.after(pause);
  if (!table::is_up(context.members.self_row().verdict)) return;
  compare(context);
  maybe_ask_witness(context);
}

void Spreading::maybe_ask_witness(Context& context) {
  if (context.keys == nullptr || context.now.steady < next_witness_ || repair_.runs()) return;
  const std::vector<std::string> keys = keys_that_need_witness(*context.keys, replica_->self, replica_->store);
  witness_pause_ = keys.empty() ? Duration{} : std::clamp(2 * witness_pause_, kWitnessPauseMin, kWitnessPauseMax);
  next_witness_ = keys.empty() ? kNever : context.after(witness_pause_);
  if (keys.empty() || !prefer_full_writer(context)) return;
  begin_repair(context, picked_.front(), {});
  repair_.show(keys);
}

void Spreading::compare(Context& context) {
  const bool hurry = hurries_ > 0;
  const bool is_behind = replica_->newcomer.is_behind();
  pick_hearsay_peers(context, replica_->rng, hurry ? kHurryPeers : 1, picked_);
  for (const MemberId peer : picked_) replica_->tell_view(context, peer, hurry, is_behind);
  if (hurry && !(is_behind && picked_.empty())) --hurries_;
  // Our message only makes others ask. To learn that an entry was deleted, we must ask ourselves.
  if (repair_.doubts()) prefer_full_writer(context);
  if (!repair_.doubts() || repair_.runs() || picked_.empty()) return;
  // A failure makes us hurry. Asking the same member again would repeat that as fast as it can refuse.
  const MemberId peer = pick_to_ask(context);
  if (!hurry || context.members.name(peer) != silent_) repair_.begin(context, replica_->store, peer, {});
}

bool Spreading::prefer_full_writer(const Context& context) {
  if (context.keys == nullptr) return false;
  const auto writers = full_writers(context);
  if (!writers.empty()) picked_ = {writers[replica_->rng.bounded(writers.size())]};
  return !writers.empty();
}

MemberId Spreading::pick_to_ask(const Context& context) const {
  const auto other =
      std::ranges::find_if(picked_, [&](MemberId peer) { return context.members.name(peer) != silent_; });
  return other != picked_.end() ? *other : picked_.empty() ? MemberId{} : picked_.front();
}

void Spreading::on_view(Context& context, MemberId sender, const wire::KvView& theirs) {
  if (theirs.asks) replica_->tell_view(context, sender, false);
  replica_->look_for_missing_members(context);
  const std::uint64_t ours = replica_->store.tree().all().hash;
  if (theirs.hash == ours) replica_->compared_at = context.now.steady;
  if (theirs.hash == ours && !theirs.behind)
    replica_->store.second_opinion.on_all_entries_of(theirs.sender, replica_->now_ms(context),
                                                     replica_->store.known);
  unsigned& passed_over = context.members.is_far(sender) ? passed_over_far_ : passed_over_near_;
  if (theirs.hash == ours && theirs.known == replica_->store.known.hash()) {
    passed_over = 0;
    review_overflow(context, *replica_);
    // Only the answer to a question says whether that member lacks nothing.
    const bool needs_proofs = theirs.has_all_proofs && !has_all_proofs(context, replica_->store);
    if ((replica_->store.overflow.lasts() || needs_proofs) && !repair_.runs()) begin_repair(context, sender, {});
    return replica_->newcomer.on_equal(context, sender, theirs.behind);
  }
  if (repair_.runs() || theirs.asks) return;  // the peer begins the comparison itself
  // The peer has no entries, so it should ask us.
  if (theirs.hash == 0 && theirs.known == 0 && ours != 0) return replica_->tell_view(context, sender, true);
  const bool rumors_run = context.now.steady - changed_at_ < kRumorIntervals * context.config.swim.gossip_interval;
  if (!theirs.hurry && !replica_->newcomer.is_behind() && rumors_run && passed_over < kPassedOverMax && ours != 0) {
    ++passed_over;
    return wake(context);
  }
  passed_over = 0;
  repairs_with_newcomer_ = theirs.behind;
  replica_->newcomer.on_answer(context);
  const auto [fewer, more] = std::minmax({replica_->store.tree().all().count, theirs.entries});
  repair_.begin(context, replica_->store, sender, {}, more - fewer);
}

// ---- repairs ----

bool Spreading::on_ask(Context& context, const Origin& origin, wire::KvAsk ask, const Standing& standing,
                       std::vector<std::string>& changed) {
  if (!origin.is_stream() || origin.answers_us() || !answers_.spend(context.now.steady)) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  Sifted sifted = sift(context, origin, replica_->store, replica_->now_ms(context), ask.records);
  replica_->warnings.on_records(context, replica_->clock, ask.records);
  const NotTaken rest = take_all(replica_->store, ask.records, replica_->now_ms(context),
                                 replica_->clock.latest(context.now), changed, std::move(sifted.removed));
  context.counters.add(Count::dropped_unsigned, rest.not_signed.size());
  replica_->witness(context, ask.records);
  std::vector<std::string_view> also = rest.outranked;
  if (ask.known) add_fresh_deletions(replica_->store, ask, replica_->now_ms(context), also);
  wire::KvAnswer answer = answer_to(replica_->store, ask, also);
  // The answer has those of the asker's entries that were refused, but are here already.
  const auto countersignatures = sifted.limited_to && origin.sender != nullptr && !rest.outranked.empty()
                                     ? countersign_for(*context.keys, origin.sender->name, answer.records)
                                     : std::deque<std::string>();
  answer.is_catching_up = standing.is_catching_up;
  answer.is_ending = standing.is_ending;
  answer.lacks_seed = standing.lacks_seed;
  answer.overflows = replica_->store.overflow.lasts();
  answer.with_proofs = context.keys != nullptr;
  answer.has_all_proofs = has_all_proofs(context, replica_->store);
  answer.known.insert(answer.known.end(), standing.copied.begin(), standing.copied.end());
  // A member that ends only wants to know what has arrived, and concludes no deletion from it.
  if (ask.hands_over)
    std::ranges::copy(replica_->store.second_opinion.waiting().all(), std::back_inserter(answer.known));
  Bytes message;
  base::ByteWriter writer(message);
  encode(writer, answer);
  context.out.answer(origin.stream, wire::OnStream{ByteView(message).subspan(1)});
  return true;
}

bool Spreading::on_answer(Context& context, const Origin& origin, wire::KvAnswer& answer, std::size_t bytes,
                          std::vector<std::string>& changed) {
  Sifted sifted = sift(context, origin, replica_->store, replica_->now_ms(context), answer.records);
  // Its entries were removed. They must not become known: others would take them for deleted, and drop them.
  if (!is_confirmed_sender(context, origin) || !origin.may_be_from(repair_.peer())) {
    answer.known.clear();
    repair_.miss_answer();
  }
  replica_->warnings.on_records(context, replica_->clock, answer.records);
  replica_->newcomer.on_answer(context);
  if (!are_rumored(context, answer.records, replica_->now_ms(context))) has_got_unrumored_ = true;
  const bool ended = repair_.on_answer(context, replica_->store, answer, bytes, replica_->now_ms(context),
                                       replica_->clock.latest(context.now), changed, std::move(sifted));
  replica_->witness(context, answer.records);
  return ended;
}

Result<MemberId> Spreading::pick_for_repair(Context& context, const std::string& peer) {
  if (repair_.runs() && repair_.command().value != 0) {
    return fail(Errc::wrong_state, "entries are being compared with " + repair_.peer() + " already",
                "try again in a moment");
  }
  pick_hearsay_peers(context, replica_->rng, 2, picked_);
  prefer_full_writer(context);
  const MemberId picked = peer.empty() ? pick_to_ask(context) : context.members.find(peer);
  if (!picked.valid() || context.members.is_self(picked) || !table::is_up(context.members.row(picked).verdict)) {
    return fail(Errc::not_found, peer.empty() ? "nobody else is there" : "no other member " + peer + " is up",
                "`hearsay members` shows who is there");
  }
  return picked;
}

void Spreading::begin_repair(Context& context, MemberId peer, CommandId command) {
  repairs_with_newcomer_ = false;
  repair_.begin(context, replica_->store, peer, command);
}

void Spreading::end_repair(const Context& context, bool answered) {
  repair_.end();
  const std::string& peer = repair_.found().peer;
  silent_ = answered ? "" : peer;
  // A broken connection is no refusal to countersign, and the other copies may be lost at any time.
  if (!answered && std::exchange(witness_pause_, {}) != Duration{})
    next_witness_ = context.after(context.config.swim.gossip_interval);
  if (repair_.differed()) ++repairs_;
  if (answered && !repair_.found().differs) review_overflow(context, *replica_);
  if (const MemberId member = context.members.find(peer); answered && member.valid() && repair_.can_vouch_for_all())
    replica_->newcomer.on_equal(context, member, repairs_with_newcomer_);
}

void Spreading::after_repair(Context& context) {
  const MemberId peer = context.members.find(repair_.found().peer);
  const bool user_waits = repair_.command().value != 0 && repair_.found().differs;
  if ((repair_.holds_dead() || user_waits) && peer.valid()) replica_->tell_view(context, peer, true);
  // Other nodes may lack these entries, too, and no rumor carries them. But if the peer refuses ours, hurrying
  // would only repeat this comparison, as fast as the network allows.
  const KvRepair& found = repair_.found();
  const bool was_in_vain = found.differs && found.received == 0 && found.dropped == 0;
  // Under a steady load, each comparison finds writes that are on their way. Hurrying would then never end.
  const bool is_steady_load =
      heard_rumor_at_ != Time{} &&
      context.now.steady - heard_rumor_at_ < kRumorIntervals * context.config.swim.gossip_interval;
  const bool found_only_rumors =
      !std::exchange(has_got_unrumored_, false) && found.dropped == 0 && found.sent <= kRumoredRecordsMax;
  const bool others_may_lack = repair_.differed() && !was_in_vain && !(is_steady_load && found_only_rumors);
  if (others_may_lack || repair_.doubts_anew() || repair_.has_got_proofs()) hurry(context);
  // A full writer is believed about the writes that are gone, and needs no proofs.
  const bool is_open = repair_.is_peer_limited() && (found.differs || !repair_.claims().empty());
  if (is_open && context.now.steady >= next_full_writer_ && prefer_full_writer(context)) {
    next_full_writer_ = context.after(context.config.state.sync_interval);
    replica_->tell_view(context, picked_.front(), false, true);
  }
  warn_of_unproven(context);
}

void Spreading::warn_of_unproven(Context& context) {
  const KvRepair& found = repair_.found();
  // Once may be chance: the certificate of a new writer can come after its write.
  if (found.unproven == 0) return;
  const bool is_first_time = std::exchange(unproven_, repair_.first_refusal()) != repair_.first_refusal();
  if (is_first_time || context.now.steady < next_warning_) return;
  next_warning_ = context.after(kUnprovenWarningPause);
  const std::string others =
      found.unproven == 1 ? "" : "; it refuses " + std::to_string(found.unproven) + " entries in all";
  context.out.notify(
      {context.now, Warning{found.first_unproven + others + "; repeat what is wanted on a member that may"}});
}

}  // namespace hearsay::services::kv
