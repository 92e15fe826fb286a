#include "sim/swarm/swarm.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <set>
#include <utility>

#include "hearsay/rollouts.h"

namespace hearsay::sim {
namespace {

TEST(Swarm, a_hundred_seeds_hold_every_invariant_and_agree_in_the_end) {
  const char* wanted = std::getenv("HEARSAY_SEEDS");
  const std::uint64_t seeds = wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 100;
  std::uint64_t apart = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const auto [wrong, is_apart] = judge(swarm_plan(seed));
    for (const auto& what : wrong) ADD_FAILURE() << "seed " << seed << ": " << what;
    apart += is_apart ? 1 : 0;
  }
  EXPECT_LE(apart, seeds / 20) << "clusters of which less was demanded";
}

TEST(Swarm, fifty_seeds_of_the_heartbeat_family_hold_every_invariant_and_agree_in_the_end) {
  const char* wanted = std::getenv("HEARSAY_SEEDS");
  const std::uint64_t seeds = wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 50;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    for (const auto& what : judge(swarm_plan(seed, Family::heartbeat)).wrong)
      ADD_FAILURE() << "seed " << seed << ": " << what;
  }
}

TEST(Swarm, a_few_seeds_lose_no_shared_configuration_and_hold_the_same_in_the_end) {
  const char* wanted = std::getenv("HEARSAY_SEEDS");
  const std::uint64_t seeds = wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 6;
  for (const Family family : {Family::swim, Family::heartbeat}) {
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
      for (const auto& what : judge(kv_swarm_plan(seed, family)).wrong)
        ADD_FAILURE() << name_of(family) << " seed " << seed << ": " << what;
    }
  }
}

// script/test runs many more with the optimised program.
TEST(Swarm, agents_with_all_features_keep_their_promises_and_agree_in_the_end) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    for (const auto& what : judge(all_swarm_plan(seed)).wrong) ADD_FAILURE() << "seed " << seed << ": " << what;
  }
}

TEST(Swarm, its_plans_are_valid_and_have_every_fault_of_agents) {
  std::set<Fault::What> seen;
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    const ClusterPlan plan = all_swarm_plan(seed);
    for (const auto& error : validate_plan(plan)) ADD_FAILURE() << "seed " << seed << ": " << error.cause;
    for (const Fault& fault : plan.faults) seen.insert(fault.what);
  }
  for (std::size_t kind = 0; kind < kFaultKinds; ++kind) {
    const auto what = static_cast<Fault::What>(kind);
    EXPECT_TRUE(seen.contains(what) || !needs_data_dirs(what)) << name_of(what);
  }
}

TEST(Swarm, shrinking_leaves_what_a_failure_needs) {
  using std::chrono::seconds;
  ClusterPlan plan;
  plan.nodes = 7;
  plan.duration = seconds(60);
  plan.network.jitter = std::chrono::milliseconds(3);
  plan.faults = {{.what = Fault::What::pause, .at = seconds(5), .lasts = seconds(3), .place = 2},
                 {.what = Fault::What::cut, .at = seconds(10), .lasts = seconds(600), .place = 0, .other = 0},
                 {.what = Fault::What::loss, .at = seconds(1), .lasts = seconds(5), .share = 0.1}};
  ASSERT_FALSE(judge(plan).wrong.empty()) << "a partition that never ends";
  const ClusterPlan least = shrink(plan, 200);
  EXPECT_FALSE(judge(least).wrong.empty());
  ASSERT_EQ(least.faults.size(), 1u);
  EXPECT_EQ(least.faults[0].what, Fault::What::cut);
  EXPECT_EQ(least.nodes, 2u);
  EXPECT_EQ(least.network.jitter, Duration{});
}

