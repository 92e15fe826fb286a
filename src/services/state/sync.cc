#include "services/state/sync.h"

#include <algorithm>

#include "membership/broadcast/peer_picker.h"
#include "membership/component/stopped.h"
#include "services/service.h"
#include "services/state/proof.h"
#include "wire/state.h"

namespace hearsay::services {

using component::Context;
using component::Origin;
using state::is_newer;

namespace {

// Pauses between two refusals that we send to owners, and between two warnings that our own values are refused.
constexpr Duration kRefusalPause = std::chrono::seconds(1);
constexpr Duration kWarningPause = std::chrono::minutes(1);
// Each member hashes all of our values for each signature, so large ones are signed less often.
constexpr Duration kSignPausePerByte = std::chrono::nanoseconds(200);
constexpr std::size_t kHeadBytes = 3;  // of a user message: memberlist's type and ours
constexpr const char* kNoRoomForValues =
    "this member has no room for the services and values of another, so its answers are incomplete: raise "
    "state.total_bytes_max and reload";

state::Limits limits_of(const Config& config) {
  return {config.state.node_bytes_max, config.state.total_bytes_max};
}

std::string_view self_name(const Context& context) { return context.members.name(context.members.self()); }

// The instances of a suspect that is paused, restarts or has crashed are out. A new member has not heard why, and
// would hand them out. So it gets the values of such a member when that runs again.
bool is_withheld(const Context& context, std::string_view owner, const wire::StateDigest& theirs) {
  const table::MemberTable& members = context.members;
  const MemberId id = theirs.version == 0 ? members.find(owner) : MemberId{};
  return id.valid() && members.row(id).verdict == table::Verdict::suspect &&
         component::seems_stopped(members, context.now.steady, id);
}

}  // namespace

StateSync::StateSync(base::Rng rng, const Config& config)
    : rng_(rng),
      store_(config.name, {config.first_generation, static_cast<std::uint32_t>(rng_.next())}, limits_of(config)),
      watch_(rng.fork("watch")),
      greeting_rng_(rng.fork("greetings")),
      age_(config.state.tombstone_age) {}

void StateSync::configure(const Config& config) {
  store_.set_limits(limits_of(config));
  age_ = config.state.tombstone_age;
}

// ---- our own values ----

void StateSync::on_command(Context& context, CommandId id, const WriteState& command) {
  if (command.writes.empty())
    return refuse(context, id, {Errc::invalid_argument, "nothing is to be written", "name at least one key"});
  const std::uint64_t before = store_.own().version();
  const auto written = store_.write(context.now.steady, command.writes, command.urgent);
  if (!written) return refuse(context, id, written.error());
  if (store_.own().version() > before) spread(context, before);
  if (id.value == 0) return;
  const std::vector<std::string> no_key(command.brief ? 1 : 0);  // no value has the empty key
  done<WriteState>(context, id, store_.read(*store_.find(store_.self()), context.now.steady, no_key));
}

void StateSync::spread(Context& context, std::uint64_t since) {
  const auto& own = store_.own();
  keys_.clear();
  for (auto at = own.entries().upper_bound(since); at != own.entries().end(); ++at) keys_.push_back(at->second.key);
  std::erase(keys_, state::kProofKey);
  note(context, self_name(context), keys_);
  wake(context);
  if (context.keys == nullptr) return gossip(context, since);
  unsigned_since_ = std::min(since, unsigned_since_.value_or(since));
  if (context.now.steady >= sign_at_) sign(context);
}

void StateSync::sign(Context& context) {
  if (!unsigned_since_) return;
  const auto& own = store_.own();
  store_.put_proof(
      context.now.steady,
      context.keys->prove(trust::Purpose::state, state::signed_part(*context.keys, own, own.version() + 1)));
  sign_at_ = context.after(kSignPausePerByte * static_cast<std::int64_t>(own.bytes()));
  gossip(context, *std::exchange(unsigned_since_, std::nullopt));
}

void StateSync::on_identities_changed(Context& context) {
  if (context.keys == nullptr || context.keys->own_certificate() == nullptr) return;
  const auto& own = store_.own();
  if (!own.empty() && context.keys->author(own.proof()) != context.keys->own_certificate())
    spread(context, own.version());
}

void StateSync::gossip(Context& context, std::uint64_t since) {
  // A rumor replaces the one before it, here and on the way. Those who have missed that one could not use this.
  const bool replaces = context.rumors.pending(broadcast::RumorClass::urgent, self_name(context));
  if (replaces && rumor_since_ < since && try_rumor(context, rumor_since_)) return;
  rumor_since_ = since;
  if (try_rumor(context, since)) return;
  eager_ = kEager;
  tick_ = std::min(tick_, context.after(context.config.state.sync_interval / kEagerPart));
}

bool StateSync::try_rumor(Context& context, std::uint64_t since) {
  const auto& own = store_.own();
  std::size_t bytes = 0;
  for (auto at = own.entries().rbegin(); at != own.entries().rend(); ++at) {
    bytes += bytes_of(at->second);
    if (at->first <= since && bytes > kRumorBytesAim) {
      since = at->first;  // the versions in between were overwritten, so nobody needs their rumors
      break;
    }
    since = std::min(since, at->first - 1);
  }
  wire::StateDigest known{store_.self(), own.epoch(), std::max(since, own.floor()), 0};
  if (since == 0 || known.version >= own.version()) known = {};
  wire::StateDeltas rumor;
  rumor.fresh = true;
  rumor.deltas.emplace_back();
  wire::StateDelta& delta = rumor.deltas[0];
  const std::size_t room = context.rumors.message_bytes_max() - kHeadBytes - 3;
  if (!own.make_delta(self_name(context), known, context.now.steady, room, delta) || delta.to < own.version())
    return false;
  encoded_.clear();
  base::ByteWriter out(encoded_);
  wire::encode(out, rumor);
  // These may be the last values of this run. Others pass them on as ordinary rumors.
  context.rumors.push(broadcast::RumorClass::urgent, broadcast::Audience::hearsay, self_name(context), encoded_);
  return true;
}

bool StateSync::outbid(Context& context, const wire::StateDigest& known) {
  // Peers accept a generation that is higher by up to this much. Within a second they have received ours.
  if (!pace_.allows(context.now.steady, store_.own().epoch().generation, known.epoch.generation,
                    state::kGenerationJumpMax - 1)) {
    context.counters.add(Count::dropped_generation);
    return false;
  }
  switch (store_.outbid(context.now.steady, known)) {
    case state::Store::Former::none:
      return false;
    case state::Store::Former::absurd:
      context.counters.add(Count::dropped_generation);
      return false;
    case state::Store::Former::outbid:
      context.counters.add(Count::state_lives);
      spread(context, 0);
      return true;
  }
  return false;
}

// ---- comparing ----

void StateSync::wake(const Context& context) {
  if (store_.empty()) return;
  const Duration interval = context.config.state.sync_interval;
  tick_ = tick_ == kNever ? context.after(rng_.within(interval)) : std::min(tick_, context.after(interval));
}

Duration StateSync::next_pause(const Context& context) {
  const Duration interval = context.config.state.sync_interval;
  const Duration pause = pauses_.next(interval, store_.hash());
  if (eager_ == 0) return pause;
  --eager_;
  return interval / kEagerPart;
}

void StateSync::on_time(Context& context) {
  const Time now = context.now.steady;
  if (now >= store_.next_deadline(age_)) {
    const std::uint64_t before = store_.own().version();
    if (store_.expire(now)) spread(context, before);
    store_.collect(now, age_);
  }
  if (now >= sign_at_) sign(context);
  if (now >= notice_) tell_application(context);
  watch_.on_time(context, store_);
  greetings_.on_time(context, [&](MemberId member) {
    if (context.members.row(member).keeps_state) tell_hash(context, member);
  });
  if (now >= piece_) {
    piece_ = kNever;
    fetch(context, fetch_from_);
  }
  if (now < tick_) return;
  // In a busy cluster, a comparison mostly finds what rumors are about to bring.
  const bool passes_over = eager_ == 0 && context.rumors.is_announcing() && passed_over_ < kPassedOverMax;
  passed_over_ = passes_over ? passed_over_ + 1 : 0;
  tick_ = store_.empty() ? kNever : context.after(next_pause(context));
  if (tick_ != kNever && !passes_over && table::is_up(context.members.self_row().verdict)) compare(context);
}

Time StateSync::next_deadline() const {
  return first_of(tick_, notice_, unsigned_since_ ? sign_at_ : kNever, piece_, greetings_.next_deadline(),
                  store_.next_deadline(age_), watch_.next_deadline());
}

void StateSync::compare(Context& context) {
  broadcast::pick_peers(
      context.members, rng_, 1,
      [](MemberId, const table::Row& row) { return table::is_up(row.verdict) && row.keeps_state; }, picked_);
  if (picked_.empty()) return;
  context.counters.add(Count::state_comparisons);
  tell_hash(context, picked_[0]);
}

void StateSync::tell_hash(Context& context, MemberId peer) {
  context.out.send_bare(component::peer_of(context.members, peer),
                        wire::StateHash{self_name(context), store_.hash(), {}});
}

bool StateSync::may_answer(Context& context) {
  if (answers_.spend(context.now.steady)) return true;
  context.counters.add(Count::dropped_output_limit);
  return false;
}

std::size_t StateSync::digests_max(const Context& context) const {
  return (context.rumors.message_bytes_max() - kHeadBytes - kNameBytesMax - 22) / wire::kStateDigestBytes;
}

void StateSync::on_message(Context& context, MemberId sender, const wire::StateHash& theirs) {
  if (theirs.hash == store_.hash())
    watch_.on_held(context, store_, sender, store_.own().epoch(), store_.own().version());
  if (theirs.hash == store_.hash()) return;
  pauses_.start_again();
  wake(context);
  if (!may_answer(context)) return;
  if (theirs.buckets.empty()) {
    if (store_.counted() <= digests_max(context)) return ask(context, sender, 0, UINT64_MAX);
    wire::StateHash mine{self_name(context), store_.hash(), {}};
    mine.buckets.assign(store_.buckets().begin(), store_.buckets().end());
    context.out.send_bare(component::peer_of(context.members, sender), mine);
    return;
  }
  // Begins with a random range, so that each one is checked after some time, even if there are many.
  const std::size_t first = rng_.bounded(wire::kStateBuckets);
  std::size_t asked = 0;
  for (std::size_t i = 0; i < wire::kStateBuckets && asked < kRangesAskedMax; ++i) {
    const std::size_t bucket = (first + i) % wire::kStateBuckets;
    if (theirs.buckets[bucket] == store_.buckets()[bucket]) continue;
    const std::uint64_t low = std::uint64_t{bucket} << 59;
    ask(context, sender, low, low + ((std::uint64_t{1} << 59) - 1));
    ++asked;
  }
}

void StateSync::ask(Context& context, MemberId peer, std::uint64_t first, std::uint64_t last) {
  wire::StateDigests mine{self_name(context), first, last, true, {}};
  const auto& owners = store_.owners();
  for (auto at = owners.lower_bound(first); at != owners.end() && at->first <= last; ++at) {
    const auto& [id, owner] = *at;
    if (owner.counted && !owner.state.empty()) mine.digests.push_back(owner.state.digest(id));
  }
  if (const std::size_t fit = digests_max(context); mine.digests.size() > fit) {
    const std::size_t from = rng_.bounded(mine.digests.size() - fit + 1);
    const auto begin = mine.digests.begin() + static_cast<std::ptrdiff_t>(from);
    if (from > 0) mine.first = begin->owner;
    if (from + fit < mine.digests.size()) mine.last = (begin + static_cast<std::ptrdiff_t>(fit) - 1)->owner;
    mine.digests.assign(begin, begin + static_cast<std::ptrdiff_t>(fit));
  }
  context.out.send_bare(component::peer_of(context.members, peer), mine);
}

template <class F>
void StateSync::each_pair(const wire::StateDigests& theirs, F f) const {
  const auto& owners = store_.owners();
  auto mine = owners.lower_bound(theirs.first);
  auto listed = theirs.digests.begin();
  const auto in_range = [&] { return mine != owners.end() && mine->first <= theirs.last; };
  while (in_range() || listed != theirs.digests.end()) {
    const bool own_next = in_range() && (listed == theirs.digests.end() || mine->first <= listed->owner);
    const bool both = own_next && listed != theirs.digests.end() && mine->first == listed->owner;
    if (both) {
      f(&mine->second, mine->second.state.digest(mine->first), *listed);
    } else if (own_next) {
      f(&mine->second, mine->second.state.digest(mine->first), wire::StateDigest{mine->first, {}, 0, 0});
    } else {
      f(nullptr, wire::StateDigest{listed->owner, {}, 0, 0}, *listed);
    }
    if (!own_next || both) ++listed;
    if (own_next) ++mine;
  }
}

void StateSync::on_message(Context& context, MemberId sender, const wire::StateDigests& theirs) {
  if (!may_answer(context)) return;
  for (const auto& digest : theirs.digests) {
    if (digest.owner != store_.self()) continue;
    watch_.on_held(context, store_, sender, digest.epoch, digest.version);
    outbid(context, digest);
  }
  sign(context);
  std::vector<wire::StateDigest> lacking;
  wire::StateDigests wanted{self_name(context), theirs.first, theirs.last, false, {}};
  each_pair(theirs, [&](const state::Store::Owner* owner, const wire::StateDigest& mine,
                        const wire::StateDigest& known) {
    // A list of requested owners is complete.
    const bool listed = known.epoch.generation > 0;
    const bool told = owner != nullptr && !owner->state.empty() && (theirs.ask ? owner->counted || listed : true);
    if (told && is_newer(mine, known)) {
      if (theirs.ask || std::ranges::contains(theirs.digests, mine.owner, &wire::StateDigest::owner))
        lacking.push_back(known);
    } else if (theirs.ask && listed && is_newer(known, mine) && wanted.digests.size() < digests_max(context)) {
      wanted.digests.push_back(mine);
    }
  });
  if (!lacking.empty()) tell(context, sender, lacking);
  if (!wanted.digests.empty()) context.out.send_bare(component::peer_of(context.members, sender), wanted);
}

void StateSync::tell(Context& context, MemberId peer, const std::vector<wire::StateDigest>& theirs) {
  const std::size_t room = context.rumors.message_bytes_max() - kHeadBytes - 3;
  const component::Peer to = component::peer_of(context.members, peer);
  wire::StateDeltas packet;
  std::size_t used = 0;
  std::size_t packets = 0;
  const auto flush = [&] {
    if (packet.deltas.empty() && !packet.more) return;
    context.out.send_bare(to, packet);
    ++packets;
    packet.deltas.clear();
    used = 0;
  };
  for (const auto& known : theirs) {
    const auto* owner = store_.find(known.owner);
    if (is_withheld(context, owner->name, known)) continue;
    const auto fits = [&](wire::StateDelta& delta) {
      return owner->state.make_delta(owner->name, known, context.now.steady, room - used, delta);
    };
    wire::StateDelta delta;
    bool fit = fits(delta);
    if ((!fit || delta.to < owner->state.version()) && used > 0 && packets + 1 < kDeltaPacketsMax) {
      flush();
      fit = fits(delta);
    }
    packet.more = packet.more || !fit || delta.to < owner->state.version();
    if (!fit) continue;
    note_sent(context, owner->name, known, peer);
    used += wire::encoded_bytes(delta);
    packet.deltas.push_back(std::move(delta));
  }
  flush();
}

// ---- values of other nodes ----

bool StateSync::take(Context& context, const wire::StateDelta& delta) {
  const MemberId member = context.members.find(delta.owner);
  if (!member.valid()) {
    context.counters.add(Count::dropped_state_owner);
    return false;
  }
  if (context.members.is_self(member)) {
    outbid(context, {store_.self(), delta.epoch, delta.to, delta.floor});
    return false;
  }
  if (context.keys != nullptr) {
    const auto* owner = store_.find(delta.owner);
    const state::OwnerState none;
    const state::OwnerState& known = owner == nullptr ? none : owner->state;
    if (known.judge(delta) == state::Applied::news &&
        !state::is_proven(*context.keys, context.now.steady, known, delta))
      return false;
  }
  keys_.clear();
  const bool up = table::is_up(context.members.row(member).verdict);
  if (!up && store_.find(delta.owner) == nullptr && has_made_room_) return false;  // late news of dropped values
  switch (store_.apply(context.now.steady, delta, up, keys_)) {
    case state::Store::Taken::news:
      break;
    case state::Store::Taken::stale:
      return false;
    case state::Store::Taken::gap:  // the missing part arrives soon
      eager_ = std::max(eager_, 1u);
      wake(context);
      return false;
    case state::Store::Taken::absurd:
      context.counters.add(Count::dropped_generation);
      tell_refused(context, member, delta.epoch.generation);
      return false;
    case state::Store::Taken::too_large:
      context.counters.add(Count::dropped_state_limit);
      return false;
    case state::Store::Taken::no_room:
      context.counters.add(Count::dropped_state_limit);
      if (up && refused_for_room_.empty()) context.out.notify({context.now, Warning{kNoRoomForValues}});
      if (up) note_no_room(delta);
      make_room(context);
      return false;
  }
  if (const auto refused = refused_for_room_.find(delta.owner);
      refused != refused_for_room_.end() && !is_newer(refused->second, {0, delta.epoch, delta.to, 0}))
    refused_for_room_.erase(refused);
  context.counters.add(Count::state_news);
  wake(context);
  std::erase(keys_, state::kProofKey);
  note(context, delta.owner, keys_);
  watch_.on_news(context, store_, delta.owner);
  return true;
}

void StateSync::note_no_room(const wire::StateDelta& delta) {
  const wire::StateDigest refused{0, delta.epoch, delta.to, 0};
  wire::StateDigest& latest = refused_for_room_[std::string(delta.owner)];
  if (is_newer(refused, latest)) latest = refused;
}

void StateSync::tell_refused(Context& context, MemberId owner, std::uint32_t generation) {
  if (refused_ != Time{} && context.now.steady - refused_ < kRefusalPause) return;
  refused_ = context.now.steady;
  const auto* known = store_.find(context.members.name(owner));
  context.out.send_bare(
      component::peer_of(context.members, owner),
      wire::StateRefused{self_name(context), generation, known == nullptr ? 0 : known->state.epoch().generation});
}

void StateSync::on_message(Context& context, MemberId sender, const wire::StateRefused& refused) {
  const std::uint32_t generation = store_.own().epoch().generation;
  if (refused.told != generation) return;  // from an earlier run
  if (warned_ != Time{} && context.now.steady - warned_ < kWarningPause) return;
  warned_ = context.now.steady;
  context.out.notify(
      {context.now,
       Warning{std::string(context.members.name(sender)) + " does not believe what this node says about itself: " +
               "the generation of its state, " + std::to_string(generation) + ", is more than 2^20 above " +
               std::to_string(refused.known) + ", the highest known; stop it, run `hearsay " +
               "repair-generation DIR` with its data directory, and start it again"}});
}

void StateSync::on_message(Context& context, const Origin& origin, const wire::StateDeltas& deltas) {
  const bool fetched = origin.is_stream() && origin.stream == fetch_;
  if (origin.is_stream() ? !fetched : !component::vouches(context, origin)) {
    context.counters.add(Count::dropped_unexpected);
    return;
  }
  std::uint32_t members = 0;
  std::uint64_t bytes = 0;
  for (const auto& delta : deltas.deltas) {
    const bool taken = take(context, delta);
    if (fetched && copies_from_ && !holds(context, delta)) skipped_.add(state::owner_hash(delta.owner));
    if (fetched && taken) {
      ++members;
      for (const auto& entry : delta.entries) bytes += state::bytes_of(entry);
    }
    if (taken && deltas.fresh && deltas.deltas.size() == 1)
      context.rumors.push(broadcast::RumorClass::state, broadcast::Audience::hearsay, delta.owner, origin.verbatim);
  }
  if (fetched) return on_piece(context, deltas, members, bytes);
  if (deltas.more && piece_ == kNever && context.members.is_known_address(origin.from)) fetch(context, origin.from);
}

// ---- complete transfers; sync_fetch.cc has the side that asks ----

bool StateSync::on_request(Context& context, const Origin& origin, const wire::StateDigests& theirs) {
  if (!component::vouches(context, origin) || !transfers_.spend(context.now.steady)) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  const MemberId peer = context.members.find(theirs.sender);
  sign(context);
  wire::StateDeltas answer;
  const std::size_t bytes_max = std::min<std::size_t>(kBulkBytesMax, context.config.limits.stream_bytes_max / 2);
  const std::size_t owners_max = context.keys != nullptr ? trust::kVerifiedAtOnce : UINT16_MAX;
  std::size_t used = 0;
  each_pair(theirs, [&](const state::Store::Owner* owner, const wire::StateDigest& mine,
                        const wire::StateDigest& known) {
    if (owner == nullptr || !owner->counted || owner->state.empty() || !is_newer(mine, known)) return;
    if (is_withheld(context, owner->name, known)) return;
    wire::StateDelta delta;
    const bool fit = used < kPieceBytesAim && answer.deltas.size() < owners_max &&
                     owner->state.make_delta(owner->name, known, context.now.steady, bytes_max - used, delta);
    if (!fit || delta.to < owner->state.version()) {
      answer.more = true;
      ++answer.owners_left;
      answer.bytes_left +=
          owner->state.delta_bytes(fit ? wire::StateDigest{mine.owner, delta.epoch, delta.to, delta.floor} : known);
    }
    if (!fit) return;
    note_sent(context, owner->name, known, peer);
    used += std::min(bytes_max - used, wire::encoded_bytes(delta));
    answer.deltas.push_back(std::move(delta));
  });
  encoded_.clear();
  base::ByteWriter out(encoded_);
  wire::encode(out, answer);
  context.out.answer(origin.stream, wire::OnStream{ByteView(encoded_).subspan(1)});
  return true;
}

// ---- members and the application ----

void StateSync::on_outcome(Context& context, const component::Outcome& outcome) {
  watch_.on_outcome(outcome);
  if (!outcome.accepted()) return;
  // A new member without values never starts a comparison. The same is true for one that has restarted.
  const bool may_know_nothing =
      outcome.what == MemberChange::What::joined || outcome.what == MemberChange::What::restarted;
  if (may_know_nothing && !store_.empty()) greetings_.welcome(context, greeting_rng_, outcome.member);
  std::erase_if(refused_for_room_, [&](const auto& refused) {
    const MemberId owner = context.members.find(refused.first);
    return !owner.valid() || !table::is_up(context.members.row(owner).verdict);
  });
  if (store_.owners().size() == 1) return;
  const std::uint64_t before = store_.hash();
  if (context.members.contains(outcome.member)) {
    store_.count(context.members.name(outcome.member), table::is_up(context.members.row(outcome.member).verdict));
  } else if (const auto* forget = std::get_if<table::ForgetClaim>(&outcome.claim->body)) {
    store_.forget(forget->name);
    changed_.erase(forget->name);
  }
  const bool may_have_been_withheld = outcome.what == MemberChange::What::refuted;
  if (store_.hash() == before && !may_know_nothing && !may_have_been_withheld) return;
  pauses_.start_again();
  wake(context);
}

void StateSync::make_room(Context& context) {
  if (store_.bytes() + state::kOwnerBytesMax <= store_.limits().total_bytes_max) return;
  std::vector<NodeState> down;
  for (const auto& [id, owner] : store_.owners()) {
    if (!owner.counted) down.push_back(store_.read(owner, context.now.steady));
  }
  for (const NodeState& state : down) {
    std::vector<std::string> keys;
    for (const StateItem& item : state.items) keys.push_back(item.key);
    store_.forget(state.member);
    note(context, state.member, keys);
    // Now, because later there is no owner to report on.
    if (auto changed = changed_.extract(state.member)) {
      context.out.notify({context.now, StateChanged{state.member, state.generation, state.version,
                                                    changed.mapped().keys.take(), changed.mapped().more}});
    }
  }
  if (down.empty()) return;
  has_made_room_ = true;
  wake(context);
}

void StateSync::note(Context& context, std::string_view owner, const std::vector<std::string>& keys) {
  if (keys.empty()) return;
  if (registry_ != nullptr) registry_->on_published(context, owner, keys);
  Changed& changed = changed_[std::string(owner)];
  for (const auto& key : keys) {
    if (!changed.keys.add(key)) changed.more = true;
  }
  if (notice_ == kNever) notice_ = context.after(kNoticePause);
}

void StateSync::note_sent(Context& context, std::string_view owner, const wire::StateDigest& known, MemberId peer) {
  if (registry_ != nullptr && known.version == 0 && peer.valid()) registry_->on_first_values(context, owner, peer);
}

void StateSync::tell_application(Context& context) {
  notice_ = kNever;
  for (auto& [name, changed] : changed_) {
    const auto* owner = store_.find(name);
    if (owner == nullptr) continue;
    context.out.notify({context.now, StateChanged{name, owner->state.epoch().generation, owner->state.version(),
                                                  changed.keys.take(), changed.more}});
  }
  changed_.clear();
}

}  // namespace hearsay::services
