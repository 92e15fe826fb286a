#include "membership/heartbeat/exchange.h"

#include <algorithm>

#include "membership/broadcast/peer_picker.h"
#include "membership/component/introductions.h"

namespace hearsay::heartbeat {

using component::Context;
using component::Origin;
using table::Verdict;
using wire::HearsayType;

void Exchange::start(Context& context) {
  pause_ = context.config.heartbeat.interval;
  round_ = context.after(rng_.within(pause_));
  slice_ = rng_.bounded(1u << 20);
}

void Exchange::on_outcome(Context& context, const component::Outcome& outcome) {
  if (!outcome.accepted()) return;
  hurry(context);
  if (outcome.what != MemberChange::What::joined || context.members.is_self(outcome.member)) return;
  cycle_.add(rng_, outcome.member);
}

void Exchange::on_time(Context& context) {
  if (context.now.steady < round_) return;
  const auto& config = context.config.heartbeat;
  round_ = context.after(pause_);
  pause_ = std::clamp(2 * pause_, config.interval, slowest_interval(config));
  if (table::is_up(context.members.self_row().verdict)) round(context);
}

void Exchange::hurry(const Context& context) {
  const Duration interval = context.config.heartbeat.interval;
  if (pause_ <= interval) return;
  pause_ = interval;
  round_ = std::min(round_, context.after(interval));
}

void Exchange::round(Context& context) {
  const auto& config = context.config.heartbeat;
  heartbeats_->beat(context);
  strangers_ = 0;
  if (config.verdict == VerdictRule::majority) {
    opinions_->forget_old(context, *heartbeats_);
    opinions_->say_own(context, *heartbeats_);
  }
  cycle_.pick(context.members, context.now.steady, rng_, config.fanout, picked_);
  for (const MemberId id : picked_) contact(context, context.members.address(id));
  const std::uint32_t failed = context.members.count(Status::failed);
  if (context.members.up() < context.members.size()) maybe_ask_for_failed(context);
  if (failed > 0 && rng_.chance(failed_chance(failed, context.members.up() - 1))) {
    const MemberId lost = broadcast::pick_lost(
        context.members, rng_, [](MemberId, const table::Row& row) { return row.verdict == Verdict::dead; });
    if (lost.valid()) contact(context, context.members.address(lost));
  }
  maybe_contact_seed(context);
}

// Seeds with host names are left to join/reconnect, which resolves them.
void Exchange::maybe_contact_seed(Context& context) {
  const auto& seeds = context.config.contact.seeds;
  if (seeds.empty()) return;
  const double chance = seed_chance(seeds.size(), context.members.up() - 1, context.members.count(Status::failed));
  if (!rng_.chance(chance)) return;
  const std::string& seed = seeds[rng_.bounded(seeds.size())];
  const auto address = parse_address(seed, context.config.advertise.port);
  if (address && *address != context.config.advertise && context.members.is_known_address(*address))
    contact(context, *address);
}

void Exchange::contact(Context& context, const Address& peer) {
  context.counters.add(Count::exchanges);
  const ExchangeMode mode = context.config.heartbeat.mode;
  if (mode == ExchangeMode::digest) {
    wire::Heartbeat& syn = heartbeats_->begin(context, HearsayType::syn);
    add_slice(context, add_verdicts(context, syn), syn);
    return send(context, peer, syn);
  }
  if (mode != ExchangeMode::pull) tell_table(context, peer);
  if (mode != ExchangeMode::push) send(context, peer, heartbeats_->begin(context, HearsayType::pull));
}

std::size_t Exchange::add_verdicts(Context& context, wire::Heartbeat& message) {
  std::size_t room_bytes = heartbeats_->room_in(message);
  room_bytes -= heartbeats_->forgotten().tell(context, room_bytes / 4, message);
  if (context.config.heartbeat.verdict != VerdictRule::majority) return room_bytes;
  opinions_->tell(context, *heartbeats_, room_bytes / 2, message);
  for (const auto& opinion : message.opinions) room_bytes -= encoded_bytes(opinion);
  return room_bytes;
}

std::size_t Exchange::add_slice(Context& context, std::size_t room_bytes, wire::Heartbeat& message) {
  const auto order = context.members.order();
  const MemberId self = context.members.self();
  message.entries.push_back(heartbeats_->entry(context, self, false));
  std::size_t used = encoded_bytes(message.entries.back());
  for (std::size_t looked = 0; looked < order.size(); ++looked) {
    const MemberId id = order[slice_ % order.size()];
    if (id != self && HeartbeatTable::is_told(context, id)) {
      message.entries.push_back(heartbeats_->entry(context, id, false));
      used += encoded_bytes(message.entries.back());
      if (used > room_bytes) {
        message.entries.pop_back();
        return looked;
      }
    }
    slice_ = slice_ % order.size() + 1;
  }
  return order.size();
}

void Exchange::tell_table(Context& context, const Address& peer) {
  const std::size_t bytes_max = context.config.heartbeat.exchange_bytes_max;
  std::size_t bytes = 0;
  for (std::size_t told = 0; told < context.members.size();) {
    wire::Heartbeat& beats = heartbeats_->begin(context, HearsayType::beats);
    const std::size_t room_bytes = told == 0 ? add_verdicts(context, beats) : heartbeats_->room_in(beats);
    const std::size_t rows = add_slice(context, room_bytes, beats);
    told += std::max<std::size_t>(1, rows);
    bytes += context.config.packet_bytes;
    if (told >= context.members.size() || bytes + context.config.packet_bytes > bytes_max) {
      // The last one also carries rumors, if there is space.
      return send(context, peer, beats);
    }
    context.out.send_bare(component::Peer{peer, true, broadcast::Audience::hearsay}, beats);
  }
}

void Exchange::tell_facts(Context& context, const Address& peer, std::span<const std::string_view> names) {
  const std::size_t bytes_max = context.config.heartbeat.mode == ExchangeMode::digest
                                    ? context.config.packet_bytes
                                    : context.config.heartbeat.exchange_bytes_max;
  std::size_t bytes = 0;
  // At least one packet, because a small budget would keep newcomers out forever.
  for (std::size_t next = 0;
       next < names.size() && (bytes == 0 || bytes + context.config.packet_bytes <= bytes_max);) {
    wire::Heartbeat& beats = heartbeats_->begin(context, HearsayType::beats);
    const std::size_t room_bytes = heartbeats_->room_in(beats);
    std::size_t used = 0;
    for (; next < names.size(); ++next) {
      const MemberId id = context.members.find(names[next]);
      // A peer that asks for a member knows it, so it is told of a leave however long ago that was.
      if (!id.valid() || context.members.row(id).verdict == Verdict::dead) continue;
      const auto entry = heartbeats_->entry(context, id, true);
      used += encoded_bytes(entry);
      if (used > room_bytes && !beats.entries.empty()) break;
      beats.entries.push_back(entry);
    }
    if (beats.entries.empty()) return;
    bytes += context.config.packet_bytes;
    send(context, peer, beats);
  }
}

void Exchange::introduce_newcomers(Context& context) {
  const auto [newcomers, listeners] = component::pick_introductions(context);
  std::vector<std::string_view> names;
  for (const MemberId newcomer : newcomers) names.push_back(context.members.name(newcomer));
  for (const MemberId listener : listeners) tell_facts(context, context.members.address(listener), names);
}

void Exchange::tell_forgotten(Context& context, const Address& peer, std::span<const std::string_view> names) {
  wire::Heartbeat& beats = heartbeats_->begin(context, HearsayType::beats);
  std::size_t room_bytes = heartbeats_->room_in(beats);
  for (const auto name : names) {
    const auto over = heartbeats_->forgotten().life_of(name);
    if (!over || context.members.find(name).valid()) continue;
    const wire::ForgottenMember told{name, *over};
    if (encoded_bytes(told) > room_bytes) break;
    room_bytes -= encoded_bytes(told);
    beats.forgotten.push_back(told);
  }
  if (!beats.forgotten.empty()) send(context, peer, beats);
}

void Exchange::maybe_ask_for_failed(Context& context) {
  if (picked_.empty()) return;
  if (asked_ != Time{} && context.now.steady - asked_ < context.config.contact.reconnect_interval) return;
  asked_ = context.now.steady;
  lack_.clear();
  for (const MemberId id : context.members.order()) {
    // A member that has left may have been pruned since.
    if (!table::is_up(context.members.row(id).verdict)) lack_.push_back(context.members.name(id));
  }
  next_failed_ %= lack_.size();
  std::rotate(lack_.begin(), lack_.begin() + static_cast<std::ptrdiff_t>(next_failed_), lack_.end());
  next_failed_ += ask_for(context, context.members.address(picked_[0]), lack_);
}

std::size_t Exchange::ask_for(Context& context, const Address& peer, std::span<const std::string_view> names) {
  if (names.empty()) return 0;
  wire::Heartbeat& want = heartbeats_->begin(context, HearsayType::want);
  std::size_t room_bytes = heartbeats_->room_in(want);
  for (const auto name : names) {
    if (room_bytes < name.size() + 1) break;  // the rest is asked when we hear of it again
    room_bytes -= name.size() + 1;
    want.wants.push_back(name);
  }
  send(context, peer, want);
  return want.wants.size();
}

void Exchange::answer_syn(Context& context, const Origin& origin, const wire::Heartbeat& syn) {
  wire::Heartbeat& ack = heartbeats_->begin(context, HearsayType::ack);
  std::size_t room_bytes = add_verdicts(context, ack);
  for (const auto name : heartbeats_->wants()) {
    if (room_bytes < 2 * (name.size() + 1)) break;
    room_bytes -= name.size() + 1;
    ack.wants.push_back(name);
  }
  // First what we know better than its slice, then a slice of our own.
  for (const auto& told : syn.entries) {
    const MemberId id = context.members.find(told.name);
    if (!id.valid() || !HeartbeatTable::is_told(context, id)) continue;
    const auto entry = heartbeats_->entry(context, id, false);
    const bool better = entry.generation > told.generation ||
                        (entry.generation == told.generation && entry.heartbeat > told.heartbeat);
    if (!better || encoded_bytes(entry) > room_bytes) continue;
    room_bytes -= encoded_bytes(entry);
    ack.entries.push_back(entry);
  }
  if (room_bytes > 64) add_slice(context, room_bytes, ack);
  send(context, origin.from, ack);
}

void Exchange::answer_echo(Context& context, const Origin& origin, const wire::Heartbeat& echo) {
  if (!table::is_up(context.members.self_row().verdict)) return;
  wire::Heartbeat& reply = heartbeats_->begin(context, HearsayType::echo_reply);
  reply.number = echo.number;
  reply.entries.push_back(heartbeats_->entry(context, context.members.self(), true));
  send(context, origin.from, reply);
}

void Exchange::on_stranger(Context& context, const Origin& origin, const wire::Heartbeat& echo) {
  if (++strangers_ > kStrangersAnswered) return context.counters.add(Count::dropped_echoes);
  answer_echo(context, origin, echo);
}

void Exchange::on_message(Context& context, const Origin& origin, const wire::Heartbeat& message) {
  heartbeats_->hear(context, origin, message);
  if (!message.opinions.empty()) opinions_->hear(context, *heartbeats_, message);
  switch (message.type) {
    case HearsayType::pull:
      // A member that only pulls never sends its facts unasked, and we may have lost them in a crash.
      if (!context.members.find(message.sender).valid()) ask_for(context, origin.from, {&message.sender, 1});
      return tell_table(context, origin.from);
    case HearsayType::syn:
      return answer_syn(context, origin, message);
    case HearsayType::ack:
      // ACK2: the facts that the peer asked for. We also ask for those that we lack.
      lack_.assign(message.wants.begin(), message.wants.end());
      ask_wanted(context, origin.from);
      return tell_facts(context, origin.from, lack_);
    case HearsayType::want:
      tell_forgotten(context, origin.from, message.wants);
      return tell_facts(context, origin.from, message.wants);
    case HearsayType::echo:
      return answer_echo(context, origin, message);
    default:
      return ask_wanted(context, origin.from);
  }
}

}  // namespace hearsay::heartbeat
