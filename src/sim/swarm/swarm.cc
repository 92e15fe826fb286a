#include "sim/swarm/swarm.h"

#include <algorithm>

#include "sim/swarm/drawing.h"
#include "sim/swarm/replaced_fleet.h"
#include "sim/swarm/rollout_plans.h"

namespace hearsay::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

Fault any_fault(base::Rng& rng, std::size_t nodes, Duration until) {
  using What = Fault::What;
  // Faults that are frequent in real clusters are listed more often.
  static constexpr What kOften[] = {What::crash, What::restart, What::restart, What::wipe,    What::pause,
                                    What::pause, What::cut,     What::cut,     What::one_way, What::loss,
                                    What::tags,  What::tags,    What::leave};
  Fault fault;
  fault.what = kOften[rng.bounded(std::size(kOften))];
  fault.at = any_of(rng, Duration{}, until / 2);
  fault.lasts = any_of(rng, milliseconds(200), until / 2);
  fault.place = rng.bounded(nodes);
  fault.other = rng.bounded(nodes);
  fault.share = 0.9 * rng.unit();
  if (fault.what == What::cut) fault.other = 0;
  if (fault.what == What::one_way && fault.other == fault.place) fault.other = (fault.place + 1) % nodes;
  if (fault.what == What::crash || fault.what == What::leave || fault.what == What::tags) fault.lasts = {};
  leave_somebody_out(fault, nodes);
  return fault;
}

