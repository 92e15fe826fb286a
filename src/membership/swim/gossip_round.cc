#include "membership/swim/gossip_round.h"

#include <algorithm>
#include <utility>

#include "membership/broadcast/peer_picker.h"
#include "membership/component/end_message.h"
#include "membership/component/subject.h"
#include "membership/component/suspicion_bounds.h"

namespace hearsay::swim {

using component::Context;
using component::Origin;
using component::Outcome;
using table::Verdict;

namespace {

table::Claim heard(const Context& context, const Origin& origin, std::string_view accuser) {
  table::Claim claim;
  claim.evidence.source = Evidence::Source::gossip;
  claim.evidence.accuser = accuser;
  claim.evidence.heard_from = origin.from;
  claim.verbatim = origin.verbatim;
  claim.trust = component::trust_in(context, origin);
  return claim;
}

// Every implementation names the accuser, so a message without one is damaged. Accepting it would give a verdict
// without evidence, here and at every node that we pass it on to.
bool is_nobodys(Context& context, std::string_view accuser) {
  if (accuser.empty()) context.counters.add(Count::dropped_malformed);
  return accuser.empty();
}

// With this many rumors of the services in the last seconds, news often comes twice within an interval.
constexpr std::size_t kSteadyLoadRumors = 16;

Duration pause_between_news(const Context& context) {
  const Duration interval = context.config.swim.gossip_interval;
  return context.rumors.recent().size() >= kSteadyLoadRumors ? interval / 2 : interval;
}

// Members drop an event once 512 later ones have come, so events cannot wait for a load to end, as keys can. If
// they must be sent whole, rounds come early, while one packet still holds them all and so each peer of a round
// gets each.
constexpr int kEarlyRoundsPerInterval = 20;
bool do_events_pile_up(const Context& context) {
  const auto waiting = context.rumors.whole_events();
  return waiting.rumors > 1 && 2 * waiting.bytes > context.rumors.message_bytes_max() &&
         context.members.near_up() > 1;
}

struct RoundPace {
  Duration pause;
  std::size_t peers;
};
// An announcement also fetches what this node lacks, so even pauses reach the last member sooner. There are more
// announcements than the fanout, because they replace the packets that are sent at once, too.
RoundPace round_pace(const Context& context) {
  const SwimConfig& swim = context.config.swim;
  if (!context.rumors.is_announcing() || swim.gossip_fanout == 0 || do_events_pile_up(context))
    return {swim.gossip_interval, swim.gossip_fanout};
  return {swim.gossip_interval * 2 / (3 * swim.gossip_fanout), 1};
}

}  // namespace

void GossipRound::start(Context& context) {
  tick_ = context.after(rng_.within(context.config.swim.gossip_interval));
}

void GossipRound::on_message(Context& context, const Origin& origin, const wire::Alive& alive) {
  const table::AliveClaim body{alive.node, alive.incarnation,
                               alive.addr, component::port_or_own(context, alive.port),
                               alive.meta, alive.vsn};
  if (context.members.is_echo(body)) return;
  auto claim = heard(context, origin, {});
  claim.body = body;
  context.submit(std::move(claim));
}

void GossipRound::on_message(Context& context, const Origin& origin, const wire::Suspect& suspect) {
  if (is_nobodys(context, suspect.from)) return;
  auto claim = heard(context, origin, suspect.from);
  claim.body = table::SuspectClaim{suspect.node, suspect.incarnation, suspect.from};
  context.submit(std::move(claim));
}

void GossipRound::on_message(Context& context, const Origin& origin, const wire::Dead& dead) {
  if (is_nobodys(context, dead.from)) return;
  auto claim = heard(context, origin, dead.from == dead.node ? std::string_view{} : dead.from);
  claim.body = table::DeadClaim{dead.node, dead.incarnation, dead.from};
  context.submit(std::move(claim));
}

void GossipRound::on_outcome(Context& context, const Outcome& outcome) {
  if (component::is_overtaken(context, outcome)) return;
  const bool confirms =
      outcome.kind == Outcome::Kind::confirmed &&
      outcome.accusers - 1u <=
          component::suspicion_bounds(context.config.swim, context.members.near_up()).confirmations;
  const bool is_untold = outcome.claim->kind == table::Claim::Kind::known || outcome.claim->is_from_last_run();
  if ((!outcome.accepted() && !confirms) || is_untold) return;
  const auto& claim = *outcome.claim;
  encoded_.clear();
  base::ByteWriter writer(encoded_);
  std::string_view subject;
  ByteView verbatim = claim.verbatim;
  auto rumor_class = broadcast::RumorClass::membership;
  if (const auto* alive = std::get_if<table::AliveClaim>(&claim.body)) {
    subject = alive->name;
    // Taken from the row: a claim about ourselves may point to memory that has been freed.
    const auto& row = context.members.row(outcome.member);
    wire::encode(writer, wire::Alive{Incarnation{row.incarnation}, subject, context.members.addr(outcome.member),
                                     row.port, context.members.meta(outcome.member), row.versions});
  } else if (const auto* suspect = std::get_if<table::SuspectClaim>(&claim.body)) {
    subject = suspect->name;
    wire::encode(writer, wire::Suspect{suspect->incarnation, suspect->name, suspect->from});
  } else if (const auto* dead = std::get_if<table::DeadClaim>(&claim.body)) {
    subject = dead->name;
    if (dead->from == dead->name) rumor_class = broadcast::RumorClass::departure;
    const wire::Dead message = component::end_message(context.members, *dead);
    wire::encode(writer, message);
    if (!message.extension.empty()) verbatim = {};  // that may lack the signature
  } else {
    return;
  }
  context.rumors.push(rumor_class, broadcast::Audience::all, subject,
                      verbatim.empty() ? ByteView(encoded_) : verbatim);
}

void GossipRound::maybe_wake(const Context& context) {
  const auto& rumors = context.rumors;
  const bool has_news = std::exchange(queued_, rumors.queued()) != rumors.queued();
  if (has_news && context.now.steady >= next_at_once_ && rumors.whole_bytes() <= rumors.message_bytes_max() &&
      context.members.near_up() > 1)
    at_once_ = context.now.steady;
  if (rumors.empty()) return;
  const Duration interval = context.config.swim.gossip_interval;
  if (std::exchange(asleep_, false) && tick_ < context.now.steady)
    tick_ += (context.now.steady - tick_ + interval - Duration(1)) / interval * interval;
  if (do_events_pile_up(context)) tick_ = std::min(tick_, context.after(interval / kEarlyRoundsPerInterval));
}

void GossipRound::on_time(Context& context) {
  if (context.now.steady >= at_once_) send_at_once(context);
  if (asleep_ || context.now.steady < tick_) return;
  tick_ = context.after(round_pace(context).pause);
  asleep_ = context.rumors.empty();
  if (!asleep_) send_round(context);
  // Several short rounds stand for one, so they should not repeat a peer either.
  const bool continues =
      !asleep_ && context.rumors.is_announcing() && told_lately_.size() < context.config.swim.gossip_fanout;
  if (!continues) return told_lately_.clear();
  told_lately_.insert(told_lately_.end(), picked_.begin(), picked_.end());
}

void GossipRound::send_at_once(Context& context) {
  const auto& swim = context.config.swim;
  at_once_ = kNever;
  next_at_once_ = context.after(pause_between_news(context));
  // At least half of the transmissions are left for the rounds, which outlast a short outage.
  const std::size_t peers = std::min<std::size_t>(std::size_t{2} * swim.gossip_fanout,
                                                  component::transmit_limit(context.config, context.members) / 2);
  const auto listens = [](MemberId, const table::Row& row) { return table::is_up(row.verdict) && !row.refuses; };
  broadcast::pick_peers(context.members, rng_, peers, listens, told_lately_);
  for (const MemberId peer : told_lately_) context.out.send_rumors(component::peer_of(context.members, peer));
}

void GossipRound::send_round(Context& context) {
  const auto& swim = context.config.swim;
  const std::size_t peers = round_pace(context).peers;
  const auto may_listen = [&](MemberId, const table::Row& row) {
    if (table::is_up(row.verdict)) return !row.refuses;
    return row.verdict == Verdict::dead && context.now.steady - row.verdict_since <= swim.gossip_to_the_dead;
  };
  // In a small cluster a rumor may be sent only twice. It must not go to the same peer both times.
  const auto is_untold = [&](MemberId id, const table::Row& row) {
    return may_listen(id, row) && !std::ranges::contains(told_lately_, id);
  };
  broadcast::pick_peers(context.members, rng_, peers, is_untold, picked_);
  if (picked_.empty() && !told_lately_.empty())
    broadcast::pick_peers(context.members, rng_, peers, may_listen, picked_);
  for (const MemberId peer : picked_) context.out.send_rumors(component::peer_of(context.members, peer));
}

}  // namespace hearsay::swim
