#include "membership/engine/heartbeat_protocol.h"

#include <algorithm>

#include "membership/component/errors.h"
#include "membership/component/zone_rules.h"
#include "membership/engine/packer.h"
#include "wire/serf.h"

namespace hearsay::engine {

using wire::HearsayType;

namespace {
constexpr Duration kWarningPause = std::chrono::minutes(1);
constexpr Duration kDoubtPause = std::chrono::seconds(2);
constexpr Duration kIntroductionPause = std::chrono::seconds(10);
}  // namespace

HeartbeatProtocol::HeartbeatProtocol(const Shared& shared, const Resources& resources, serf::Keys& keys,
                                     serf::KeyRounds& key_rounds)
    : shared_(shared),
      heartbeats_(base::Rng(resources.seed).fork("ledger"), shared.config,
                  rumor_bytes_max(shared.envelope, shared.config)),
      exchange_(base::Rng(resources.seed).fork("exchange"), heartbeats_, opinions_),
      verdicts_(base::Rng(resources.seed).fork("verdicts"), heartbeats_, opinions_),
      join_request_(heartbeats_),
      catch_up_(base::Rng(resources.seed).fork("catch up"), heartbeats_, join_request_),
      join_(join_request_),
      leave_(base::Rng(resources.seed).fork("leave"), heartbeats_, [this] { return join_.is_running(); }),
      moves_(base::Rng(resources.seed).fork("moves"), join_request_),
      former_(resources.former),
      reconnect_(base::Rng(resources.seed).fork("reconnect"), join_, absentees_),
      key_rounds_(&key_rounds),
      own_queries_(base::Rng(resources.seed).fork("own_queries"), shared.services.queries(), keys, key_rounds,
                   nullptr) {
  keys.attach(former_.missed(), [this] {
    return !join_.has_joined() && !former_.is_back() && join_.is_seeking(shared_.config, shared_.members);
  });
}

void HeartbeatProtocol::start(Context& context) {
  heartbeats_.set_meta(component::own_meta(context.config, context.members, context.config.tags));
  heartbeats_.announce(context, context.config.first_incarnation);
  exchange_.start(context);
  rejoin_.on_heard(context.now.steady);
  verdicts_.start(context);
  former_.start(context);
  join_request_.tell_absent([this](const Context& later) { return absentees_.encode(later); });
  reconnect_.start(context);
}

const wire::Heartbeat* HeartbeatProtocol::read(Context& context, const Origin& origin, ByteView payload,
                                               bool& answered) {
  answered = false;
  if (shared_.services.on_serf(context, origin, payload, answered)) return nullptr;
  const auto type = payload.size() < 2 ? HearsayType{} : static_cast<HearsayType>(payload[1]);
  if (!payload.empty() && payload[0] == wire::kHearsayUserType && payload.size() >= 2 &&
      route_service(shared_, context, origin, type, payload.subspan(2), answered)) {
    return nullptr;
  }
  if (payload.empty() || payload[0] != wire::kHearsayUserType || !wire::is_heartbeat(type)) {
    context.counters.add(Count::dropped_user_message);
    return nullptr;
  }
  message_.type = type;
  if (const auto decoded = wire::decode_heartbeat(payload.subspan(2), message_); !decoded) {
    context.counters.add(wire::counter_of(decoded.error()));
    return nullptr;
  }
  return &message_;
}

bool HeartbeatProtocol::is_welcome(Context& context, const Origin& origin, const wire::Heartbeat& message) {
  const bool answers = heartbeats_.is_answer(origin, message);
  const bool known = answers || component::vouches(context, origin);
  const MemberId sender = context.members.find(message.sender);
  // A member that was down sends from another address. We ask it there, and its answer has its present facts.
  if (!answers && sender.valid() && !table::is_up(context.members.row(sender).verdict) &&
      !same_place(context.members.address(sender), origin.from)) {
    heartbeats_.check_newcomer(context, message.sender, origin.from);
  }
  // A pruned member may still count us as alive, because we answer on TCP. Then it would never join again.
  if (!known && !sender.valid() && heartbeats_.forgotten().life_of(message.sender))
    heartbeats_.check_newcomer(context, message.sender, origin.from);
  // An echo also goes to nodes that the sender has not accepted.
  if (!sender.valid() && message.type != HearsayType::echo && !answers)
    context.members.arrival().note_unknown_prober(message.sender, context.now.steady);
  if (!known && message.type == HearsayType::echo) exchange_.on_stranger(context, origin, message);
  if (!known || message.sender == context.config.name) {
    if (message.type != HearsayType::echo) context.counters.add(Count::dropped_unexpected);
    return false;
  }
  // A sender that is not in the table has no replay window yet.
  return !sender.valid() || accept_from_member(context, origin, message, sender, answers);
}

bool HeartbeatProtocol::accept_from_member(Context& context, const Origin& origin, const wire::Heartbeat& message,
                                           MemberId sender, bool answers) {
  const auto& row = context.members.row(sender);
  const bool here = same_place(context.members.address(sender), origin.from);
  // A generation that we do not know yet does not move the window, or the present one would be locked out.
  const bool next_life = message.generation.value > row.incarnation;
  // An answer is always fresh, because it holds our number. A member that lost its disk counts its messages anew.
  heartbeat::Window window = heartbeats_.at(sender).window;
  const bool fresh = answers || next_life || heartbeat::take_sequence(window, message.generation, message.sequence);
  // Anybody can write this name into a message, so only messages from the member's own address move the window.
  if (here) heartbeats_.at(sender).window = window;
  // The member was down, and says nothing about itself or counts its messages anew. It may not know of its last
  // run.
  if (here && !table::is_up(row.verdict) && (!fresh || message.entries.empty())) {
    if (next_life) {
      heartbeats_.ask(context, sender, origin.from);
    } else {
      heartbeats_.tell_owner(context, sender, origin.from);
    }
  }
  if (!fresh) {
    // Answer it all the same: it may not know us yet, and believes us only after an answer.
    if (here && message.type == HearsayType::echo) exchange_.on_stranger(context, origin, message);
    context.counters.add(Count::dropped_replays);
    return false;
  }
  if (here) {
    context.members.heard_extension(sender, true, true, message.version > 1);
    if (origin.names_cluster) context.members.heard_cluster(sender);
    context.members.heard_from(sender, context.now.steady);
  }
  return true;
}

void HeartbeatProtocol::on_message(Context& context, Origin& origin, ByteView message) {
  const auto decoded = wire::decode_datagram_message(message);
  if (!decoded) return context.counters.add(wire::counter_of(decoded.error()));
  context.counters.add(Count::messages_in);
  origin.verbatim = message;
  if (const auto* dead = std::get_if<wire::Dead>(&*decoded))
    return shared_.crash->on_message(context, origin, *dead);
  const auto* user = std::get_if<wire::User>(&*decoded);
  if (user == nullptr) return context.counters.add(Count::dropped_unexpected);  // of the swim protocol
  bool answered = false;
  const wire::Heartbeat* heard = read(context, origin, user->payload, answered);
  if (heard == nullptr) return;
  if (heard->type == HearsayType::echo_reply && heard->number <= UINT32_MAX)
    moves_.on_answer(context, origin.from, SeqNo{static_cast<std::uint32_t>(heard->number)}, heard->sender);
  if (!is_welcome(context, origin, *heard)) return;
  rejoin_.on_heard(context.now.steady);
  switch (heard->type) {
    case HearsayType::join_request:
    case HearsayType::join_reply:
      return context.counters.add(Count::dropped_unexpected);
    case HearsayType::refused:
      return on_refused(context, *heard);
    default:
      forget_ended_absentees(*heard);
      exchange_.on_message(context, origin, *heard);
      return ask_doubted(context);
  }
}

void HeartbeatProtocol::forget_ended_absentees(const wire::Heartbeat& message) {
  if (absentees_.size() == 0) return;
  for (const wire::HeartbeatEntry& entry : message.entries) {
    if (entry.left) absentees_.forget(entry.name);
  }
  for (const wire::ForgottenMember& member : message.forgotten) absentees_.forget(member.name);
}

void HeartbeatProtocol::ask_doubted(Context& context) {
  const Address peer = heartbeats_.take_doubted();
  if (!peer.valid() || context.now.steady - doubted_ < kDoubtPause || !context.members.is_known_address(peer))
    return;
  doubted_ = context.now.steady;
  join_request_.introduce(context, peer, {});
}

// A peer does not believe our generation, because it has risen far. It does on a stream from our address.
void HeartbeatProtocol::on_refused(Context& context, const wire::Heartbeat& message) {
  if (introduced_ == Time{} || context.now.steady - introduced_ >= kWarningPause) {
    introduced_ = context.now.steady;
    if (const MemberId peer = context.members.find(message.sender); peer.valid())
      join_request_.introduce(context, context.members.address(peer), {});
    return;
  }
  if (context.now.steady - introduced_ < kIntroductionPause) return;
  if (warned_ != Time{} && context.now.steady - warned_ < kWarningPause) return;
  warned_ = context.now.steady;
  std::string text = std::string(message.sender) + " does not believe this node: ";
  for (const char c : message.reason) text += static_cast<unsigned char>(c) < ' ' ? '?' : c;
  context.out.notify({context.now, Warning{std::move(text)}});
}

bool HeartbeatProtocol::on_request(Context& context, const Origin& origin, const wire::StreamMessage& message) {
  const auto* user = std::get_if<wire::User>(&message);
  if (user == nullptr) {
    context.counters.add(Count::dropped_unexpected);
    context.out.answer(origin.stream,
                       wire::ErrorReply{"this cluster runs the heartbeat family; set family = \"heartbeat\""});
    return true;
  }
  bool answered = false;
  const wire::Heartbeat* heard = read(context, origin, user->payload, answered);
  if (heard == nullptr) return answered;
  if (heard->type != HearsayType::join_request) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  if (!join_.on_greeting(context, origin, heard->cluster) || !join_request_.accepts(context, origin, *heard))
    return true;
  const auto& entry = heard->entries[0];
  const table::AliveClaim newcomer{entry.name, entry.generation, entry.addr, entry.port, entry.meta, entry.vsn};
  if (!moves_.on_join(context, origin, newcomer)) join_request_.on_request(context, origin, *heard);
  return true;
}

std::optional<std::string> HeartbeatProtocol::on_answer(Context& context, const Origin& origin,
                                                        const wire::StreamMessage& message) {
  if (const auto* error = std::get_if<wire::ErrorReply>(&message)) {
    context.counters.add(Count::stream_failures);
    join_.on_refusal(context, origin.stream, error->error);
    moves_.on_refusal(context, origin.stream, error->error);
    join::expel_outsider(context, origin.from, error->error);
    return "the peer refused: " + std::string(error->error);
  }
  const auto* user = std::get_if<wire::User>(&message);
  bool answered = false;
  // States that came in bulk have been processed. The component that asked must hear that it got no answer.
  const wire::Heartbeat* heard = user == nullptr ? nullptr : read(context, origin, user->payload, answered);
  if (heard == nullptr || heard->type != HearsayType::join_reply) return "the peer answered with another message";
  if (moves_.on_answer(context, origin.stream)) return std::nullopt;
  join_.on_answer(context, origin.stream);
  // A peer that remembers our previous run tells us of all members that are up or failed. Any other one that we
  // knew then is gone. The failed ones must stay, because they may be the other side of a partition.
  const auto own = std::ranges::find(heard->entries, context.config.name, &wire::HeartbeatEntry::name);
  if (own != heard->entries.end() && own->generation.value != 0 &&
      own->generation < context.config.first_incarnation) {
    const auto is_failed = [&](std::string_view name) { return std::ranges::count(heard->failed, name) > 0; };
    former_.keep_only(context, is_failed);
    former_.fail_now(context, is_failed);
  }
  catch_up_.on_answer(origin.stream);
  rejoin_.on_heard(context.now.steady);
  join_request_.on_answer(context, origin, *heard);
  rejoin_.on_join_answer(context, heard->sender);
  if (!heard->absent.empty()) absentees_.on_join_answer(context, heard->absent);
  ask_doubted(context);
  context.counters.add(Count::push_pulls);
  return std::nullopt;
}

void HeartbeatProtocol::on_reply(Context& context, CallId call, const Reply& reply) {
  if (const auto* resolved = std::get_if<Resolved>(&reply)) join_.on_reply(context, call, *resolved);
}

void HeartbeatProtocol::after_outcome(Context& context) {
  const MemberId member = shared_.services.take_requested_probe();
  if (member.valid() && context.members.contains(member))
    heartbeats_.ask(context, member, context.members.address(member));
}

void HeartbeatProtocol::on_outcome(Context& context, const component::Outcome& outcome) {
  exchange_.on_outcome(context, outcome);
  catch_up_.on_outcome(context, outcome);
  rejoin_.on_outcome(context, outcome);
  moves_.on_outcome(context, outcome);
  reap_.on_outcome(context, outcome);
  heartbeats_.on_outcome(context, outcome);
  former_.on_outcome(context, outcome);
  absentees_.on_outcome(context, outcome);
  if (outcome.accepted() && outcome.claim->kind == table::Claim::Kind::missed)
    heartbeats_.begin_life(context, outcome.member);
  // A partition can delay the farewell of the previous run until the watcher knows this one.
  if (outcome.kind == component::Outcome::Kind::about_self &&
      outcome.claim->evidence.source == Evidence::Source::restarts)
    heartbeats_.refute_stop(context);
  // A member waits for this node's restart. By gossip, the new generation would reach it only after some rounds.
  if (outcome.kind == component::Outcome::Kind::stale && outcome.member == context.members.self() &&
      outcome.claim->evidence.source == Evidence::Source::restarts && outcome.claim->evidence.heard_from.valid()) {
    wire::Heartbeat& own = heartbeats_.begin(context, HearsayType::beats);
    own.entries.push_back(heartbeats_.entry(context, outcome.member, true));
    context.out.send_bare({outcome.claim->evidence.heard_from, true, broadcast::Audience::hearsay}, own);
  }
  // A verdict from silence is only our own opinion.
  if (outcome.accepted() && outcome.verdict == table::Verdict::dead &&
      std::holds_alternative<table::DeadClaim>(outcome.claim->body) &&
      outcome.claim->evidence.source != Evidence::Source::silence)
    heartbeats_.on_called_dead(outcome.member, outcome.held);
  if (outcome.kind != component::Outcome::Kind::conflict || !outcome.claim->is_name_conflict()) return;
  const auto& rival = std::get<table::AliveClaim>(outcome.claim->body);
  heartbeats_.tell_rival(context, outcome.member, Address::from_ip(rival.addr, rival.port));
}

void HeartbeatProtocol::on_time(Context& context, const Drain& drain) {
  if (std::exchange(news_, context.rumors.queued()) != context.rumors.queued()) exchange_.hurry(context);
  each_timed(*this, [&](auto& timed) {
    if (context.now.steady < timed.next_deadline()) return;
    timed.on_time(context);
    if (!context.outcomes.idle()) drain();
  });
  rejoin_.on_round(context, slowest_interval(context.config.heartbeat));
  // Probe members before they are suspected, because a verdict follows soon after.
  for (const MemberId member : verdicts_.take_doubted()) {
    if (context.members.contains(member)) shared_.crash->doubt(context, member);  // it may just have been forgotten
  }
}

Time HeartbeatProtocol::next_deadline() const {
  Time next = kNever;
  each_timed(*this, [&](const auto& timed) { next = first_of(next, timed.next_deadline()); });
  return next;
}

Result<void> HeartbeatProtocol::come_back(Context& context) {
  const auto& self = context.members.self_row();
  if (table::is_up(self.verdict)) return {};
  if (self.incarnation >= table::kIncarnationMax - 1) {
    return fail(Errc::wrong_state,
                "this node's generation is " + std::to_string(self.incarnation) + ": others believe no higher one",
                "restart it under another name, and with another data directory");
  }
  heartbeats_.announce(context, Incarnation{self.incarnation + 1});
  return {};
}

Result<void> HeartbeatProtocol::set_meta(Context& context, Bytes meta) {
  heartbeats_.set_meta(std::move(meta));
  heartbeats_.announce(context, Incarnation{context.members.self_row().incarnation});
  return {};
}

void HeartbeatProtocol::why(Context& context, const hearsay::Why& command) {
  Explanation known;
  if (const MemberId id = context.members.find(command.member); id.valid()) {
    known.heartbeat = verdicts_.view(context, id);
    known.unreadable = shared_.unread.of(context.now.steady, context.members, id);
  }
  shared_.inquiry->on_command(context, command, std::move(known));
}

std::optional<Error> HeartbeatProtocol::force_leave(Context& context, std::string_view name, bool prune) {
  if (auto error = component::not_forced(context.members, name)) return error;
  const MemberId id = context.members.find(name);
  const auto& row = context.members.row(id);
  if (table::is_up(row.verdict)) {
    return Error{Errc::wrong_state,
                 component::in_quotes(name) + " is " + name_of(table::status_of(row)) + ": it would come back",
                 "make it leave itself with `hearsay leave` there, or end its agent first"};
  }
  // With the command's copy of the name, because the table's is freed when the member is forgotten.
  table::Claim claim{table::DeadClaim{name, Incarnation{row.incarnation}, name}, {}};
  claim.evidence.source = Evidence::Source::command;
  context.submit(std::move(claim));  // gossiped with the table for a while
  if (prune) heartbeats_.forget(context, name, Incarnation{context.members.row(id).incarnation});
  return std::nullopt;
}

void HeartbeatProtocol::fill(NodeInfo& info) const {
  HeartbeatInfo& heartbeat = info.heartbeat.emplace();
  heartbeat.heartbeat = heartbeats_.heartbeat();
  heartbeat.age_of_news = age_of_news(shared_.config.heartbeat, shared_.members.up(), shared_.config.packet_bytes);
  heartbeat.watched = verdicts_.watched(shared_.config, shared_.members);
  if (!heartbeat.watched.empty() && shared_.config.heartbeat.detector == DetectorKind::phi) {
    heartbeat.highest_phi = heartbeat.watched[0].seen.phi;
    heartbeat.highest_phi_member = heartbeat.watched[0].name;
  }
  if (const auto running = catch_up_.view()) info.catch_ups.push_back(*running);
  info.is_seeking =
      join_.is_seeking(shared_.config, shared_.members) && !(former_.is_back() && !join_.is_refused());
  info.missed = former_.missed();
  info.suspicions_running = shared_.members.count(Status::suspect);
  info.lamport = shared_.config.first_lamport;  // no clock runs here; kept for the next run
}

void HeartbeatProtocol::hash(component::HashArchive& archive) {
  archive(heartbeats_, opinions_, exchange_, verdicts_, catch_up_, leave_, join_, moves_, reap_, former_,
          absentees_, reconnect_, rejoin_, own_queries_, warned_, introduced_, doubted_, news_);
}

}  // namespace hearsay::engine
