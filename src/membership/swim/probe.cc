#include "membership/swim/probe.h"

#include <algorithm>
#include <utility>

#include "membership/broadcast/peer_picker.h"
#include "membership/component/own_facts.h"

namespace hearsay::swim {

using component::Context;
using component::Origin;
using component::Outcome;
using table::Verdict;

namespace {
// The version (memberlist's pmax) from which nodes understand nacks.
constexpr std::uint8_t kNackProtocol = 4;
}  // namespace

std::uint8_t Probe::Round::nacks() const {
  return static_cast<std::uint8_t>(std::ranges::count_if(helpers, &Helper::nacked));
}

// Accepts acks only from the target and its helpers, so that nobody else can keep a dead member alive. Ports are
// not compared, because a peer behind NAT may answer from another one.
bool Probe::Round::expects(const Address& from) const {
  return same_ip(from, address) ||
         std::ranges::any_of(helpers, [&](const Helper& helper) { return same_ip(from, helper.address); });
}

Probe::Probe(base::Rng rng, LocalHealth& health) : rng_(rng), health_(&health) {
  // A random start, so that nobody can guess what an ack must carry. Our numbers are even, relayed pings have odd
  // ones.
  seq_ = SeqNo{static_cast<std::uint32_t>(rng_.next()) & ~1u};
}

void Probe::start(Context& context) {
  next_round_ = context.after(rng_.within(context.config.swim.probe_interval));
}

Time Probe::next_deadline() const {
  if (!round_) return next_round_;
  const Time round = round_->indirect ? round_->deadline : round_->indirect_at;
  return first_of(next_round_, round);
}

void Probe::on_time(Context& context) {
  if (round_ && !round_->indirect && context.now.steady >= round_->indirect_at) ask_helpers(context);
  if (round_ && context.now.steady >= round_->deadline) finish(context);
  if (context.now.steady < next_round_) return;
  // Missed rounds are skipped, not made up for.
  next_round_ = context.after(context.config.swim.probe_interval);
  if (round_ && urgent_.valid()) give_up(context);
  if (round_ || !table::is_up(context.members.self_row().verdict)) return;
  if (const MemberId target = pick_target(context); target.valid()) begin(context, target);
}

MemberId Probe::pick_heard(const Context& context) {
  for (std::size_t tries = order_.size(); tries > 0; --tries) {
    if (next_heard_ >= order_.size()) next_heard_ = 0;
    const MemberId id = order_[next_heard_++];
    if (!context.members.contains(id) || context.members.is_far(id)) continue;
    const auto& row = context.members.row(id);
    if (table::is_up(row.verdict) && row.last_contact != Time{}) return id;
  }
  return {};
}

MemberId Probe::pick_target(const Context& context) {
  if (const MemberId urgent = std::exchange(urgent_, {}); context.members.contains(urgent)) return urgent;
  if (sweep_.runs()) {
    if (const MemberId next = pick_next(context, Verdict::alive); next.valid()) return next;
    sweep_.stop();
  }
  if (std::exchange(in_doubt_, false)) {
    if (const MemberId heard = pick_heard(context); heard.valid()) return heard;
  }
  const MemberId preferred = std::exchange(preferred_, {});
  if (context.members.contains(preferred) && context.members.row(preferred).verdict == Verdict::alive)
    return preferred;
  return pick_next(context, Verdict::suspect);
}

MemberId Probe::pick_next(const Context& context, Verdict worst) {
  for (std::size_t tries = order_.size(); tries > 0; --tries) {
    if (next_ >= order_.size()) {
      rng_.shuffle(std::span<MemberId>(order_));
      next_ = 0;
    }
    const MemberId id = order_[next_++];
    if (next_ < order_.size()) context.members.expect(order_[next_]);
    if (context.members.contains(id) && !context.members.is_far(id) && context.members.row(id).verdict <= worst)
      return id;
  }
  return {};
}

void Probe::on_outcome(Context& context, const Outcome& outcome) {
  if (!outcome.accepted()) return;
  if (!context.members.contains(outcome.member)) {
    const auto at = std::ranges::find(order_, outcome.member);
    if (at == order_.end()) return;
    if (at - order_.begin() < static_cast<std::ptrdiff_t>(next_)) --next_;
    order_.erase(at);
    if (round_ && round_->target == outcome.member) give_up(context);
    return;
  }
  if (outcome.appeared && !context.members.is_self(outcome.member)) {
    note_form(outcome.member, false);
    order_.push_back(outcome.member);
    const std::size_t place = rng_.bounded(order_.size());
    std::swap(order_.back(), order_[place]);
  }
}

void Probe::note_form(MemberId member, bool reads_short) {
  if (reads_short_.size() <= member.index) reads_short_.resize(member.index + std::size_t{1});
  reads_short_[member.index] = reads_short;
}

// With another incarnation it may be another program. Then the table forgets that it speaks hearsay.
bool Probe::reads_short(const Context& context, MemberId member) const {
  return member.index < reads_short_.size() && reads_short_[member.index] &&
         context.members.row(member).speaks_hearsay;
}

void Probe::begin(Context& context, MemberId target) {
  context.counters.add(Count::probes);
  seq_.value += 2;
  Round round;
  const auto& row = context.members.row(target);
  component::Peer peer = component::peer_of(context.members, target);
  round.target = target;
  round.incarnation = Incarnation{row.incarnation};
  round.address = peer.to;
  round.seq = seq_;
  round.began = context.now.steady;
  round.indirect_at =
      context.after(sweep_.runs() ? Sweep::step(context.config.swim) : context.config.swim.probe_timeout);
  round.deadline = context.after(health_->scale(context.config.swim.probe_interval));
  round_ = std::move(round);

  auto ping = component::ping(context, seq_, context.members.name(target), context.extension);
  wire::ShortExtension extension{};
  if (reads_short(context, target)) {
    ping.is_short = true;
    ping.extension = extension = wire::shorten(context.extension);
  }
  if (row.verdict == Verdict::suspect) {
    const wire::Suspect accusation{Incarnation{row.incarnation}, context.members.name(target),
                                   context.members.name(context.members.self())};
    context.out.send_bare(peer, ping, accusation);
    return;
  }
  peer.crc = false;
  context.out.send(peer, ping);
}

void Probe::ask_helpers(Context& context) {
  Round& round = *round_;
  round.indirect = true;
  if (!context.members.contains(round.target)) return;
  note_form(round.target, false);  // Serf or an earlier release may have taken its place unnoticed
  const auto& target = context.members.row(round.target);
  const auto& self = context.members.self_row();
  broadcast::pick_peers(
      context.members, rng_, context.config.swim.indirect_probes,
      [&](MemberId id, const table::Row& row) {
        return id != round.target && row.verdict == Verdict::alive && !row.refuses;
      },
      picked_);
  for (const MemberId helper : context.members.zones().helpers) {
    if (context.members.contains(helper)) picked_.push_back(helper);
  }
  for (const MemberId helper : picked_) {
    // A firewall may keep us from other zones, so their silence says nothing about our health.
    const bool nack = !context.members.is_far(helper) && context.members.row(helper).versions[1] >= kNackProtocol;
    if (nack) ++round.nacks_expected;
    round.helpers.push_back({helper, context.members.address(helper)});
    component::Peer peer = component::direct_peer(context.members, helper);
    peer.crc = false;
    context.out.send(peer, wire::IndirectPing{round.seq, context.members.addr(round.target), target.port,
                                              context.members.name(round.target), nack,
                                              context.members.addr(context.members.self()), self.port,
                                              context.members.name(context.members.self())});
    context.counters.add(Count::indirect_probes);
  }
  if (context.config.swim.stream_probe && target.versions[1] >= component::kStreamPingProtocol) {
    // On a stream, only the ping itself can name our cluster.
    const Bytes greeting = wire::greeting(context.extension, context.config.cluster);
    round.stream =
        context.out.request(round.address, round.deadline,
                            component::ping(context, round.seq, context.members.name(round.target), greeting));
    round.stream_tried = true;
    context.counters.add(Count::stream_probes);
  }
}

MemberId Probe::on_message(Context& context, const Origin& origin, const wire::Ping& ping) {
  if (!ping.node.empty() && ping.node != context.config.name) {
    context.counters.add(Count::dropped_foreign_ping);
    if (origin.is_stream()) context.out.close(origin.stream);
    return {};
  }
  // Anybody can write any name into a ping. It is a sign of life only if it comes from that member's IP address.
  MemberId sender = context.members.find(ping.source_node);
  if (!sender.valid() && !ping.node.empty())
    context.members.arrival().note_unknown_prober(ping.source_node, context.now.steady);
  if (sender.valid() && !same_ip(origin.from, context.members.address(sender))) sender = {};
  // Rumors sent to a peer that pings repeatedly do not use up retransmissions.
  const bool again = !sender.valid() || context.now.steady - context.members.row(sender).last_contact <
                                            context.config.swim.gossip_interval / 4;
  if (sender.valid()) context.members.heard_from(sender, context.now.steady);
  wire::Ack ack{ping.seq, {}, context.extension};
  if (origin.is_stream()) {
    context.out.answer(origin.stream, ack);
    return sender;
  }
  const auto theirs = wire::decode_extension(ping.extension, ping.is_short);
  ack.is_short = theirs && (theirs->features & wire::kReadsShortProbes) != 0;
  ack.payload = ack.is_short ? context.ack_payload.brief : context.ack_payload.plain;
  wire::ShortExtension extension{};
  if (ack.is_short) ack.extension = extension = wire::shorten(context.extension);
  if (theirs && sender.valid() && context.members.row(sender).port == origin.from.port)
    note_form(sender, ack.is_short);
  // A short ping names no address, so the answer goes to where it came from.
  auto to = component::reply_to(context.members, origin.from, ping.source_addr, ping.source_port);
  to.again = again;
  context.out.reply(to, ack);
  return sender;
}

bool Probe::on_message(Context& context, const Origin& origin, const wire::Ack& ack) {
  if (!round_ || ack.seq != round_->seq) return false;
  if (origin.is_stream()) {
    if (origin.stream != round_->stream) return false;
    context.members.heard_from(round_->target, context.now.steady);
    round_->stream_answered = true;
    round_->stream = {};
    return true;
  }
  if (!round_->expects(origin.from)) return false;
  const auto helper = std::ranges::find_if(
      round_->helpers, [&](const Helper& asked) { return same_place(asked.address, origin.from); });
  // Nodes on one machine differ only in their ports.
  const bool relayed = helper != round_->helpers.end() || !same_ip(origin.from, round_->address);
  if (!relayed) {
    context.members.heard_from(round_->target, context.now.steady);
    note_form(round_->target, ack.is_short);
  }
  succeed(context, relayed ? OwnProbe::Answer::relayed : OwnProbe::Answer::direct,
          helper != round_->helpers.end() ? helper->member : MemberId{}, relayed ? ByteView{} : ack.payload);
  return true;
}

bool Probe::on_message(Context& /*context*/, const Origin& origin, const wire::Nack& nack) {
  if (!round_ || nack.seq != round_->seq) return false;
  for (Helper& helper : round_->helpers) {
    if (helper.nacked || !same_ip(helper.address, origin.from)) continue;
    helper.nacked = true;
    return true;
  }
  return false;
}

MemberId Probe::sender_of(const Origin& origin, const wire::Ack& ack) const {
  const bool its_own =
      round_ && ack.seq == round_->seq && !origin.is_stream() && same_place(origin.from, round_->address);
  return its_own ? round_->target : MemberId{};
}

void Probe::on_stream_end(Context& context, StreamId stream, component::StreamEnd how) {
  if (!round_ || round_->stream != stream) return;
  round_->stream = {};
  round_->stream_rejected = how == component::StreamEnd::refused || how == component::StreamEnd::closed;
  if (round_->stream_rejected && sweep_.runs())
    round_->deadline = std::min(round_->deadline, context.after(Sweep::grace(context.config.swim)));
}

void Probe::on_pause(Context& context, Duration /*length*/) {
  health_->add(1);
  if (round_) give_up(context);
}

void Probe::give_up(Context& context) {
  if (round_->stream.value != 0) context.out.close(round_->stream);
  round_.reset();
}

void Probe::succeed(Context& context, OwnProbe::Answer answer, MemberId through, ByteView payload) {
  report(context, *round_, answer, through, payload);
  give_up(context);
  health_->add(-1);
  answered_ = true;
  pace(context, false);
}

void Probe::pace(const Context& context, bool was_rejected) {
  if (was_rejected && context.members.near_up() >= Sweep::kMembersMin) {
    sweep_.on_rejected();
  } else {
    sweep_.on_other_result();
  }
  if (sweep_.runs()) next_round_ = std::min(next_round_, context.after(Sweep::step(context.config.swim)));
}

void Probe::report(Context& context, const Round& round, OwnProbe::Answer answer, MemberId through,
                   ByteView payload) {
  context.outcomes.report({round.target, round.address, round.seq, round.began, context.now.steady, answer, through,
                           static_cast<std::uint8_t>(round.helpers.size()), round.nacks(), payload});
}

void Probe::finish(Context& context) {
  const Round round = std::move(*round_);
  round_.reset();
  if (round.stream.value != 0) context.out.close(round.stream);
  report(context, round, round.stream_answered ? OwnProbe::Answer::stream : OwnProbe::Answer::none);
  const bool was_cut_short = round.stream_rejected && sweep_.runs();
  pace(context, round.stream_rejected);
  if (round.stream_answered) {
    context.counters.add(Count::udp_blocked);
    health_->add(-1);
    return;
  }
  context.counters.add(Count::probes_failed);
  const std::uint8_t score = health_->score();
  in_doubt_ = context.members.contains(round.target) && context.members.row(round.target).last_contact == Time{};
  // If other members answer, the silence of a member that may not exist says nothing about our own health.
  // Nor do nacks for which a sweep has not waited.
  if (!was_cut_short && (!in_doubt_ || !answered_))
    health_->add(health_penalty(round.nacks_expected, round.nacks()));
  if (!in_doubt_) answered_ = false;
  context.members.probe_failed(round.target);
  if (!context.members.contains(round.target)) return;
  const auto& row = context.members.row(round.target);
  const std::string_view self = context.members.name(context.members.self());
  table::Claim claim{table::SuspectClaim{context.members.name(round.target), round.incarnation, self}, {}};
  claim.evidence.source = Evidence::Source::own_probe;
  claim.evidence.accuser = self;
  claim.evidence.direct_probes = row.failed_probes;
  claim.evidence.indirect_probes = static_cast<std::uint8_t>(round.helpers.size());
  for (const Helper& helper : round.helpers) {
    if (context.members.contains(helper.member))
      claim.evidence.helpers.emplace_back(context.members.name(helper.member));
  }
  claim.evidence.nacks = round.nacks();
  claim.evidence.stream_probe_failed = round.stream_tried;
  claim.evidence.local_health = score;
  if (row.last_contact != Time{}) claim.evidence.silent_for = context.now.steady - row.last_contact;
  context.submit(std::move(claim));
}

}  // namespace hearsay::swim
