#include "membership/join/moves.h"

#include <algorithm>

#include "wire/refusal.h"

namespace hearsay::join {

using component::Context;
using component::Origin;
using component::Outcome;
using table::AddressRuling;

namespace {
constexpr std::size_t kToldMax = 64;
constexpr Duration kToldPause = std::chrono::seconds(10);

AddressRuling ruling(const Context& context, MemberId holder, const table::AliveClaim& claim) {
  return context.members.ruling(context.now.steady, holder, claim.addr, claim.port);
}

// The holder is up in another zone, which the newcomer is not in.
bool is_held_afar(const Context& context, MemberId holder, const table::AliveClaim& newcomer) {
  return context.members.is_far(holder) && table::is_up(context.members.row(holder).verdict) &&
         component::zone_tags_in(newcomer.meta).zone != context.members.zones().of(holder)->name;
}

// Declares that the run of the member that we know has ended. Claimed as a leave, because every peer accepts that.
void end_life(Context& context, MemberId member, const Address& heard_from) {
  const std::string_view name = context.members.name(member);
  table::Claim over{table::DeadClaim{name, Incarnation{context.members.row(member).incarnation}, name}, {}};
  over.evidence.source = Evidence::Source::moved;
  over.evidence.heard_from = heard_from;
  context.submit(std::move(over));
}

// Two nodes have this name. The table finds the conflict and reports it.
void contest(Context& context, const table::AliveClaim& newcomer, const Address& heard_from, bool refused) {
  table::Claim claim{newcomer, {}};
  claim.evidence.heard_from = heard_from;
  claim.kind = refused ? table::Claim::Kind::join_refused : table::Claim::Kind::contested;
  context.submit(std::move(claim));
}
}  // namespace

Moves::Entry Moves::find(std::string_view name) {
  return std::ranges::find_if(moves_, [&](const Move& move) { return move.facts.name == name; });
}

bool Moves::was_told(const Context& context, std::string_view name) const {
  return std::ranges::any_of(told_, [&](const ReportedConflict& told) {
    return told.name == name && context.now.steady - told.at < kToldPause;
  });
}

bool Moves::on_join(Context& context, const Origin& origin, const table::AliveClaim& newcomer) {
  const MemberId holder = context.members.find(newcomer.name);
  if (!holder.valid() || ruling(context, holder, newcomer) != AddressRuling::conflict) return false;
  if (context.keys != nullptr && !context.is_proven({}, newcomer)) return false;
  // The membership protocol refuses newcomers that are not admitted.
  if (context.admission != nullptr &&
      context.admission->refuses(context.config.admission, context.members, newcomer))
    return false;
  const Address there = Address::from_ip(newcomer.addr, newcomer.port);
  const auto running = find(newcomer.name);
  const bool another = running != moves_.end() && running->new_place.address != there;
  if (context.members.is_self(holder) || another) {
    refuse(context, origin.stream, newcomer);
    return true;
  }
  if (running == moves_.end() && moves_.size() >= kMovesMax) {
    context.out.answer(origin.stream, wire::ErrorReply{"too many members come back at another address; ask again"});
    return true;
  }
  Move& move = running != moves_.end() ? *running : begin(context, newcomer, holder, origin.from);
  if (move.joins.size() >= kJoinsPerMove) {
    context.out.close(move.joins.front());
    move.joins.erase(move.joins.begin());
  }
  move.joins.push_back(origin.stream);
  move.old_place.may_be_silent = is_held_afar(context, holder, newcomer);
  move.proven = move.proven || origin.sealed;
  // A stranger could claim an address that is not its own.
  if (origin.sealed || same_ip(origin.from, there)) {
    move.new_place.found = Found::there;
  } else if (move.new_place.number.value == 0) {
    ask(context, move.new_place, newcomer.name);
  }
  maybe_finish(context, find(newcomer.name));
  return true;
}

void Moves::on_outcome(Context& context, const Outcome& outcome) {
  if (!context.members.contains(outcome.member)) return;
  if (outcome.accepted() && outcome.claim->evidence.source == Evidence::Source::moved) {
    const std::string_view name = context.members.name(outcome.member);
    const auto ended = std::ranges::find_if(ended_, [&](const Move& move) { return move.facts.name == name; });
    if (ended != ended_.end()) let_in(context, *ended, outcome.held);
    return;
  }
  if (outcome.accepted() && context.members.shares_place(outcome.member))
    return clear_place(context, outcome.member);
  if (outcome.kind != Outcome::Kind::conflict || outcome.claim->is_name_conflict()) return;
  const auto& alive = std::get<table::AliveClaim>(outcome.claim->body);
  // A stranger can make us ask nobody but itself and the member.
  const Address& heard_from = outcome.claim->evidence.heard_from;
  if (outcome.claim->trust == table::Trust::stranger &&
      !same_ip(heard_from, Address::from_ip(alive.addr, alive.port)))
    return;
  if (moves_.size() >= kMovesMax || find(alive.name) != moves_.end() || was_told(context, alive.name)) return;
  Move& move = begin(context, alive, outcome.member, outcome.claim->evidence.heard_from);
  move.proven =
      context.keys != nullptr || (context.config.crypto.verify_incoming && !context.config.crypto.keys.empty());
  // Once the cut is over, such news may be of a member that has changed its zone meanwhile.
  move.old_place.may_be_silent =
      context.members.is_unreachable(outcome.member) && is_held_afar(context, outcome.member, alive);
  // The peer that accepted it again has asked there already. An old rumor has no higher incarnation.
  const bool returns = !table::is_up(outcome.verdict) && alive.incarnation > outcome.held;
  if (returns && outcome.claim->trust != table::Trust::stranger) {
    move.new_place.found = Found::there;
    return maybe_finish(context, find(alive.name));
  }
  ask(context, move.new_place, alive.name);
}

void Moves::clear_place(Context& context, MemberId member) {
  const Address place = context.members.address(member);
  std::vector<MemberId> failed;
  bool taken = false;
  context.members.for_each_at(place, [&](MemberId id) {
    const auto verdict = context.members.row(id).verdict;
    taken |= verdict == table::Verdict::alive;
    if (verdict == table::Verdict::dead) failed.push_back(id);
  });
  if (!taken) return;
  for (const MemberId id : failed) end_life(context, id, place);
}

Moves::Move& Moves::begin(Context& context, const table::AliveClaim& claim, MemberId holder,
                          const Address& heard_from) {
  Move& move = moves_.emplace_back();
  move.facts = {
      std::string(claim.name), claim.incarnation, to_bytes(claim.addr), claim.port, to_bytes(claim.meta), {}};
  std::copy_n(claim.vsn.begin(), std::min(claim.vsn.size(), move.facts.versions.size()),
              move.facts.versions.begin());
  move.heard_from = heard_from;
  move.new_place.address = Address::from_ip(claim.addr, claim.port);
  move.old_place.address = context.members.address(holder);
  if (context.members.is_self(holder)) {
    move.old_place.found = Found::there;
  } else {
    ask(context, move.old_place, claim.name);
  }
  return move;
}

void Moves::ask(Context& context, Place& place, std::string_view node) {
  place.number = SeqNo{static_cast<std::uint32_t>(rng_.next())};
  // A joining node must get its answer before it gives up.
  const Duration patience = std::min(kAnswerWithin, context.config.swim.stream_timeout / 2);
  place.stream = reception_->ask_for(context, place.address, node, place.number, context.after(patience));
}

bool Moves::on_answer(Context& context, StreamId stream) {
  for (auto move = moves_.begin(); move != moves_.end(); ++move) {
    for (Place* place : {&move->old_place, &move->new_place}) {
      if (stream.value == 0 || place->stream != stream) continue;
      place->stream = {};
      place->found = Found::there;
      maybe_finish(context, move);
      return true;
    }
  }
  return false;
}

bool Moves::on_answer(Context& context, const Address& from, SeqNo number, std::string_view node) {
  for (auto move = moves_.begin(); move != moves_.end(); ++move) {
    if (!node.empty() && node != move->facts.name) continue;
    for (Place* place : {&move->old_place, &move->new_place}) {
      if (place->found != Found::unknown || place->number != number || !same_ip(place->address, from)) continue;
      place->found = Found::there;
      maybe_finish(context, move);
      return true;
    }
  }
  return false;
}

void Moves::on_refusal(Context& context, StreamId stream, std::string_view why) {
  if (wire::decode_join_refusal(why) == wire::JoinRefusal::name_conflict) on_answer(context, stream);
}

void Moves::on_stream_end(Context& context, StreamId stream, component::StreamEnd how) {
  for (auto move = moves_.begin(); move != moves_.end(); ++move) {
    for (Place* place : {&move->old_place, &move->new_place}) {
      if (stream.value == 0 || place->stream != stream) continue;
      place->stream = {};
      const bool is_there = place->may_be_silent ? how != component::StreamEnd::refused
                                                 : how == component::StreamEnd::hangs && !move->proven;
      if (place->found == Found::unknown) place->found = is_there ? Found::there : Found::gone;
      return maybe_finish(context, move);
    }
  }
}

void Moves::maybe_finish(Context& context, Entry move) {
  const Found before = move->old_place.found;
  const Found now = move->new_place.found;
  if (now == Found::unknown || (now == Found::there && before == Found::unknown)) return;
  if (context.outcomes.idle()) ended_.clear();
  Move& ended = ended_.emplace_back(std::move(*move));
  moves_.erase(move);
  for (const Place* place : {&ended.old_place, &ended.new_place}) {
    if (place->stream.value != 0) context.out.close(place->stream);
  }
  if (now == Found::gone) return;
  if (before == Found::there) return tell_conflict(context, ended);
  take(context, ended);
}

void Moves::take(Context& context, Move& move) {
  const table::AliveClaim newcomer = move.facts.claim();
  const MemberId holder = context.members.find(newcomer.name);
  const Incarnation held{holder.valid() ? context.members.row(holder).incarnation : 0};
  // Another node may have found out first, and ended the old run.
  const bool over = !holder.valid() || context.members.row(holder).verdict == table::Verdict::left;
  if (over || ruling(context, holder, newcomer) != AddressRuling::conflict) return let_in(context, move, held);
  end_life(context, holder, move.new_place.address);  // reported first; then on_outcome continues
}

void Moves::let_in(Context& context, Move& move, Incarnation held) {
  const table::AliveClaim newcomer = move.facts.claim();
  reception_->readmit(context, newcomer, held);
  for (const StreamId join : move.joins) reception_->welcome(context, join, newcomer.name);
  move.joins.clear();
}

void Moves::tell_conflict(Context& context, const Move& move) {
  const table::AliveClaim newcomer = move.facts.claim();
  if (told_.size() < kToldMax) told_.emplace_back();
  told_[next_told_] = {move.facts.name, context.now.steady};
  next_told_ = (next_told_ + 1) % kToldMax;
  if (move.joins.empty()) contest(context, newcomer, move.heard_from, false);
  for (const StreamId join : move.joins) refuse(context, join, newcomer);
}

void Moves::refuse(Context& context, StreamId join, const table::AliveClaim& newcomer) {
  const bool refuses = context.config.name_conflict != ConflictPolicy::warn;
  contest(context, newcomer, Address::from_ip(newcomer.addr, newcomer.port), refuses);
  if (!refuses) return reception_->welcome(context, join, newcomer.name);
  context.counters.add(Count::dropped_name_conflict);
  const MemberId holder = context.members.find(newcomer.name);
  const std::string where = holder.valid() ? to_string(context.members.address(holder)) : "another node";
  const std::string name(newcomer.name);
  const std::string why = is_held_afar(context, holder, newcomer)
                              ? " in zone " + context.members.zones().of(holder)->name +
                                    "; give this node another name. If that one is gone and its zone is cut off, "
                                    "run `hearsay force-leave " +
                                    name + "`"
                              : ", which answers; give this node another name";
  context.out.answer(join, wire::ErrorReply{wire::name_conflict_refusal(name + " is " + where + why)});
}

}  // namespace hearsay::join
