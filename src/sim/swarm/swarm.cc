#include "sim/swarm/swarm.h"

#include <algorithm>

namespace hearsay::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

Duration any_of(base::Rng& rng, Duration low, Duration high) {
  const auto steps = static_cast<std::uint64_t>((high - low) / milliseconds(1)) + 1;
  return low + milliseconds(rng.bounded(steps));
}

// At least one node must be outside, or the partition is no fault.
void leave_somebody_out(Fault& fault, std::size_t nodes) {
  if (kind_of(fault.what).subject != FaultKind::Subject::group || fault.other > 0) return;
  fault.place = std::min(fault.place, nodes - 2);
}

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

// Cuts between the zones end before `chaos`.
void add_zones(ClusterPlan& plan, Duration chaos) {
  base::Rng rng = base::Rng(plan.seed).fork("zones");
  plan.zoned = true;
  const std::size_t nodes = rng.chance(0.3) ? 2 + rng.bounded(plan.nodes - 1) : nodes_in_all(plan);
  const std::size_t zones = std::min<std::size_t>(nodes, 2 + rng.bounded(3));
  for (std::size_t i = 0; i < zones; ++i)
    plan.zones.push_back(
        {std::string(1, static_cast<char>('a' + i)), i * nodes / zones, (i + 1) * nodes / zones - 1});
  for (auto left = rng.bounded(4); left > 0; --left) {
    const Zone& zone = plan.zones[rng.bounded(zones)];
    const Zone& other = plan.zones[rng.bounded(zones)];
    Fault cut{.what = Fault::What::cut, .place = zone.last, .other = zone.first};
    cut.at = any_of(rng, Duration{}, chaos / 2);
    cut.lasts = any_of(rng, seconds(1), chaos / 2);
    if (&other != &zone) cut.against.emplace(other.first, other.last);
    if (std::max(zone.last, other.last) < plan.nodes && zone.last - zone.first + 1 < plan.nodes)
      plan.faults.push_back(cut);
  }
}

// ---- all features together ----

// Things go wrong when they meet. So most of them happen within a few seconds of some busy moments.
class Moments {
 public:
  Moments(base::Rng& rng, Duration until) : rng_(rng), until_(until) {
    for (auto left = 1 + rng.bounded(4); left > 0; --left) busy_.push_back(any_of(rng, seconds(5), until));
  }
  Duration pick() {
    if (rng_.chance(0.4)) return any_of(rng_, Duration{}, until_);
    const Duration busy = busy_[rng_.bounded(busy_.size())];
    const Duration spread = rng_.chance(0.3) ? milliseconds(100) : seconds(5);
    return busy + any_of(rng_, -spread, spread);
  }

 private:
  base::Rng& rng_;
  Duration until_;
  std::vector<Duration> busy_;
};

// A kind of fault that a plan has with this chance, and then up to `most` times.
struct Ingredient {
  Fault::What what;
  double chance;
  std::uint64_t most;
};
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

// Operators remove members that are down, so this one aims at the victim of an earlier fault, if there is any.
void aim_removal(base::Rng& rng, const ClusterPlan& plan, Fault& removal) {
  std::vector<Fault> ends = plan.faults;
  std::erase_if(ends, [](const Fault& fault) {
    return kind_of(fault.what).subject != FaultKind::Subject::node ||
           (!is_for_ever(fault) && fault.lasts < seconds(5));
  });
  if (ends.empty()) return;
  const Fault& end = ends[rng.bounded(ends.size())];
  removal.other = end.place;
  removal.place = (end.place + 1 + rng.bounded(plan.nodes - 1)) % plan.nodes;
  if (removal.at < end.at) removal.at = end.at + any_of(rng, seconds(1), seconds(10));
}