// Seeds that failed in longer runs of the swarm, and the cause.
TEST(Swarm, seeds_that_once_failed_do_not_fail_again) {
  static constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {42, "two nodes repeated a leave to each other with later times, until it overrode the member's return"},
      {499, "the run ended just before a suspicion was refuted, which happens often on that network"},
      {531, "a member that lost its disk joined at an older Lamport time than others knew, and was not told"},
      {5648, "all nodes restarted during a partition, and the only seed left: neither part remembered the other"},
      {5762, "a member that was started again after it had left still counted as leaving"},
      {5927, "the same"},
      {6009, "a newcomer's only contact crashed before it had told others of it"},
      {11356, "a member that lost its disk joined at the Lamport time of its last leave"},
      {61894, "the same, because it had been told of the join of its previous run"},
      {12289, "on a network that refuses and stalls streams, two minutes were too short to join"},
      {12757, "the same"},
      {523, "states were sent with pings, which have no checksum, and a bit was flipped"},
      {2955, "the same"},
  };
  for (const auto& [seed, why] : kFound) {
    for (const auto& what : judge(swarm_plan(seed)).wrong)
      ADD_FAILURE() << "seed " << seed << ": " << what << ": " << why;
  }
}

TEST(Swarm, seeds_with_all_features_that_once_failed_do_not_fail_again) {
  static constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {2191387, "after a power cut, the only member that knew of an earlier version came back last"},
      {1948828, "a member lost its fallback after a crash, and took the next version without a turn"},
      {1947867, "a wiped agent took itself for a new cluster, although old members sent it heartbeats"},
      {1947360, "the farewell of a barred member hid that the version had killed its earlier run"},
      {1951850, "two nodes that disagreed on a forced leave revised a plan for ever"},
      {1962676, "a version killed a wiped member that took it for the first one, and then got a first stage"},
      {1963174, "a member that the version had killed came back wiped, and its shutdown gave the first turn away"},
      {1884951, "wiped agents took themselves for a new cluster, although an old member probed one of them"},
      {65192, "a wiped agent was the only participant on its side of a cut, and took itself for the fleet"},
      {72932, "the same"},
      {71552, "a restarted agent forgot a member that was barred for a moment"},
      {103772, "a forgotten member did not count again when it got its permission back"},
      {1912162, "late gossip of a member's start brought its instance back after its next crash"},
      {1920282, "a late update of a crashed member undid a forced leave in its own zone"},
      {6, "a prune ended the nodes on which a query was open"},
      {81, "news of a member's later run came after the prune of an earlier one"},
      {287, "the gossiped copy of a query came after its end, and was handled again"},
      {478, "the same"},
      {303, "a member that was away missed a prune"},
      {1567, "the same"},
      {379, "an old table brought a pruned member back"},
      {1418, "the same"},
      {381, "a late TCP probe took the service of a healthy member out"},
      {472, "a deleted key stayed"},
      {1212, "a write that was due at the start looked like a pause of an hour, which delayed all timeouts"},
      {1926, "the same"},
      {3059, "the same"},
      {4144, "the same"},
      {6327, "the same"},
      {3933, "keys that expired together did so in the order of their addresses"},
      {7709, "with keys and heartbeats, a member that only pulled stayed unknown to those that answered it"},
      {8423, "the same"},
      {6773, "a rotation did not name a member that was pruned meanwhile"},
      {100432, "the same"},
      {100727, "two events with one time replaced each other around a restart, and neither was handled"},
      {102030, "a member confirmed a deletion that it only knew of, and kept its own older value"},
      {204022, "with heartbeats, the instance of a crashed member came back before the member was suspected"},
      {204213, "a key that a clock which was ahead had dated expired only on its writer"},
      {7705, "an event from before a member's join counted as owed to it"},
      {14915, "a pruned member that ran reached the others on TCP, and so never joined again"},
      {9635, "a change of the keys that waited for the disk undid a reload"},
      {10697, "an event from before a member's join counted as owed to it"},
      {14773, "the same"},
      {15425, "a member that was only remembered was dropped, and then heard of"},
      {15779, "the simulated operator gave all members the keys of one that was left out"},
      {16830, "a prune was about an earlier generation, which is allowed"},
      {5957, "a prune lost against a join that its node had not heard of, which is allowed"},
      {215, "the instance of a member that was still silent came back after two seconds"},
      {3495, "with heartbeats, a farewell that a partition had delayed took the instances of the next run out"},
      {3897, "the same"},
      {501740, "a rollout's halt was lost with the report of the member that had left during its trial"},
      {520661, "an old table undid the forced leave of a member that was only remembered"},
      {505252, "an instance of another zone came back after 12 s, and a zone of two needs 30 s for its verdict"},
      {674291, "a paused member's instance came back in other zones just before its zone's verdict got there"},
      {674919, "an old table brought back an earlier run of an ephemeral member of another zone"},
      {685940, "two members had joined one that was cut off, and that was pruned during a rotation of the keys"},
      {702407, "most members had stopped in order, so they never failed by a majority, and kept their leaderships"},
      {711235, "the names of short-lived leaders displaced an election's epoch, and an older one took its place"},
      {738995,
       "a machine went silent just after its agent had crashed, and the instance came back after two seconds"},
      {750881, "with heartbeats, a member crashed just after its return, and its old instance came back"},
      {766635, "the clock was set back just after a restart, and failed members were kept that much longer"},
      {779943, "an ephemeral member joined a zone that had long been cut off, and was forgotten at once"},
      {794199, "a pruned member was known only to a restored one, which was cut off and pruned too"},
      {824750, "a member of another zone was cut off until a failed one was forgotten, and brought it back"},
      {825523, "an agent refused the reload of the operator's keyring, overwrote the file, and ended"},
      {907665, "after a restart, a member looked for peers that had long been gone, and not for the living ones"},
      {916966, "a member missed the last verdicts of a zone, and took its members for reachable"},
      {922042, "a paused member passed on a rumor of an earlier run, and a crashed member was alive again"},
      {926981, "the first values of a run that had crashed unnoticed came late, and counted as a timer's doing"},
      {944152, "a member without a majority rightly kept the names of suspects as led, and so refused a new one"},
      {948678,
       "a paused agent overwrote the operator's keyring, who then reloaded keys that the file did not have"},
      {954230,
       "three farewells came one after another when a partition ended, and each kept the next run's instance out"},
      {1011876, "a late heartbeat of a member that had stopped brought its instance back"},
      {1041753, "with heartbeats, the excuse of a paused member ended before it was suspected"},
      {1054783, "a member joined one that had left, and knew only of a crashed one"},
      {1061966, "a member of another zone crashed just after its return, and its old instance came back"},
      {1102820, "an admitter retired a job whose last write only limited members had"},
      {1105295, "a new member asked only jobs that had ended for the time of events"},
      {1105438, "the checker wanted a key for an ephemeral member whose address another machine had taken"},
      {1110887, "a limited member forgot a failed job during a cut, and other zones did not believe its prune"},
      {1112275, "the values of a far member's new run came before the news of its failure, and were awaited again"},
      {1112532, "a narrowed member had the last copy of its earlier write"},
      {1113955, "the same"},
      {1139760, "a lifeline that a partition had broken ended after a farewell, which then passed for a crash"},
      {1152503, "a peer forgot past writers during a repair, which took that for a restart, and ended in vain"},
      {1166428, "a restriction had the same bytes as an earlier one, which a wider role had replaced"},
      {1230905, "a member forgot its failure in a rollout, because its agent had started from a backup"},
      {1231554, "the last member could not skip those that it missed, and its role could not remove them"},
      {1240354, "after a power cut, a new version made two of six members forget the others, and finish alone"},
      {1262560, "a wiped member took its own write for the first version, just after the others had found it"},
      {1262451, "new machines joined a member that was cut off, and together they tried a halted version"},
      {1262753, "the checker overlooked that a slow node reads of a member's second run long after it has ended"},
      {1265276, "members that had been shut down counted as witnesses that a first stage had not begun"},
      {1313973, "a member died of a version while the others were shut down, and those made a second plan"},
      {1317446, "a member dropped the value of a narrowed writer, did not remember that, and fetched it again"},
      {1317842, "the only member that had seen another one die of a version crashed before the halt was recorded"},
      {1321783, "a new machine got a version from a member that was cut off and leaving, and tried it alone"},
      {1327843, "the checker expected stages of machines that had all lost their disks, and knew of no other"},
      {1337670, "the operator skipped hundreds of gone members one by one, even where it could remove them"},
      {1340308,
       "a member crashed before it had saved its first copy, and took its own write for the first version"},
      {1340826, "the same on a wiped member, whose first comparison took longer than two seconds"},
      {1347539, "a member died of a version just after its announcement, and came back at once without its disk"},
      {1348014, "a new machine joined a remnant of the cluster, restarted, and then took that for the whole fleet"},
      {1365493, "a wiped member without seeds joined, was cut off, and gave a new one its empty copy as complete"},
      {1415301, "the values of a member that had returned and crashed again brought its instance back"},
      {1453130, "a thief with a valid key replayed the facts of a forgotten member, which no member can prevent"},
      {1454780,
       "the swarm admitted its thief in a session that the admitter lacked, and a farewell was sent in it"},
      {1455561, "with heartbeats, a wiped member whose seed was paused stayed alone until it had failed"},
      {1455921, "a zone that was cut off lost its last member and got new ones, which then counted as reachable"},
      {1514399, "the checker expected stages for the first version that any machine had ever applied"},
      {1528476, "an agent showed a halt that was not yet on its disk, and crashed"},
      {1528829, "the checker forgot that a command had named a paused member, which still waited for its keyring"},
      {1529447, "the checker expected stages of wiped machines whose wiped seed was cut off from all with a disk"},
      {1542776, "the correction of a first version that had failed everywhere was applied without stages"},
      {1577127, "after broken connections, a narrowed member waited ever longer to have its write countersigned"},
      {1605025, "the swarm took a leave for a clean one, although no member had been up to hear it"},
      {1620185, "an agent took itself for cut off from members that the operator had skipped"},
      {1623366, "a member crashed in its turn with all witnesses, was barred, and the next one got the version"},
      {1641804, "a member died of the version, was barred, and counted as departed when it was back"},
      {1658190,
       "a newcomer made a second plan, while a restarted member still missed the one that had died of the first"},
      {1661253, "a member left, restarted and was found by another, so a thief could replay its signed leave"},
      {1672002, "a stream that was opened just after a pause had its timeout extended by the whole pause"},
      {1672901, "the last update of a dead member came through a third zone, and undid its forced leave"},
      {1673978, "a late member returned on each side of a partition, and gave that side a majority"},
      {1675418, "a restarted node heard a member that it missed, but did not join it for half a minute"},
      {1680417, "the status had no rows for the forgotten members that blocked a rollout"},
      {1692222, "a paused member read an old deletion, forgot it at once, and then took the deleted value"},
      {1696304, "a member had left with a version but no plan, and began it again with newcomers"},
      {1722934, "a forced leave tied with the member's join, and another zone showed it as leaving for good"},
      {1723991, "many newcomers joined a wiped member without its seed, and took each other for the cluster"},
      {1727458, "with heartbeats, members that restarted during a partition forgot the other side for good"},
      {1729709, "a member that the first stage had never counted testified that this stage had not begun"},
      {1677937, "a restarted member saw the others again before their reports, and finished a rollout alone"},
      {1800011, "a late farewell dropped a restarted member from the plan, and another took its turn too"},
      {1803997, "an ephemeral member's second run was forgotten under the prune of its first, and came back"},
      {1812972, "with heartbeats, a member that was late with its verdict brought a forgotten one back"},
      {1820114, "a simulated backup had the keys of one time, and the identities of another"},
      {1821267, "a member that had its turn in the plan counted as the first stage of the late ones"},
      {1826122, "a member's farewell still counted after reports of its next run, so it lost the first turn"},
      {1826587, "the same, but only the plan showed that it had returned"},
      {1839265, "members that had restarted unnoticed testified that the first one had not begun"},
      {1839334, "a simulated sync that had never run saved its end, and so began before its agent's join"},
      {1852573, "clock readings that had waited during a pause set the clock back, so deletions ended early"},
      {1877911, "a rack that was cut off restarted in turn, and took itself for the whole fleet"},
      {1980184, "a new machine got the address of one that the version had killed, which then seemed to have left"},
      {2020952, "a wiped member took an old one for new, and let it replace a suspect behind a cut"},
      {2101172, "an ephemeral member behind a cut stopped counting, because another node had forgotten it first"},
      {2507257, "the status had no row for a saved member that might have tried the version"},
      {2514123, "the same for ephemeral members that all had forgotten"},
      {2714010, "a burst of led names displaced an ended epoch, and the one before it came back"},
      {2714829, "the seed had left for good, and nothing led an ephemeral member back to the cluster"},
      {2743716, "two members refused each other's comparisons, and each failure made the other ask again at once"},
      {2748683,
       "the writer's clock was ahead, so a member that returned took the version for one that nobody had tried"},
      {2795059, "a member that had failed went back to its late turn, and its report forgot the failure"},
      {2845614, "news of a good version gave a write another run, whose plan had another member first"},
  };
  for (const auto& [seed, why] : kFound) {
    for (const auto& what : judge(all_swarm_plan(seed)).wrong)
      ADD_FAILURE() << "seed " << seed << ": " << what << ": " << why;
  }
}

