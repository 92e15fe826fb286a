#include "sim/swarm/rollout_plans.h"

#include <algorithm>

namespace hearsay::sim {
namespace {

using std::chrono::seconds;

constexpr Ingredient kOrderlyChurn[] = {{Fault::What::stop, 0.7, 4},
                                        {Fault::What::leave, 0.6, 3},
                                        {Fault::What::join_storm, 0.5, 3},
                                        {Fault::What::mass_restart, 0.2, 1}};
constexpr Ingredient kFleetAccidents[] = {{Fault::What::full_disk, 0.6, 3},
                                          {Fault::What::restart, 0.3, 2},
                                          {Fault::What::power_off, 0.3, 2},
                                          {Fault::What::cut, 0.3, 2}};

// Only n1, which has no sync, keeps running. The others return, or new machines come in their place.
void scale_to_zero(base::Rng& rng, ClusterPlan& plan, Duration at) {
  plan.without_sync = std::max<std::size_t>(plan.without_sync, 1);
  const Duration pause = any_of(rng, seconds(10), seconds(90));
  const bool are_replaced = rng.chance(0.5);
  for (Place place = 0; place < plan.nodes; ++place) {
    if (place == 1) continue;
    Fault end{.what = are_replaced ? Fault::What::leave : Fault::What::stop, .place = place};
    end.at = at + any_of(rng, Duration{}, seconds(8));
    if (!are_replaced) end.lasts = pause;
    plan.faults.push_back(end);
  }
  if (are_replaced)
    plan.faults.push_back({.what = Fault::What::join_storm, .at = at + pause, .count = 1 + rng.bounded(4)});
  if (rng.chance(0.5))
    plan.faults.push_back({.what = Fault::What::rollout, .at = at + any_of(rng, Duration{}, pause), .place = 1});
}

// Without the deployer, nobody could write the records. So it may shut down, but it always returns.
void keep_one_deployer(ClusterPlan& plan) {
  plan.one_deployer = true;
  std::erase_if(plan.faults, [](const Fault& fault) {
    return fault.place == 0 && (fault.what == Fault::What::leave || is_for_ever(fault));
  });
  for (Fault& fault : plan.faults) {
    if (fault.what == Fault::What::rollout || fault.what == Fault::What::deadly_rollout) fault.place = 0;
  }
}

}  // namespace

void add_rollouts(base::Rng& rng, ClusterPlan& plan, Moments& moments, Duration chaos, double deadly) {
  for (auto left = 1 + rng.bounded(4); left > 0; --left) {
    Fault fault{.what = Fault::What::rollout, .at = std::min(moments.pick(), chaos)};
    fault.place = rng.bounded(plan.nodes);
    if (rng.chance(0.5)) fault.at -= any_of(rng, Duration{}, std::min<Duration>(fault.at, seconds(12)));
    if (rng.chance(deadly)) {
      fault.what = Fault::What::deadly_rollout;
      fault.lasts = any_of(rng, seconds(5), seconds(60));
    }
    plan.faults.push_back(fault);
  }
}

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

ClusterPlan with_autoscaled_fleet(base::Rng rng, ClusterPlan plan) {
  constexpr Duration kLongest = seconds(50);
  const bool has_accidents = rng.chance(0.4);
  plan.voters = plan.services = 0;
  plan.ephemeral = rng.chance(0.5) ? rng.bounded(plan.nodes) : 0;
  plan.without_sync = rng.chance(0.3) ? 1 + rng.bounded(plan.nodes / 2) : 0;
  plan.tagged_versions = rng.chance(0.4);
  Moments moments(rng, kLongest);
  add_ingredients(rng, plan, kOrderlyChurn, moments, kLongest);
  if (has_accidents) {
    add_ingredients(rng, plan, kFleetAccidents, moments, kLongest);
  } else {
    plan.network.loss = plan.network.corrupt = plan.network.refuse = plan.network.reset = plan.network.stall = 0;
  }
  if (rng.chance(0.2)) scale_to_zero(rng, plan, moments.pick());
  add_rollouts(rng, plan, moments, end_of_faults(plan), has_accidents ? 0.3 : 0);
  if (plan.config.family == Family::swim && rng.chance(0.3)) {
    add_zones(plan, end_of_faults(plan));
    if (!has_accidents)
      std::erase_if(plan.faults, [](const Fault& fault) { return fault.what == Fault::What::cut; });
  }
  choose_identities(plan);
  plan.thief = false;
  if (plan.limited_roles && rng.chance(0.5)) keep_one_deployer(plan);
  plan.boot_scripts = rng.chance(0.5);
  set_times(plan, end_of_faults(plan));
  return plan;
}

ClusterPlan with_ending_group(base::Rng rng, ClusterPlan plan) {
  using What = Fault::What;
  plan.voters = plan.services = 0;
  plan.taped.reset();
  plan.network.loss = plan.network.corrupt = plan.network.refuse = plan.network.reset = plan.network.stall = 0;
  plan.grouped_versions = true;
  plan.faults.push_back({.what = What::rollout, .at = seconds(10)});
  const Duration scale_in = any_of(rng, seconds(20), seconds(50));
  for (Place place = 1 + rng.bounded(2); place < plan.nodes; ++place) {
    const What end = rng.chance(0.5) ? What::leave : What::stop;
    plan.faults.push_back({.what = end, .at = scale_in + any_of(rng, Duration{}, seconds(8)), .place = place});
  }
  Duration at = scale_in;
  for (auto writes = 1 + rng.bounded(2); writes > 0; --writes) {
    at += any_of(rng, seconds(1), seconds(25));
    plan.faults.push_back({.what = What::rollout, .at = at});
  }
  if (rng.chance(0.5))
    plan.faults.push_back(
        {.what = What::join_storm, .at = at + any_of(rng, Duration{}, seconds(40)), .count = 1 + rng.bounded(3)});
  set_times(plan, end_of_faults(plan));
  return plan;
}

ClusterPlan with_vacant_groups(base::Rng rng, ClusterPlan plan) {
  using What = Fault::What;
  plan.grouped_versions = plan.vacant_groups = true;
  plan.faults.push_back({.what = What::rollout, .at = any_of(rng, seconds(5), seconds(10))});
  const Duration scale_out = any_of(rng, seconds(25), seconds(60));
  plan.faults.push_back({.what = What::join_storm, .at = scale_out, .count = 2 + rng.bounded(4)});
  if (rng.chance(0.5))
    plan.faults.push_back({.what = What::rollout, .at = scale_out + any_of(rng, -seconds(15), seconds(15))});
  // It is the first by its name, so it is likely to have the first turn.
  if (rng.chance(0.4)) {
    static constexpr What kEnds[] = {What::stop, What::leave, What::restart};
    Fault end{.what = kEnds[rng.bounded(std::size(kEnds))],
              .at = scale_out + any_of(rng, seconds(1), seconds(10)),
              .place = plan.nodes};
    if (end.what != What::leave) end.lasts = any_of(rng, seconds(1), seconds(30));
    plan.faults.push_back(end);
  }
  return with_autoscaled_fleet(rng.fork("fleet"), std::move(plan));
}

ClusterPlan with_early_verdicts(ClusterPlan plan) {
  base::Rng rng = base::Rng(plan.seed).fork("pause");
  const Duration pause = seconds(2 + rng.bounded(5));
  if (rng.chance(0.5)) plan.config.crash.pause_max = pause;
  return plan;
}

ClusterPlan with_slow_services(ClusterPlan plan) {
  plan.slow_services = base::Rng(plan.seed).fork("slow services").chance(0.25);
  return plan;
}

ClusterPlan with_groups(ClusterPlan plan) {
  plan.grouped_versions = base::Rng(plan.seed).fork("groups").chance(0.25);
  return plan;
}

ClusterPlan with_slow_commands(ClusterPlan plan) {
  plan.slow_commands = base::Rng(plan.seed).fork("slow commands").chance(0.2);
  return plan;
}

ClusterPlan with_agent_restarts(ClusterPlan plan) {
  base::Rng rng = base::Rng(plan.seed).fork("agent restarts");
  plan.agents_end_alone = rng.chance(0.25);
  if (!plan.agents_end_alone) return plan;
  std::vector<Duration> writes;
  for (const Fault& fault : plan.faults) {
    if (fault.what == Fault::What::rollout) writes.push_back(fault.at);
  }
  for (const Duration written_at : writes) {
    for (auto left = rng.bounded(3); left > 0; --left) {
      Fault restart{.what = Fault::What::stop, .at = written_at + any_of(rng, Duration{}, seconds(10))};
      restart.place = rng.bounded(plan.nodes);
      // Around the time after which a sync goes back, and the others give its turn away.
      restart.lasts = any_of(rng, seconds(1), seconds(15));
      plan.faults.push_back(restart);
    }
  }
  set_times(plan, end_of_faults(plan));
  return plan;
}

ClusterPlan with_final_shutdowns(ClusterPlan plan) {
  if (base::Rng(plan.seed).fork("final shutdowns").chance(0.5)) return plan;
  base::Rng rng = base::Rng(plan.seed).fork("scale-in");
  for (Fault& fault : plan.faults) {
    const bool is_deployer = plan.one_deployer && fault.place == 0;
    if (fault.what == Fault::What::stop && !is_deployer && rng.chance(0.6)) fault.lasts = {};
  }
  return plan;
}

}  // namespace hearsay::sim