void add_fault(base::Rng& rng, ClusterPlan& plan, Fault fault, Duration longest) {
  using What = Fault::What;
  const FaultKind& kind = kind_of(fault.what);
  if (fault.what == What::health && plan.services == 0) return;
  fault.place = rng.bounded(fault.what == What::health ? plan.services : plan.nodes);
  if (kind.subject == FaultKind::Subject::group) fault.other = rng.bounded(fault.place + 1);
  if (kind.subject == FaultKind::Subject::link)
    fault.other = (fault.place + 1 + rng.bounded(plan.nodes - 1)) % plan.nodes;
  if (kind.subject == FaultKind::Subject::share)
    fault.share = fault.what != What::loss && rng.chance(0.7) ? 1 : rng.unit();
  if (kind.subject == FaultKind::Subject::count) fault.count = 1 + rng.bounded(2);
  if (kind.lasts != FaultKind::Lasts::no) {
    const Duration most = rng.chance(0.5) ? seconds(5) : longest;
    fault.lasts = any_of(rng, milliseconds(200), most);
  }
  if (kind.extra == FaultKind::Extra::window) fault.amount = any_of(rng, Duration{}, seconds(10));
  if (fault.what == What::force_leave || fault.what == What::prune) aim_removal(rng, plan, fault);
  if (fault.what == What::restore)
    plan.faults.push_back({.what = What::backup, .at = any_of(rng, Duration{}, fault.at), .place = fault.place});
  leave_somebody_out(fault, plan.nodes);
  plan.faults.push_back(fault);
}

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

// Versions are written at the moments of other faults, or so that those meet a later stage.
void add_rollouts(base::Rng rng, ClusterPlan& plan, Moments& moments, Duration chaos) {
  if (!rng.chance(0.25)) return;
  for (auto left = 1 + rng.bounded(4); left > 0; --left) {
    Fault fault{.what = Fault::What::rollout, .at = std::min(moments.pick(), chaos)};
    fault.place = rng.bounded(plan.nodes);
    if (rng.chance(0.5)) fault.at -= any_of(rng, Duration{}, std::min<Duration>(fault.at, seconds(12)));
    if (rng.chance(0.2)) {
      fault.what = Fault::What::deadly_rollout;
      fault.lasts = any_of(rng, seconds(5), seconds(60));
    }
    plan.faults.push_back(fault);
  }
}

void choose_agents_and_network(base::Rng& rng, ClusterPlan& plan) {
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
}

// Clocks, slow processors and flapping links meet the features, too.
void maybe_add_rare_fault(base::Rng rng, ClusterPlan& plan, Duration longest) {
  if (!rng.chance(0.2)) return;
  Fault fault = any_rare_fault(rng, plan.nodes, longest);
  if (fault.what == Fault::What::jump) fault.amount /= 4;  // see choose_kv
  plan.faults.push_back(fault);
}

// Call this after the faults are chosen, because some of them rule identities out.
void choose_identities(ClusterPlan& plan) {
  plan.identities = can_have_identities(plan) && base::Rng(plan.seed).fork("identities").chance(0.5);
  // In Serf's format, pings and their rumors have no checksum. So without keys, a flipped bit makes another event.
  if (!plan.identities)
    std::erase_if(plan.faults, [](const Fault& fault) { return fault.what == Fault::What::corrupt; });
  plan.thief = plan.identities && base::Rng(plan.seed).fork("thief").chance(0.5);
  plan.limited_roles = plan.identities && base::Rng(plan.seed).fork("roles").chance(0.6);
}

// The run ends as soon as all agree, which takes a fraction of the time that they may need.
void set_times(ClusterPlan& plan, Duration chaos) {
  plan.duration = std::chrono::ceil<seconds>(chaos) + seconds(40);
  plan.patience = quiet_time(plan.config, nodes_in_all(plan));
  plan.settle_max = 8 * (plan.config.swim.stream_timeout + plan.config.contact.reconnect_interval);
}

// Most members are ephemeral workers. The servers are cut off from them, restart, and get a new version. Faults
// that are drawn one by one hardly ever meet in this way.
ClusterPlan with_restarting_rack(base::Rng rng, ClusterPlan plan) {
  using What = Fault::What;
  const std::size_t servers = 1 + rng.bounded(plan.nodes / 2);
  plan.ephemeral = plan.nodes - servers;
  plan.voters = 0;
  Fault cut{.what = What::cut, .at = any_of(rng, seconds(20), seconds(30)), .place = servers - 1};
  cut.lasts = any_of(rng, seconds(30), seconds(150));
  plan.faults.push_back(cut);
  const Duration restart_at = cut.at + any_of(rng, -seconds(3), cut.lasts / 2);
  for (Place server = 0; server < servers; ++server) {
    static constexpr What kEnds[] = {What::stop, What::restart, What::power_off};
    Fault end{.what = kEnds[rng.bounded(std::size(kEnds))], .place = server};
    end.at = restart_at + any_of(rng, Duration{}, seconds(2));
    end.lasts = any_of(rng, seconds(1), seconds(6));
    plan.faults.push_back(end);
  }
  for (auto left = 1 + rng.bounded(2); left > 0; --left) {
    Fault write{.what = What::rollout, .at = any_of(rng, restart_at, end_of(cut))};
    write.place = rng.bounded(rng.chance(0.7) ? servers : plan.nodes);
    plan.faults.push_back(write);
  }
  // A worker is scaled in while the servers cannot see that.
  if (rng.chance(0.3))
    plan.faults.push_back({.what = What::leave, .at = any_of(rng, cut.at, end_of(cut)), .place = plan.nodes - 1});
  choose_identities(plan);
  plan.thief = false;
  set_times(plan, end_of(cut));
  return plan;
}