// Rarer faults, from a random stream of their own.
Fault any_rare_fault(base::Rng& rng, std::size_t nodes, Duration until) {
  using What = Fault::What;
  static constexpr What kRare[] = {What::flap,    What::swizzle,      What::slow,       What::jump,     What::drift,
                                   What::corrupt, What::mass_restart, What::join_storm, What::lose_disk};
  Fault fault;
  fault.what = kRare[rng.bounded(std::size(kRare))];
  const FaultKind& kind = kind_of(fault.what);
  fault.at = any_of(rng, Duration{}, until / 2);
  if (kind.lasts == FaultKind::Lasts::must) fault.lasts = any_of(rng, milliseconds(200), until / 2);
  fault.place = rng.bounded(nodes);
  if (kind.subject == FaultKind::Subject::group) fault.other = rng.bounded(fault.place + 1);
  fault.share = rng.unit();
  switch (fault.what) {
    case What::flap:
      fault.amount = any_of(rng, milliseconds(100), seconds(10));
      break;
    case What::slow:
      fault.amount = any_of(rng, milliseconds(1), milliseconds(100));
      break;
    case What::jump:
      fault.amount = any_of(rng, milliseconds(1), std::chrono::hours(48)) - std::chrono::hours(24);
      break;
    case What::drift:
      fault.ppm = static_cast<std::int64_t>(rng.bounded(40'000)) - 20'000;
      if (fault.ppm == 0) fault.ppm = 1;
      break;
    case What::corrupt:
      fault.share *= 0.3;
      break;
    case What::mass_restart:
      fault.amount = any_of(rng, Duration{}, seconds(5));
      fault.lasts = any_of(rng, milliseconds(200), until / 4);
      fault.at /= 2;
      break;
    case What::join_storm:
      fault.count = 1 + rng.bounded(8);
      break;
    default:
      break;
  }
  leave_somebody_out(fault, nodes);
  return fault;
}

void roughen(Network::Options& network, base::Rng& rng, const Config& config) {
  const Duration timeout = config.swim.probe_timeout;
  if (rng.chance(0.3)) network.sigma = 0.8 * rng.unit();
  if (rng.chance(0.3)) network.duplicate = 0.2 * rng.unit();
  if (rng.chance(0.3)) network.reorder = 0.3 * rng.unit();
  network.reorder_by = any_of(rng, Duration{}, timeout / 2);
  if (rng.chance(0.2)) network.bandwidth = 50'000 + rng.bounded(1'000'000);
  if (rng.chance(0.2)) network.refuse = 0.2 * rng.unit();
  if (rng.chance(0.2)) network.reset = 0.2 * rng.unit();
  if (rng.chance(0.2)) network.stall = 0.1 * rng.unit();
}

void choose_heartbeat(base::Rng rng, Config& config) {
  config.family = Family::heartbeat;
  HeartbeatConfig& heartbeat = config.heartbeat;
  static constexpr ExchangeMode kModes[] = {ExchangeMode::push, ExchangeMode::pull, ExchangeMode::push_pull,
                                            ExchangeMode::digest};
  heartbeat.mode = kModes[rng.bounded(std::size(kModes))];
  heartbeat.fanout = static_cast<std::uint8_t>(1 + rng.bounded(3));
  heartbeat.expected_members = 20;
  if (rng.chance(0.3)) heartbeat.exchange_bytes_max = 1024 + static_cast<std::uint32_t>(rng.bounded(4096));
  if (rng.chance(0.3)) heartbeat.phi_distribution = PhiDistribution::exponential;
  if (rng.fork("verdict").chance(0.25)) heartbeat.verdict = VerdictRule::majority;
  if (!rng.chance(0.3)) return;
  heartbeat.detector = DetectorKind::timeout;
  const Duration age = age_of_news(heartbeat, heartbeat.expected_members, config.packet_bytes);
  heartbeat.suspect_after = std::max<Duration>(heartbeat.suspect_after, std::chrono::ceil<seconds>(age));
  heartbeat.failed_after = std::max(heartbeat.failed_after, 2 * heartbeat.suspect_after);
}

// From a random stream of their own, like the rare faults.
void choose_writes(base::Rng rng, ClusterPlan& plan, Duration until) {
  if (!rng.chance(0.7)) return;
  if (rng.chance(0.5)) plan.config.state.tombstone_age = any_of(rng, seconds(1), seconds(60));
  for (auto left = rng.bounded(60); left > 0; --left) {
    Fault write{.what = Fault::What::write};
    write.at = any_of(rng, Duration{}, until);
    write.place = rng.bounded(plan.nodes);
    plan.faults.push_back(write);
  }
}

void choose_news(base::Rng rng, ClusterPlan& plan, Duration until) {
  for (const auto what : {Fault::What::event, Fault::What::query}) {
    if (!rng.chance(0.5)) continue;
    for (auto left = rng.bounded(30); left > 0; --left) {
      Fault news{.what = what};
      news.at = any_of(rng, Duration{}, until);
      news.place = rng.bounded(plan.nodes);
      plan.faults.push_back(news);
    }
  }
}

// Power failures, large processes that end, and firewalls that refuse. Also from a random stream of their own.
void choose_endings(base::Rng rng, ClusterPlan& plan, Duration until) {
  using What = Fault::What;
  for (const What what : {What::power_off, What::dump, What::reject}) {
    if (!rng.chance(0.2)) continue;
    Fault fault{.what = what};
    fault.at = any_of(rng, Duration{}, until / 2);
    fault.place = rng.bounded(plan.nodes);
    if (what == What::dump) fault.amount = any_of(rng, milliseconds(10), seconds(10));
    if (what == What::reject) fault.other = rng.bounded(fault.place + 1);
    if (what == What::reject || (what == What::power_off && rng.chance(0.7))) {
      fault.lasts = any_of(rng, milliseconds(200), until / 2);
    }
    leave_somebody_out(fault, plan.nodes);
    plan.faults.push_back(fault);
  }
}

// Returns the time when all faults are over.
Duration choose_kv(base::Rng rng, ClusterPlan& plan, Duration until) {
  using What = Fault::What;
  const Duration age = plan.config.kv.tombstone_age = std::chrono::minutes(1);
  static constexpr What kAway[] = {What::restart, What::restart, What::wipe, What::power_off, What::cut, What::cut};
  for (auto left = 1 + rng.bounded(4); left > 0; --left) {
    Fault away{.what = kAway[rng.bounded(std::size(kAway))]};
    away.at = any_of(rng, Duration{}, until);
    away.lasts = any_of(rng, age, 4 * age);
    away.place = rng.bounded(plan.nodes);
    if (away.what == What::cut) away.other = rng.bounded(away.place + 1);
    leave_somebody_out(away, plan.nodes);
    plan.faults.push_back(away);
  }
  // A clock more than a day ahead is not believed, and two members have no majority that knows better.
  for (Fault& fault : plan.faults) {
    if (fault.what == What::jump) fault.amount /= 4;
  }
  if (rng.chance(0.4)) {
    Fault jump{.what = What::jump};
    jump.at = any_of(rng, Duration{}, until);
    jump.amount = any_of(rng, milliseconds(1), std::chrono::hours(20)) - std::chrono::hours(10);
    jump.place = rng.bounded(plan.nodes);
    plan.faults.push_back(jump);
  }
  until += 4 * age;
  for (auto left = 5 + rng.bounded(60); left > 0; --left) {
    Fault write{.what = What::kv};
    write.at = any_of(rng, Duration{}, until);
    write.place = rng.bounded(plan.nodes);
    plan.faults.push_back(write);
  }
  return until;
}

Duration longest_suspicion(const Config& config) {
  // Thresholds that the faults have distorted are limited to four times the fixed timeout.
  if (config.family == Family::heartbeat) return 4 * config.heartbeat.failed_after;
  return config.swim.suspicion_mult * config.swim.suspicion_max_mult * config.swim.probe_interval;
}

ClusterPlan any_plan(std::uint64_t seed, Family family, bool kv) {
  base::Rng rng = base::Rng(seed).fork("swarm");
  ClusterPlan plan;
  plan.seed = seed;
  plan.nodes = 2 + rng.bounded(11);
  static constexpr Profile kProfiles[] = {Profile::local, Profile::lan, Profile::lan, Profile::wan};
  plan.config = Config::of(kProfiles[rng.bounded(std::size(kProfiles))]);
  plan.config.compression = rng.chance(0.5);
  auto& swim = plan.config.swim;
  if (rng.chance(0.3)) swim.indirect_probes = static_cast<std::uint8_t>(rng.bounded(4));
  if (rng.chance(0.3)) swim.gossip_fanout = static_cast<std::uint8_t>(rng.bounded(5));
  if (rng.chance(0.3)) swim.retransmit_mult = static_cast<std::uint8_t>(1 + rng.bounded(5));
  if (rng.chance(0.2)) swim.stream_probe = false;
  if (rng.chance(0.2)) plan.config.packet_bytes = static_cast<std::uint16_t>(1024 + rng.bounded(8000));
  if (family == Family::heartbeat) choose_heartbeat(base::Rng(seed).fork("heartbeat"), plan.config);
  plan.network.latency = any_of(rng, Duration{}, swim.probe_timeout / 4);
  if (rng.chance(0.5)) plan.network.jitter = any_of(rng, Duration{}, swim.probe_timeout / 4);
  Duration chaos = seconds(20 + static_cast<std::int64_t>(rng.bounded(180)));
  const auto faults = rng.bounded(13);
  for (std::uint64_t i = 0; i < faults; ++i) plan.faults.push_back(any_fault(rng, plan.nodes, chaos));
  if (rng.chance(0.4)) {
    plan.faults.push_back({.what = Fault::What::loss, .lasts = chaos, .share = 0.3 * rng.unit()});
  }
  base::Rng rare = base::Rng(seed).fork("rare");
  const auto rare_faults = rare.bounded(5);
  for (std::uint64_t i = 0; i < rare_faults; ++i) plan.faults.push_back(any_rare_fault(rare, plan.nodes, chaos));
  choose_writes(base::Rng(seed).fork("state"), plan, chaos);
  choose_news(base::Rng(seed).fork("news"), plan, chaos);
  choose_endings(base::Rng(seed).fork("endings"), plan, chaos);
  if (rare.chance(0.6)) roughen(plan.network, rare, plan.config);
  plan.taped = rare.bounded(plan.nodes);
  if (kv) chaos = choose_kv(base::Rng(seed).fork("kv"), plan, chaos);
  const Duration quiet = quiet_time(plan.config, nodes_in_all(plan));
  plan.duration = chaos + quiet;
  plan.patience = longest_suspicion(plan.config);
  // A stalled stream takes its whole timeout, and a seed is tried again only after the next interval.
  plan.settle_max = std::max(plan.settle_max, 8 * (swim.stream_timeout + plan.config.contact.reconnect_interval));
  // Members are forgotten long after the last fault, when all running ones have been found again.
  if (rare.chance(0.3)) {
    plan.config.serf.forget_after = chaos + quiet * 3 / 4;
    plan.config.serf.tombstone_timeout = plan.config.serf.forget_after;
  }
  return plan;
}

// ---- all features together ----

constexpr Ingredient kIngredients[] = {
    {Fault::What::crash, 0.3, 2},          {Fault::What::restart, 0.5, 4},   {Fault::What::stop, 0.5, 4},
    {Fault::What::crash_on_write, 0.4, 4}, {Fault::What::wipe, 0.25, 2},     {Fault::What::restore, 0.2, 2},
    {Fault::What::power_off, 0.2, 2},      {Fault::What::power_cut, 0.2, 1}, {Fault::What::mass_restart, 0.15, 1},
    {Fault::What::pause, 0.3, 3},          {Fault::What::cut, 0.5, 4},       {Fault::What::one_way, 0.2, 3},
    {Fault::What::loss, 0.25, 3},          {Fault::What::leave, 0.2, 2},     {Fault::What::join_storm, 0.15, 1},
    {Fault::What::force_leave, 0.2, 2},    {Fault::What::prune, 0.4, 3},     {Fault::What::reload, 0.3, 4},
    {Fault::What::tags, 0.2, 3},           {Fault::What::write, 0.3, 20},    {Fault::What::event, 0.5, 20},
    {Fault::What::query, 0.4, 15},         {Fault::What::kv, 0.5, 30},       {Fault::What::health, 0.7, 6},
    {Fault::What::keys, 0.4, 8},           {Fault::What::file, 0.2, 4},
};

// Machines come and go, and the cluster is old: its limits are so low that they are reached.
void add_churn(base::Rng rng, ClusterPlan& plan, Duration at) {
  if (!rng.chance(0.25)) return;
  const Fault churn{.what = Fault::What::churn,
                    .at = at,
                    .lasts = any_of(rng, seconds(10), seconds(60)),
                    .count = 1 + rng.bounded(20)};
  plan.faults.push_back(churn);
  if (rng.chance(0.7)) plan.config.kv.past_writers_max = 8;
  // A node that is stopped for longer than serf.forget_after wakes up with members that the others have forgotten.
  const bool has_long_stop = std::ranges::any_of(plan.faults, [](const Fault& fault) {
    return (fault.what == Fault::What::stop || fault.what == Fault::What::pause) && fault.lasts > seconds(60);
  });
  if (rng.chance(0.5) && !has_long_stop)
    plan.config.serf.forget_after = plan.config.serf.tombstone_timeout = std::chrono::minutes(2);
}

// So many changes come at once that members announce their rumors, in place of sending them whole.
void add_burst(base::Rng rng, ClusterPlan& plan, Duration chaos) {
  if (!rng.chance(0.1) || plan.faults.empty()) return;
  const Duration lasts = any_of(rng, milliseconds(100), seconds(1));
  const Duration begin = std::min(plan.faults[rng.bounded(plan.faults.size())].at, chaos - lasts);
  static constexpr Fault::What kChanges[] = {Fault::What::kv, Fault::What::kv, Fault::What::write,
                                             Fault::What::event};
  for (auto left = 40 + rng.bounded(60); left > 0; --left) {
    Fault change{.what = kChanges[rng.bounded(std::size(kChanges))]};
    change.at = begin + any_of(rng, Duration{}, lasts);
    change.place = rng.bounded(plan.nodes);
    plan.faults.push_back(change);
  }
}

// Chooses the agents and their network, but no faults.
ClusterPlan plan_of_agents(std::uint64_t seed, base::Rng& rng) {
  ClusterPlan plan;
  plan.seed = seed;
  plan.data_dirs = true;
  plan.nodes = 3 + rng.bounded(5);
  plan.config = Config::of(rng.chance(0.25) ? Profile::local : Profile::lan);
  if (rng.chance(0.2)) choose_heartbeat(rng.fork("heartbeat"), plan.config);
  if (rng.chance(0.2)) plan.config.events.order_window = seconds(1);
  if (rng.chance(0.4)) plan.voters = plan.nodes >= 5 && rng.chance(0.3) ? 5 : 3;
  if (rng.chance(0.5)) plan.services = 1 + rng.bounded(plan.nodes);
  if (rng.chance(0.5)) plan.disk_delay = any_of(rng, milliseconds(1), milliseconds(200));
  plan.network.latency = any_of(rng, Duration{}, plan.config.swim.probe_timeout / 8);
  if (rng.chance(0.5)) plan.network.jitter = any_of(rng, Duration{}, plan.config.swim.probe_timeout / 8);
  if (rng.chance(0.3)) roughen(plan.network, rng, plan.config);
  if (rng.chance(0.1)) plan.taped = rng.bounded(plan.nodes);
  return plan;
}

// Clocks, slow processors and flapping links meet the features, too.
void maybe_add_rare_fault(base::Rng rng, ClusterPlan& plan, Duration longest) {
  if (!rng.chance(0.2)) return;
  Fault fault = any_rare_fault(rng, plan.nodes, longest);
  if (fault.what == Fault::What::jump) fault.amount /= 4;  // see choose_kv
  plan.faults.push_back(fault);
}

}  // namespace

// Tests name seeds that have found bugs. So a new choice gets a random stream of its own, which leaves the other
// choices of each seed as they are.
ClusterPlan all_swarm_plan(std::uint64_t seed) {
  base::Rng rng = base::Rng(seed).fork("all");
  ClusterPlan plan = plan_of_agents(seed, rng);
  if (seed % 30 == 1) return with_restarting_rack(rng, plan);
  if (seed % 60 == 32) return with_rack_restarting_in_turn(rng, plan);
  if (seed % 60 >= 8 && seed % 60 <= 10) return with_autoscaled_fleet(rng, plan);
  if (seed % 60 == 48) plan.without_sync = 1 + rng.bounded(plan.nodes / 2);
  // In some plans members are away for longer than deletions are remembered.
  const bool is_long = rng.chance(0.2);
  if (is_long) plan.config.kv.tombstone_age = plan.config.state.tombstone_age = std::chrono::minutes(1);
  const Duration longest = is_long ? seconds(200) : seconds(40);
  Moments moments(rng, any_of(rng, seconds(10), longest + seconds(20)));
  add_ingredients(rng, plan, kIngredients, moments, longest);
  base::Rng age = base::Rng(seed).fork("churn");
  const base::Rng visits = age.fork("plan");
  add_churn(visits, plan, any_of(age, Duration{}, longest));
  maybe_add_rare_fault(base::Rng(seed).fork("rare"), plan, longest);
  Duration chaos = end_of_faults(plan);
  if (plan.config.family == Family::swim && rng.chance(0.35)) add_zones(plan, chaos);
  choose_identities(plan);
  if (base::Rng rollouts = base::Rng(seed).fork("rollouts"); rollouts.chance(0.25))
    add_rollouts(rollouts, plan, moments, chaos, 0.2);
  add_burst(base::Rng(seed).fork("burst"), plan, chaos);
  for (const Fault& fault : plan.faults)
    chaos = std::max(chaos, fault.what == Fault::What::deadly_rollout ? end_of(fault) : chaos);
  set_times(plan, chaos);
  return plan;
}

ClusterPlan returning_fleet_plan(std::uint64_t seed) {
  base::Rng rng = base::Rng(seed).fork("fleet");
  ClusterPlan plan = plan_of_agents(seed, rng);
  return with_autoscaled_fleet(rng, std::move(plan));
}

ClusterPlan replaced_fleet_plan(std::uint64_t seed) {
  base::Rng rng = base::Rng(seed).fork("replaced fleet");
  ClusterPlan plan = plan_of_agents(seed, rng);
  return with_early_verdicts(with_steady_replacement(rng, with_groups(std::move(plan))));
}

ClusterPlan whole_machines_plan(std::uint64_t seed) {
  if (base::Rng(seed).fork("kind of fleet").chance(0.1)) return replaced_fleet_plan(seed);
  if (base::Rng rng = base::Rng(seed).fork("ending group"); rng.chance(0.05)) {
    ClusterPlan plan = plan_of_agents(seed, rng);
    return with_early_verdicts(with_ending_group(rng, std::move(plan)));
  }
  if (base::Rng rng = base::Rng(seed).fork("vacant groups"); rng.chance(0.1)) {
    ClusterPlan plan = plan_of_agents(seed, rng);
    return with_slow_services(with_early_verdicts(with_vacant_groups(rng, std::move(plan))));
  }
  return with_groups(with_slow_services(with_early_verdicts(with_final_shutdowns(returning_fleet_plan(seed)))));
}

ClusterPlan rollout_swarm_plan(std::uint64_t seed) {
  ClusterPlan plan = whole_machines_plan(seed);
  const bool has_time_limit = plan.rollout_max != Duration{};
  return has_time_limit ? plan : with_slow_commands(with_agent_restarts(std::move(plan)));
}

ClusterPlan swarm_plan(std::uint64_t seed, Family family) { return any_plan(seed, family, false); }
ClusterPlan kv_swarm_plan(std::uint64_t seed, Family family) { return any_plan(seed, family, true); }

ClusterPlan with_zones(ClusterPlan plan) {
  add_zones(plan, plan.duration - quiet_time(plan.config, nodes_in_all(plan)));
  return plan;
}

Duration quiet_time(const Config& config, std::size_t nodes) {
  // Every pair that lost contact must meet again. Reconnects and table exchanges choose one of N nodes at a time,
  // and a suspicion may take its full time before the last verdict.
  const auto rounds = static_cast<std::int64_t>(8 + nodes);
  return rounds * (config.contact.reconnect_interval + config.swim.push_pull_interval) +
         2 * longest_suspicion(config);
}

}  // namespace hearsay::sim