TEST(Swarm, a_rack_that_restarts_in_turn_behind_a_cut_reports_no_success) {
  using std::chrono::seconds;
  for (const int first_stop : {28, 34, 38, 48, 60, 75}) {
    for (const std::uint32_t ephemeral : {0u, 5u}) {
      ClusterPlan plan = all_swarm_plan(1877911);  // n0 and n1 of seven are cut off after 27 s
      plan.ephemeral = ephemeral;
      for (Fault& fault : plan.faults) {
        if (fault.what == Fault::What::stop) fault.at = seconds(first_stop + (fault.place == 0 ? 0 : 8));
      }
      for (const auto& what : judge(plan).wrong) ADD_FAILURE() << first_stop << ", " << ephemeral << ": " << what;
    }
  }
}

TEST(Swarm, a_fleet_that_has_stopped_at_once_continues_its_rollout_without_a_member_that_stays_away) {
  using std::chrono::seconds;
  ClusterPlan plan;
  plan.nodes = 4;
  plan.data_dirs = true;
  plan.duration = plan.patience = seconds(100);
  plan.faults = {{.what = Fault::What::rollout, .at = seconds(20), .place = 1}};
  for (Place place = 0; place < plan.nodes; ++place) {
    Fault stop{.what = Fault::What::stop, .at = seconds(23), .lasts = seconds(place == 3 ? 75 : 5)};
    stop.place = place;
    plan.faults.push_back(stop);
  }
  Duration done_at = Duration::max();
  const auto on_notice = [&](Duration at, bool is_joining, Place, const Notice& notice) {
    const auto* changed = notice.as<RolloutChanged>();
    if (changed != nullptr && !is_joining && at > seconds(23) && changed->rollout.state == Rollout::State::done)
      done_at = std::min(done_at, at);
  };
  run_cluster(plan, [](double) { return true; }, {.notice = on_notice});
  EXPECT_LT(done_at, seconds(23 + 75));
}