// Less than half of the nodes are cut off, and restart or are wiped one after the other, often before they have
// noticed the cut. Then they get a new version.
ClusterPlan with_rack_restarting_in_turn(base::Rng rng, ClusterPlan plan) {
  using What = Fault::What;
  plan.nodes = std::max<std::size_t>(plan.nodes, 5);
  const std::size_t rack = 2 + rng.bounded((plan.nodes - 3) / 2);
  plan.ephemeral = rng.bounded(plan.nodes - rack + 1);
  plan.without_sync = rng.chance(0.3) ? 1 + rng.bounded(plan.nodes / 2) : 0;
  plan.voters = 0;
  Fault cut{.what = What::cut, .at = any_of(rng, seconds(20), seconds(30)), .place = rack - 1};
  Duration next = cut.at + any_of(rng, -seconds(3), seconds(25));
  for (Place place = 0; place < rack; ++place) {
    static constexpr What kEnds[] = {What::stop, What::stop, What::restart, What::power_off, What::wipe};
    Fault end{.what = kEnds[rng.bounded(std::size(kEnds))], .at = next, .place = place};
    end.lasts = any_of(rng, seconds(1), seconds(3));
    plan.faults.push_back(end);
    next = end_of(end) + any_of(rng, seconds(1), seconds(8));
  }
  next += any_of(rng, Duration{}, seconds(70));
  plan.faults.push_back({.what = What::rollout, .at = next, .place = rng.bounded(rack)});
  cut.lasts = next + seconds(50) - cut.at;
  plan.faults.push_back(cut);
  choose_identities(plan);
  plan.thief = false;
  set_times(plan, end_of(cut));
  return plan;
}

}  // namespace

// Tests name seeds that have found bugs. So a new choice gets a random stream of its own, which leaves the other
// choices of each seed as they are.
ClusterPlan all_swarm_plan(std::uint64_t seed) {
  base::Rng rng = base::Rng(seed).fork("all");
  ClusterPlan plan;
  plan.seed = seed;
  plan.data_dirs = true;
  choose_agents_and_network(rng, plan);
  if (seed % 30 == 1) return with_restarting_rack(rng, plan);
  if (seed % 60 == 32) return with_rack_restarting_in_turn(rng, plan);
  if (seed % 60 == 48) plan.without_sync = 1 + rng.bounded(plan.nodes / 2);
  // In some plans members are away for longer than deletions are remembered.
  const bool is_long = rng.chance(0.2);
  if (is_long) plan.config.kv.tombstone_age = plan.config.state.tombstone_age = std::chrono::minutes(1);
  const Duration longest = is_long ? seconds(200) : seconds(40);
  Moments moments(rng, any_of(rng, seconds(10), longest + seconds(20)));
  for (const Ingredient& ingredient : kIngredients) {
    if (!rng.chance(ingredient.chance)) continue;
    for (auto left = 1 + rng.bounded(ingredient.most); left > 0; --left)
      add_fault(rng, plan, {.what = ingredient.what, .at = moments.pick()}, longest);
  }
  base::Rng age = base::Rng(seed).fork("churn");
  const base::Rng visits = age.fork("plan");
  add_churn(visits, plan, any_of(age, Duration{}, longest));
  maybe_add_rare_fault(base::Rng(seed).fork("rare"), plan, longest);
  Duration chaos = seconds(10);
  for (const Fault& fault : plan.faults) chaos = std::max(chaos, end_of(fault));
  if (plan.config.family == Family::swim && rng.chance(0.35)) add_zones(plan, chaos);
  choose_identities(plan);
  add_rollouts(base::Rng(seed).fork("rollouts"), plan, moments, chaos);
  add_burst(base::Rng(seed).fork("burst"), plan, chaos);
  for (const Fault& fault : plan.faults)
    chaos = std::max(chaos, fault.what == Fault::What::deadly_rollout ? end_of(fault) : chaos);
  set_times(plan, chaos);
  return plan;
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
