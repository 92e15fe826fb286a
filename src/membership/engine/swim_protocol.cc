#include "membership/engine/swim_protocol.h"

#include <algorithm>

namespace hearsay::engine {

SwimProtocol::SwimProtocol(const Shared& shared, const Resources& resources, serf::Keys& keys,
                           serf::KeyRounds& key_rounds)
    : shared_(shared),
      health_(shared.config.swim.health_max),
      clock_(shared.config.first_lamport),
      intents_(clock_),
      leave_(intents_),
      sync_(clock_, intents_, shared.services),
      key_rounds_(&key_rounds),
      refute_(health_),
      probe_(base::Rng(resources.seed).fork("probe"), health_),
      relay_(base::Rng(resources.seed).fork("relay")),
      newcomer_check_(base::Rng(resources.seed).fork("vet")),
      roll_call_(base::Rng(resources.seed).fork("roll_call")),
      suspicion_(health_),
      gossip_round_(base::Rng(resources.seed).fork("gossip")),
      push_pull_(base::Rng(resources.seed).fork("push_pull"), sync_),
      join_(push_pull_),
      moves_(base::Rng(resources.seed).fork("moves"), push_pull_),
      correct_(base::Rng(resources.seed).fork("correct"), push_pull_),
      repair_(base::Rng(resources.seed).fork("repair")),
      former_(resources.former),
      reconnect_(base::Rng(resources.seed).fork("reconnect"), join_, absentees_),
      reachability_(base::Rng(resources.seed).fork("reachability")),
      name_vote_(base::Rng(resources.seed).fork("name_vote"), shared.services.queries()),
      own_queries_(base::Rng(resources.seed).fork("own_queries"), shared.services.queries(), keys, key_rounds,
                   &name_vote_) {
  keys.attach(former_.missed(), [this] {
    return !join_.has_joined() && !former_.is_back() && join_.is_seeking(shared_.config, shared_.members);
  });
}

void SwimProtocol::start(Context& context) {
  refute_.start(context, component::own_meta(context.config, context.members, context.config.tags));
  probe_.start(context);
  gossip_round_.start(context);
  announcements_.start(context);
  push_pull_.start(context);
  former_.start(context);
  sync_.tell_missed(former_.missed());
  push_pull_.tell_absent([this](const Context& later) { return absentees_.encode(later); });
  reconnect_.start(context);
}

void SwimProtocol::on_outcome(Context& context, const component::Outcome& outcome) {
  intents_.on_outcome(context, outcome);
  refute_.on_outcome(context, outcome);
  probe_.on_outcome(context, outcome);
  newcomer_check_.on_outcome(context, outcome);
  roll_call_.on_outcome(context, outcome);
  suspicion_.on_outcome(context, outcome);
  gossip_round_.on_outcome(context, outcome);
  announcements_.on_outcome(context, outcome);
  moves_.on_outcome(context, outcome);
  correct_.on_outcome(context, outcome);
  reap_.on_outcome(context, outcome);
  repair_.on_outcome(context, outcome);
  former_.on_outcome(context, outcome);
  absentees_.on_outcome(context, outcome);
  reachability_.on_outcome(context, outcome);
  name_vote_.on_outcome(context, outcome);
}

void SwimProtocol::on_probe(Context& context, const component::ProbeReport& report) {
  reachability_.on_probe(context, report);
  shared_.inquiry->on_probe(report);
  correct_.on_probe(context, report);
}

void SwimProtocol::on_pause(Context& context, Duration length) {
  probe_.on_pause(context, length);
  relay_.on_pause();
  suspicion_.on_pause(context.now.steady, length);
  reconnect_.on_pause(context, length);
}

void SwimProtocol::on_input_end(const Context& context) {
  gossip_round_.maybe_wake(context);
  announcements_.on_input_end(context);
  if (const MemberId member = shared_.services.take_requested_probe(); member.valid())
    probe_.probe_now(context, member);
}

void SwimProtocol::on_time(Context& context, const Drain& drain) {
  probe_.prefer(shared_.crash.read().unknown());
  each_timed(*this, [&](auto& timed) {
    if (context.now.steady < timed.next_deadline()) return;
    timed.on_time(context);
    if (!context.outcomes.idle()) drain();
  });
}

Time SwimProtocol::next_deadline() const {
  Time next = kNever;
  each_timed(*this, [&](const auto& timed) { next = first_of(next, timed.next_deadline()); });
  return next;
}

void SwimProtocol::on_reply(Context& context, CallId call, const Reply& reply) {
  if (const auto* resolved = std::get_if<Resolved>(&reply)) join_.on_reply(context, call, *resolved);
}

void SwimProtocol::join(Context& context, const hearsay::Join& join, bool quiet) {
  join_.on_command(context, join, quiet);
}

void SwimProtocol::why(Context& context, const hearsay::Why& command) {
  Explanation known;
  known.links = reachability_.links(context.members);
  std::erase_if(known.links, [&](const Link& link) { return link.member != command.member; });
  known.unreadable = shared_.unread.of(context.now.steady, context.members, context.members.find(command.member));
  shared_.inquiry->on_command(context, command, std::move(known));
}

void SwimProtocol::on_reconfigured(Context& context) {
  health_.set_max(context.config.swim.health_max);
  push_pull_.on_reconfigured(context);
}

void SwimProtocol::fill(NodeInfo& info) const {
  info.local_health = health_.score();
  info.is_seeking =
      join_.is_seeking(shared_.config, shared_.members) && !(former_.is_back() && !join_.is_refused());
  info.missed = former_.missed();
  info.is_unseen = push_pull_.is_unseen();
  info.lamport = clock_.reading();
  info.suspicions_running = static_cast<std::uint32_t>(suspicion_.running());
  info.links = reachability_.links(shared_.members);
  info.relays_pending = static_cast<std::uint32_t>(relay_.pending());
  info.intents_kept = static_cast<std::uint32_t>(intents_.kept());
}

void SwimProtocol::hash(component::HashArchive& archive) {
  archive(health_, clock_, intents_, leave_, own_queries_, refute_, probe_, relay_, newcomer_check_, suspicion_,
          gossip_round_, announcements_, push_pull_, unknown_prober_, join_, moves_, correct_, reap_, repair_,
          former_, absentees_, reconnect_, reachability_, name_vote_);
  if (shared_.members.zones().is_on()) archive(roll_call_);
}

}  // namespace hearsay::engine