// n1 has no sync. It writes a deadly version, which a new machine gets, and shuts down after 90 s.
ClusterPlan plan_with_deadly_version_on_n1(std::uint64_t seed, Duration length, Duration machine_comes_at,
                                           Duration n1_down_for) {
  using std::chrono::seconds;
  ClusterPlan plan;
  plan.seed = seed;
  plan.nodes = 6;
  plan.without_sync = 3;
  plan.data_dirs = true;
  plan.duration = plan.patience = length;
  if (seed % 2 == 0) plan.config.family = Family::heartbeat;
  plan.faults = {
      {.what = Fault::What::deadly_rollout, .at = seconds(20), .lasts = length - seconds(30), .place = 1},
      {.what = Fault::What::join_storm, .at = machine_comes_at, .count = 1},
      {.what = Fault::What::stop, .at = seconds(90), .lasts = n1_down_for, .place = 1}};
  return plan;
}

// Only n1, which has no sync, runs while a new machine dies of the version. It is down when the others return.
TEST(Swarm, a_fleet_that_returns_waits_for_the_agent_that_has_outlived_it) {
  using std::chrono::milliseconds;
  using std::chrono::seconds;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ClusterPlan plan = plan_with_deadly_version_on_n1(seed, seconds(200), seconds(25), seconds(80));
    // With the later seeds, two further agents without a sync, n3 and n5, shut down and return with the fleet.
    if (seed <= 5) {
      plan.nodes = 4;
      plan.without_sync = 1;
    }
    // Without their disks, they begin at the same incarnation again.
    if (seed > 10) {
      plan.faults.push_back({.what = Fault::What::lose_disk, .at = seconds(50), .place = 3});
      plan.faults.push_back({.what = Fault::What::lose_disk, .at = seconds(50), .place = 5});
    }
    for (Place place = 0; place < plan.nodes; ++place) {
      if (place == 1) continue;
      Fault stop{.what = Fault::What::stop, .at = seconds(20) + milliseconds(900), .lasts = seconds(80)};
      stop.place = place;
      plan.faults.push_back(stop);
    }
    for (const auto& what : judge(plan).wrong) ADD_FAILURE() << "seed " << seed << ": " << what;
  }
}

