#include "membership/heartbeat/heartbeat_table.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "membership/component/ephemeral.h"
#include "membership/component/own_facts.h"
#include "wire/crash.h"

namespace hearsay::heartbeat {

using component::Context;
using component::Origin;
using table::Verdict;

namespace {

// Without this pause, two nodes with one name would outbid each other endlessly.
constexpr Duration kRenewPause = std::chrono::seconds(2);

component::Peer peer_at(const Address& address) { return {address, true, broadcast::Audience::hearsay}; }

// Nobody would believe such a member's heartbeats, and it cannot know that unless it is told.
bool runs_in_ended_generation(const Received& told, const Held& held) {
  if (!told.first_hand || told.left) return false;
  if (told.generation != held.generation) return told.generation < held.generation;
  const bool counts_anew = !table::is_up(held.verdict) && told.heartbeat < held.heartbeat;
  return held.verdict == Verdict::left || counts_anew;
}

// Whether a leave within the generation that we hold is news.
bool ends_held_generation(const Received& told, const Held& held) {
  if (held.verdict == Verdict::left) return false;
  // The node that ran `force-leave` may have missed the failed member's last heartbeats.
  return !table::is_up(held.verdict) || told.heartbeat >= held.heartbeat;
}

}  // namespace

Ruling rule(const Received& told, const Held& held) {
  if (runs_in_ended_generation(told, held)) return Ruling::tell_it;
  if (told.generation < held.generation) return Ruling::stale;
  const bool down = !table::is_up(held.verdict);
  const bool new_life = told.generation > held.generation;
  if (told.left) return new_life || ends_held_generation(told, held) ? Ruling::left : Ruling::stale;
  // A leave is final for its generation, whatever counters are still on their way.
  if (!new_life && held.verdict == Verdict::left) return Ruling::stale;
  // A node that lost its disk counts its facts anew. So after the end of a run, another address is news by itself.
  const bool moved = down && told.first_hand && told.elsewhere;
  const bool newer_facts = new_life || told.facts > held.facts || moved;
  if (!newer_facts && told.heartbeat <= held.heartbeat) return Ruling::stale;
  // Others may pass on counters from before the failure, so only the member itself can show that it is back.
  if (down && !told.first_hand) return new_life && !told.has_facts ? Ruling::want_facts : Ruling::ask_first;
  if (newer_facts) return told.has_facts ? Ruling::facts : Ruling::want_facts;
  return Ruling::counter;
}

bool take_sequence(Window& window, Incarnation life, std::uint64_t sequence) {
  if (life.value < window.life) return false;
  if (life.value > window.life) {
    window.life = life.value;
    window.top = sequence;
    window.before = 0;
    return true;
  }
  if (sequence > window.top) {
    const std::uint64_t ahead = sequence - window.top;
    // Bit k stands for the sequence k + 1 below the top; the old top becomes one of them.
    window.before = ahead > 64 ? 0 : (ahead == 64 ? 0 : window.before << ahead) | 1ull << (ahead - 1);
    window.top = sequence;
    return true;
  }
  const std::uint64_t behind = window.top - sequence;
  if (behind == 0 || behind > 64) return false;
  const std::uint64_t bit = 1ull << (behind - 1);
  if ((window.before & bit) != 0) return false;
  window.before |= bit;
  return true;
}

void HeartbeatTable::announce(Context& context, Incarnation generation) {
  component::announce(context, generation, meta_);
}

void HeartbeatTable::beat(Context& context) {
  ++heartbeat_;
  echoes_ = 0;
  context.members.heard_from(context.members.self(), context.now.steady);
  std::erase_if(newcomers_, [&](const Newcomer& newcomer) {
    if (newcomer.tries < kNewcomerTries) return false;
    context.counters.add(Count::dropped_newcomers);
    if (newcomer.joins_from.valid() && context.admission != nullptr)
      context.admission->unreached(context.now, context.out, newcomer.name, newcomer.address, newcomer.joins_from);
    return true;
  });
  for (Newcomer& newcomer : newcomers_) ask_newcomer(context, newcomer);
  if (!waiting_.empty()) ask_waiting(context);
  forgotten_.drop_old(context);
  expired_.drop_old(context);
  forget_silent(context);
}

void HeartbeatTable::ask_waiting(Context& context) {
  std::vector<Waiting> waiting;
  waiting.swap(waiting_);
  for (const Waiting& waiter : waiting) {
    if (!context.members.contains(waiter.member)) continue;
    at(waiter.member).waits = false;
    if (!table::is_up(context.members.row(waiter.member).verdict)) ask(context, waiter.member, waiter.there);
  }
}

void HeartbeatTable::check_newcomer(Context& context, std::string_view name, const Address& address,
                                    const Address& joins_from) {
  if (!address.valid() || address.port == 0) return;
  const auto waiting = std::ranges::find(newcomers_, address, &Newcomer::address);
  if (waiting != newcomers_.end()) {
    if (joins_from.valid()) waiting->joins_from = joins_from;
    return;
  }
  if (newcomers_.size() >= kNewcomersMax) {
    context.counters.add(Count::dropped_newcomers);
    return;
  }
  ask_newcomer(context,
               newcomers_.emplace_back(Newcomer{address, std::string(name), rng_.next() | 1, 0, joins_from}));
}

void HeartbeatTable::ask_newcomer(Context& context, Newcomer& newcomer) {
  ++newcomer.tries;
  wire::Heartbeat& echo = begin(context, wire::HearsayType::echo);
  echo.number = newcomer.number;
  context.out.send_bare(peer_at(newcomer.address), echo);
}

void HeartbeatTable::say_farewell_to_newcomers(Context& context) const {
  if (!context.config.crash.watch) return;
  const std::string& self = context.config.name;
  const wire::Excuse farewell{self, self, Incarnation{context.members.self_row().incarnation}, true};
  for (const Newcomer& newcomer : newcomers_) {
    if (newcomer.joins_from.valid()) context.out.send_bare(peer_at(newcomer.address), farewell);
  }
}

bool HeartbeatTable::is_answer(const Origin& origin, const wire::Heartbeat& message) {
  if (message.type != wire::HearsayType::echo_reply) return false;
  return std::erase_if(newcomers_, [&](const Newcomer& newcomer) {
           return newcomer.address == origin.from && newcomer.name == message.sender &&
                  newcomer.number == message.number;
         }) > 0;
}

Beat& HeartbeatTable::at(MemberId id) {
  if (id.index >= beats_.size()) {
    beats_.resize(id.index + 1);
    reuse_.resize(id.index + 1, UINT32_MAX);
  }
  if (reuse_[id.index] != id.reuse) {
    beats_[id.index] = {};
    reuse_[id.index] = id.reuse;
  }
  return beats_[id.index];
}

void HeartbeatTable::on_pause(Time now, Duration length) {
  // Packets that waited in the socket were processed first, so `last` may be now.
  for (Beat& beat : beats_) beat.last = std::min(now, beat.last + length);
}

wire::Heartbeat& HeartbeatTable::begin(const Context& context, wire::HearsayType type) {
  message_.clear();
  message_.type = type;
  message_.sender = context.config.name;
  message_.generation = Incarnation{context.members.self_row().incarnation};
  // Starts at the wall clock's time, so that a node that lost its memory goes on above what it sent before.
  // Otherwise recordings of that would count as newer.
  if (sequence_ == 0)
    sequence_ = static_cast<std::uint64_t>(context.now.wall.time_since_epoch() / std::chrono::milliseconds(1));
  message_.sequence = ++sequence_;
  return message_;
}

wire::HeartbeatEntry HeartbeatTable::entry(const Context& context, MemberId id, bool with_facts) {
  const auto& members = context.members;
  const auto& row = members.row(id);
  wire::HeartbeatEntry entry;
  entry.name = members.name(id);
  entry.generation = Incarnation{row.incarnation};
  entry.heartbeat = members.is_self(id) ? heartbeat_ : at(id).heartbeat;
  entry.facts = members.is_self(id) ? facts_ : at(id).facts;
  entry.left = row.verdict == Verdict::left;
  if (!with_facts) return entry;
  entry.has_facts = true;
  entry.addr = members.addr(id);
  entry.port = row.port;
  entry.vsn = row.versions;
  entry.meta = members.meta(id);
  return entry;
}

bool HeartbeatTable::is_told(const Context& context, MemberId id) {
  const auto& row = context.members.row(id);
  // A suspect that has found no majority must not return to those that have had one, and have forgotten it.
  if (row.verdict == Verdict::suspect)
    return context.now.steady - row.verdict_since < context.config.serf.forget_after / 2;
  if (table::is_up(row.verdict)) return true;
  return row.verdict == Verdict::left &&
         context.now.steady - row.verdict_since <= context.config.swim.gossip_to_the_dead;
}

std::size_t HeartbeatTable::room_in(const wire::Heartbeat& message) const {
  const std::size_t used = wire::kHeartbeatFrameBytes + message.sender.size() + 4 * wire::kHeartbeatSectionBytes;
  return message_bytes_max_ > used ? message_bytes_max_ - used : 0;
}

void HeartbeatTable::hear(Context& context, const Origin& origin, const wire::Heartbeat& message) {
  wants_.clear();
  for (const auto& told : message.forgotten) hear_forgotten(context, origin, message.sender, told);
  for (const auto& entry : message.entries) hear_one(context, origin, message, entry);
}

void HeartbeatTable::forget(Context& context, std::string_view name, Incarnation generation) {
  forgotten_.add(context, {name, generation, true});
  submit_forget(context, name, Evidence::Source::command);
}

void HeartbeatTable::on_outcome(const Context& context, const component::Outcome& outcome) {
  const auto* forget = std::get_if<table::ForgetClaim>(&outcome.claim->body);
  if (forget == nullptr || !outcome.accepted()) return;
  (forget->prunes ? forgotten_ : expired_)
      .add(context, {forget->name, outcome.held, outcome.before == Status::left});
}

void HeartbeatTable::submit_forget(Context& context, std::string_view name, Evidence::Source source) {
  table::Claim claim{table::ForgetClaim{std::string(name)}, {}};
  claim.evidence.source = source;
  context.submit(std::move(claim));
}

void HeartbeatTable::hear_forgotten(Context& context, const Origin& origin, std::string_view sender,
                                    const wire::ForgottenMember& told) {
  if (told.name == context.config.name)
    return hear_of_self(context, origin, {told.name, told.generation, 0, 0, true});
  const MemberId id = context.members.find(told.name);
  const Incarnation held{id.valid() ? context.members.row(id).incarnation : 0};
  const auto authority = origin.answers_us() ? table::Authority::answer : table::Authority::anybody;
  if (!table::believable(told.generation, held, authority) || told.generation < held) return;
  if (!forgotten_.add(context, told) || !id.valid()) return;
  if (!table::is_up(context.members.row(id).verdict))
    return submit_forget(context, told.name, Evidence::Source::gossip);
  // An ephemeral member is also forgotten as soon as it fails. It may only be cut off, so that must not become a
  // leave.
  const bool has_failed = !told.has_left && component::is_ephemeral(context.members, id);
  table::Claim claim{table::DeadClaim{told.name, held, has_failed ? sender : told.name}, {}};
  if (has_failed) claim.evidence.accuser = sender;
  claim.evidence.heard_from = origin.from;
  claim.evidence.source = Evidence::Source::gossip;
  context.submit(std::move(claim));
}

void HeartbeatTable::forget_silent(Context& context) {
  for (const auto& record : forgotten_.all()) {
    const MemberId id = context.members.find(record.name);
    if (!id.valid() || table::is_up(context.members.row(id).verdict)) continue;
    if (context.members.row(id).incarnation > record.generation.value) continue;
    if (context.now.steady - at(id).last <= detector_.news().age) continue;
    submit_forget(context, record.name, Evidence::Source::gossip);
  }
}

void HeartbeatTable::tell_forgotten(Context& context, const Origin& origin, std::string_view name,
                                    Incarnation over) {
  if (origin.is_stream()) return;  // the answer on the stream tells it
  wire::Heartbeat& beats = begin(context, wire::HearsayType::beats);
  beats.entries.push_back({name, over, 0, 0, true});
  context.out.send(peer_at(origin.from), beats);
  // Without keys, it becomes a member when it answers, so it is asked again in the next round.
  const bool waits =
      std::ranges::any_of(newcomers_, [&](const Newcomer& newcomer) { return newcomer.address == origin.from; });
  if (!origin.sealed && !waits && newcomers_.size() < kNewcomersMax)
    newcomers_.push_back({origin.from, std::string(name), rng_.next() | 1, 0, {}});
}

void HeartbeatTable::tell_called_dead(Context& context, MemberId id, const Address& there) {
  wire::Heartbeat& beats = begin(context, wire::HearsayType::beats);
  beats.entries.push_back(
      {context.members.name(id), Incarnation{std::exchange(at(id).called_dead, 0u)}, 0, 0, true});
  context.out.send(peer_at(there), beats);
}

void HeartbeatTable::hear_one(Context& context, const Origin& origin, const wire::Heartbeat& message,
                              const wire::HeartbeatEntry& entry) {
  if (entry.name == context.config.name) return hear_of_self(context, origin, entry);
  const MemberId id = context.members.find(entry.name);
  table::Claim claim;
  claim.evidence.heard_from = origin.from;
  claim.evidence.source = origin.is_stream() ? Evidence::Source::push_pull : Evidence::Source::gossip;
  if (!id.valid()) return hear_of_unknown(context, origin, message, entry, std::move(claim));
  const auto& row = context.members.row(id);
  const Beat& held = at(id);
  const Address here = context.members.address(id);
  const Address there = entry.has_facts ? Address::from_ip(entry.addr, entry.port) : here;
  const bool first_hand =
      entry.name == message.sender && (origin.is_stream() ? same_ip(there, origin.from) : there == origin.from);
  if (first_hand) claim.evidence.source = Evidence::Source::first_hand;
  claim.authority = component::authority_of(origin, here);
  if (!table::believable(entry.generation, Incarnation{row.incarnation}, claim.authority)) {
    context.counters.add(Count::dropped_incarnation);
    if (first_hand || entry.name == message.sender) refuse(context, origin, id, entry.generation);
    return;
  }
  const Ruling ruling =
      rule({entry.generation, entry.heartbeat, entry.facts, entry.left, entry.has_facts, first_hand, there != here},
           {Incarnation{row.incarnation}, held.heartbeat, held.facts, row.verdict});
  const bool same_life = entry.generation.value == row.incarnation;
  if (first_hand) context.members.heard_from(id, context.now.steady);
  if (first_hand && !entry.left && entry.generation.value == held.called_dead) tell_called_dead(context, id, there);
  switch (ruling) {
    case Ruling::stale:
      return;
    case Ruling::left:
      claim.body = table::DeadClaim{entry.name, entry.generation, entry.name};
      context.submit(std::move(claim));
      at(id).heartbeat = std::max(same_life ? at(id).heartbeat : 0, entry.heartbeat);
      return;
    case Ruling::ask_first:
      // At an address where we know nobody, only an answer with our number counts.
      return there == here ? ask(context, id, here) : check_newcomer(context, entry.name, there);
    case Ruling::tell_it:
      return tell_owner(context, id, there);
    case Ruling::want_facts:
      wants_.push_back(entry.name);
      if (same_life && table::is_up(row.verdict)) take_counter(context, id, entry, std::move(claim));
      return;
    case Ruling::facts:
      return take_facts(context, origin, id, entry, std::move(claim));
    case Ruling::counter:
      return take_counter(context, id, entry, std::move(claim));
  }
}

void HeartbeatTable::hear_of_unknown(Context& context, const Origin& origin, const wire::Heartbeat& message,
                                     const wire::HeartbeatEntry& entry, table::Claim claim) {
  if (entry.left || entry.generation.value == 0) return;
  // Old gossip must not bring back a generation that the cluster has forgotten.
  if (const auto over = forgotten_.life_of(entry.name); over && entry.generation <= *over) {
    if (entry.name == message.sender) return tell_forgotten(context, origin, entry.name, *over);
    // The sender has missed it, and finds nobody who would share its suspicion.
    forgotten_.tell_again(context, entry.name);
    return;
  }
  if (!entry.has_facts) {
    wants_.push_back(entry.name);
    return;
  }
  // The sender may only be late with its verdict, so the member itself must answer.
  if (const auto last = expired_.life_of(entry.name);
      last && entry.generation <= *last && entry.name != message.sender)
    return check_newcomer(context, entry.name, Address::from_ip(entry.addr, entry.port));
  claim.trust = component::trust_in(context, origin);
  if (entry.name == message.sender && Address::from_ip(entry.addr, entry.port) == origin.from) {
    claim.evidence.source = Evidence::Source::first_hand;
    claim.trust = table::Trust::proven;  // we listen to a newcomer only after it has answered us
  }
  appear(context, std::move(claim), entry);
}

void HeartbeatTable::appear(Context& context, table::Claim claim, const wire::HeartbeatEntry& entry) {
  claim.body = table::AliveClaim{entry.name, entry.generation, entry.addr, entry.port, entry.meta, entry.vsn};
  const auto outcome = context.submit(std::move(claim));
  if (outcome.kind == component::Outcome::Kind::unverified)
    return check_newcomer(context, entry.name, Address::from_ip(entry.addr, entry.port));
  if (!outcome.accepted()) return;
  Beat& beat = at(outcome.member);
  beat.heartbeat = entry.heartbeat;
  beat.facts = entry.facts;
  beat.last = context.now.steady;
}

void HeartbeatTable::take_counter(Context& context, MemberId id, const wire::HeartbeatEntry& entry,
                                  table::Claim claim) {
  Beat& beat = at(id);
  const auto& row = context.members.row(id);
  if (entry.heartbeat > beat.heartbeat) {
    context.counters.add(Count::beats);
    if (table::is_up(row.verdict))
      add_arrival(beat.arrivals, context.now.steady - beat.last, context.config.heartbeat.phi_window);
    beat.heartbeat = entry.heartbeat;
    beat.last = context.now.steady;
    // By way of other members, a counter needs some rounds.
    const bool is_first_hand = same_place(claim.evidence.heard_from, context.members.address(id));
    const auto rounds = is_first_hand ? 0 : 4 + static_cast<int>(std::bit_width(context.members.up()));
    context.members.counter_rose(id, context.now.steady - rounds * context.config.heartbeat.interval);
  }
  if (row.verdict == Verdict::alive) return;
  claim.body = table::AliveClaim{context.members.name(id), Incarnation{row.incarnation},
                                 context.members.addr(id), row.port,
                                 context.members.meta(id), row.versions};
  context.submit(std::move(claim));
}

void HeartbeatTable::take_facts(Context& context, const Origin& origin, MemberId id,
                                const wire::HeartbeatEntry& entry, table::Claim claim) {
  const bool new_life = entry.generation.value > context.members.row(id).incarnation;
  claim.body = table::AliveClaim{entry.name, entry.generation, entry.addr, entry.port, entry.meta, entry.vsn};
  const auto outcome = context.submit(std::move(claim));
  if (outcome.absurd) refuse(context, origin, id, entry.generation);
  if (!outcome.accepted()) return;
  Beat& beat = at(id);
  if (new_life) {
    begin_life(context, id);
    beat.heartbeat = entry.heartbeat;
  } else if (entry.heartbeat > beat.heartbeat) {
    context.counters.add(Count::beats);
    add_arrival(beat.arrivals, context.now.steady - beat.last, context.config.heartbeat.phi_window);
    beat.heartbeat = entry.heartbeat;
    beat.last = context.now.steady;
  }
  beat.facts = entry.facts;
}

void HeartbeatTable::refute_stop(Context& context) {
  const Incarnation own{context.members.self_row().incarnation};
  hear_of_self(context, Origin{}, {context.config.name, own, 0, 0, true});
}

void HeartbeatTable::hear_of_self(Context& context, const Origin& origin, const wire::HeartbeatEntry& entry) {
  const auto& self = context.members.self_row();
  const bool elsewhere = entry.has_facts && Address::from_ip(entry.addr, entry.port) !=
                                                context.members.address(context.members.self());
  if (elsewhere && !entry.left) {
    table::Claim claim{
        table::AliveClaim{entry.name, entry.generation, entry.addr, entry.port, entry.meta, entry.vsn}, {}};
    claim.evidence.heard_from = origin.from;
    context.submit(std::move(claim));  // the table finds the conflict and reports it
    return;
  }
  if (!table::is_up(self.verdict)) return;
  const Incarnation own{self.incarnation};
  const bool former_life =
      entry.generation > own ||
      (entry.generation == own && (entry.heartbeat > heartbeat_ || entry.facts > facts_ || entry.left));
  if (!former_life) return;
  // Unless we asked, others can raise our generation only by less than our peers accept at once. So nobody can
  // drive it out of their reach.
  const std::uint32_t reach = origin.answers_us() ? table::kIncarnationClimb : table::kIncarnationStep / 4;
  const bool far = entry.generation > own && entry.generation.value - own.value > reach;
  doubted_ = far ? origin.from : Address{};
  if (entry.generation.value >= table::kIncarnationMax || (far && !origin.answers_us())) {
    context.counters.add(Count::dropped_incarnation);
    return;
  }
  if (renewed_ != Time{} && context.now.steady - renewed_ < kRenewPause) return;
  renewed_ = context.now.steady;
  context.counters.add(Count::generations_raised);
  // If that is higher than one answer may take us, we go on with the next one.
  announce(context, Incarnation{(far ? own.value + reach : entry.generation.value) + 1});
}

bool HeartbeatTable::was_asked(const Context& context, MemberId id) {
  const Time asked = at(id).asked;
  return asked != Time{} && context.now.steady - asked < context.config.heartbeat.interval;
}

bool HeartbeatTable::may_ask(Context& context, MemberId id) {
  if (was_asked(context, id)) return false;
  if (++echoes_ > kEchoesMax) {
    context.counters.add(Count::dropped_echoes);
    return false;
  }
  at(id).asked = context.now.steady;
  return true;
}

void HeartbeatTable::tell_owner(Context& context, MemberId id, const Address& there) {
  if (!may_ask(context, id)) return;
  wire::Heartbeat& beats = begin(context, wire::HearsayType::beats);
  beats.entries.push_back(entry(context, id, false));
  context.out.send(peer_at(there), beats);
}

void HeartbeatTable::tell_rival(Context& context, MemberId holder, const Address& rival) {
  if (context.members.is_self(holder) || !may_ask(context, holder)) return;
  wire::Heartbeat& beats = begin(context, wire::HearsayType::beats);
  beats.entries.push_back(entry(context, holder, true));
  context.out.send(peer_at(rival), beats);
}

void HeartbeatTable::ask(Context& context, MemberId id, const Address& there) {
  if (was_asked(context, id)) return;
  if (!may_ask(context, id)) {
    if (!std::exchange(at(id).waits, true)) waiting_.push_back({id, there});
    return;
  }
  context.counters.add(Count::echoes);
  if (there.valid() && there.port != 0) context.out.send(peer_at(there), begin(context, wire::HearsayType::echo));
}

void HeartbeatTable::refuse(Context& context, const Origin& origin, MemberId id, Incarnation generation) {
  if (was_asked(context, id)) return;
  at(id).asked = context.now.steady;
  const std::uint32_t known = context.members.row(id).incarnation;
  const std::string reason = "generation " + std::to_string(generation.value) + " is far above " +
                             std::to_string(known) +
                             ", the highest known; if this does not end, stop it, run `hearsay repair-generation " +
                             "DIR` with its data directory, and start it again";
  wire::Heartbeat& message = begin(context, wire::HearsayType::refused);
  message.reason = reason;
  context.out.send(peer_at(origin.from), message);
  message.reason = {};
}

}  // namespace hearsay::heartbeat