// n0, n2 and n4 have syncs. They shut down, n1 gives a deadly version to a new machine, and is down when they
// return.
ClusterPlan plan_with_halt_on_absent_agent(std::uint64_t seed, Duration fleet_stops_at) {
  using std::chrono::seconds;
  ClusterPlan plan = plan_with_deadly_version_on_n1(seed, seconds(300), seconds(30), seconds(190));
  for (const Place place : {0u, 2u, 3u, 4u, 5u}) {
    const Duration at = place % 2 == 0 ? fleet_stops_at : seconds(20) + std::chrono::milliseconds(900);
    plan.faults.push_back({.what = Fault::What::stop, .at = at, .lasts = seconds(100) - at, .place = place});
  }
  return plan;
}

TEST(Swarm, a_fleet_that_returns_without_a_plan_waits_for_the_agent_that_has_outlived_it) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    for (const auto& what : judge(plan_with_halt_on_absent_agent(seed, std::chrono::seconds(18))).wrong)
      ADD_FAILURE() << "seed " << seed << ": " << what;
  }
}

// n1 has left before the members shut down, and has joined again since. So only n3 and n5 miss it.
TEST(Swarm, a_fleet_that_returns_waits_for_an_agent_that_only_others_have_met) {
  using std::chrono::seconds;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    ClusterPlan plan = plan_with_halt_on_absent_agent(seed, seconds(12));
    plan.faults.push_back({.what = Fault::What::leave, .at = seconds(6), .place = 1});
    plan.faults.push_back({.what = Fault::What::stop, .at = seconds(11), .lasts = seconds(4), .place = 1});
    for (const auto& what : judge(plan).wrong) ADD_FAILURE() << "seed " << seed << ": " << what;
  }
}

// An agent that has lost its disk has never heard of n1.
TEST(Swarm, further_restarts_of_a_fleet_do_not_end_its_wait_for_the_agent_that_has_outlived_it) {
  using std::chrono::milliseconds;
  using std::chrono::seconds;
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    const bool has_plan = seed > 12;
    ClusterPlan plan = plan_with_halt_on_absent_agent(seed, has_plan ? milliseconds(20'900) : seconds(18));
    plan.faults.push_back({.what = Fault::What::lose_disk, .at = seconds(50), .place = 3});
    // Otherwise only n5 has the version.
    if (has_plan) plan.faults.push_back({.what = Fault::What::lose_disk, .at = seconds(50), .place = 5});
    // Before or after they have declared n1 failed.
    const Duration first_restart = seconds(seed % 3 == 0 ? 110 : 145);
    for (const Duration at : {first_restart, first_restart + seconds(50)}) {
      for (const Place place : {0u, 2u, 4u})
        plan.faults.push_back({.what = Fault::What::stop, .at = at, .lasts = seconds(3), .place = place});
    }
    for (const auto& what : judge(plan).wrong) ADD_FAILURE() << "seed " << seed << ": " << what;
  }
}

// No operator helps in these plans, and the checker allows no halt of a good version.
TEST(Swarm, machines_that_come_leave_and_shut_down_neither_halt_nor_block_a_rollout) {
  using std::chrono::seconds;
  const char* wanted = std::getenv("HEARSAY_SEEDS");
  const std::uint64_t seeds = wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 30;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    base::Rng rng(seed);
    ClusterPlan plan;
    plan.seed = seed;
    plan.nodes = 6;
    plan.data_dirs = true;
    plan.duration = plan.patience = seconds(100);
    plan.identities = plan.limited_roles = seed % 3 == 0;
    if (seed % 3 == 1) plan.config.family = Family::heartbeat;
    plan.faults = {{.what = Fault::What::rollout, .at = seconds(20), .place = rng.bounded(plan.nodes)}};
    for (const Fault::What what : {Fault::What::stop, Fault::What::leave, Fault::What::join_storm}) {
      if (what == Fault::What::join_storm && plan.identities) continue;  // they would have no invitation
      Fault fault{.what = what, .at = seconds(18) + rng.within(seconds(16))};
      if (what == Fault::What::stop) fault.lasts = seconds(5) + rng.within(seconds(50));
      if (what == Fault::What::join_storm) fault.count = 2;
      fault.place = 1 + rng.bounded(plan.nodes - 1);
      plan.faults.push_back(fault);
    }
    for (const auto& what : judge(plan).wrong) ADD_FAILURE() << "seed " << seed << ": " << what;
  }
}

TEST(Swarm, seeds_that_once_lost_shared_configuration_do_so_no_more) {
  static constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {5008, "a write was older than an entry that its member had fetched, because another clock was ahead"},
      {5286, "only one member knew that a key was deleted, and no other believed it"},
  };
  for (const auto& [seed, why] : kFound) {
    for (const auto& what : judge(kv_swarm_plan(seed)).wrong)
      ADD_FAILURE() << "seed " << seed << ": " << what << ": " << why;
  }
}

TEST(Swarm, seeds_of_the_heartbeat_family_that_once_failed_do_not_fail_again) {
  static constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {38, "the last node to suspect found no majority: the others had already declared the member failed"},
      {172, "the same"},
      {883, "the same, but the others had heard that it left"},
      {67, "a node that suspected all others contacted none, and they had forgotten it"},
      {94, "the same"},
      {520, "a member lost its disk after a leave, joined a node that did not know of it, and was not told"},
      {336, "a member that lost its disk began above one earlier generation, and was not told of a higher one"},
      {1209, "the same"},
      {95, "majority: nodes that had missed a member's last generation did not settle it"},
      {467,
       "a member that lost its disk got no answer from a node that knew its earlier run, and did not accept that "
       "node"},
  };
  for (const auto& [seed, why] : kFound) {
    for (const auto& what : judge(swarm_plan(seed, Family::heartbeat)).wrong)
      ADD_FAILURE() << "seed " << seed << ": " << what << ": " << why;
  }
}

}  // namespace
}  // namespace hearsay::sim
