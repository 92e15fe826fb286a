// The seeds that have found faults in rollouts.
#include "sim/swarm/rollout_plans.h"

#include <gtest/gtest.h>

#include <tuple>
#include <utility>

#include "sim/swarm/swarm.h"

namespace hearsay::sim {
namespace {

void expect_to_hold(const ClusterPlan& plan, const char* why) {
  for (const auto& what : judge(plan).wrong) ADD_FAILURE() << "seed " << plan.seed << ": " << what << ": " << why;
}

TEST(Swarm, seeds_of_autoscaled_fleets_that_once_failed_do_not_fail_again) {
  static constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {306, "new machines took a version for the first, after the members that had halted another had left"},
      {418, "a member that a version was not for passed unchecked, although its files had never worked"},
      {970, "the only witness of two leaves restarted before the plan had them"},
      {1526, "a member returned to a zone that had been shut down, and seemed to have died in its turn"},
      {3114, "a member had left, started again alone, and took the turn that its old copy of the plan gave it"},
      {10828, "the writer had missed both the intent and the last report of a leave, and halted for a crash"},
      {10898, "the only witness shut down when a leave was announced, but not yet complete"},
      {12571, "the only witness of a leave left before the plan had it"},
      {12688, "a member returned and shut down unheard, and seemed to have died in its trial"},
      {16917, "a shutdown right after the reboot hid the crash that the version had caused"},
      {19948, "a member that had shut down returned behind a partition, and made a second first stage"},
      {23027, "newcomers got a member that had shut down as alive, and halted when they found it failed"},
      {25736, "a late member pushed an excluded one out of its trial"},
      {43820, "a member left before its own write had a plan, started again alone, and made a second one"},
      {51791, "the last peer of a member in its trial left, and an earlier absence made that look like a cut"},
      {20217, "all witnesses of a scale-in left too, just after another member had returned"},
      {30182, "a farewell went only to members that had just shut down"},
      {32288, "a newcomer was the only survivor, and none of the others had told it of their shutdown"},
      {43540, "the only witness of a leave had just started, and had no report of that member"},
      {61009, "after a cut, a member's reports came before its return, so its old farewell excused its death"},
      {66226, "a late member whose files did not change opened the second stage for those whose files did"},
      {65926, "a seed restarted just after the writer had left, and waited for that one"},
      {71570, "a member's reports came before its return, which then looked like a restart in its trial"},
      {71609, "a member without a sync had left while the deployer was down, and might have tried the version"},
      {85436, "only an ephemeral member that was down had the plan, and the others made a second one"},
      {87694, "an unchanged member opened a stage for excluded ones that lacked the version before"},
      {96217, "the last stage died unheard, and new machines took its places"},
      {17645, "the seed had left for good, and two ephemeral members had forgotten each other"},
      {24871, "the same, after each had rolled out its own version"},
      {214235, "a restarted member waited for one that had left in order while it was down"},
      {213365, "a member that had passed restarted, and forgot that the second stage had begun"},
      {217234, "a member that was back from a shutdown vouched for a plan that it had never seen"},
      {213318, "a narrowing had used up its time in the queue, and the member lost a write"},
      {206862, "a member was narrowed before it had heard that identities are required"},
      {230002, "a newcomer was left alone, and took a member that had shut down before its join for a cut"},
      {248443, "all members left in the middle of a rollout, and new ones took the next version for the first"},
      {247578, "a restarted member still counted peers as missed that it had met, and its leave blocked the rest"},
      {256052, "a fleet came back from a shutdown, and began again while new machines had continued without it"},
      {271724, "a restart of most of the fleet hit three members in their trial, and the version was blamed"},
      {289893, "the same"},
      {300565, "a member that had failed an earlier version did not vouch for its end during a later trial"},
      {301835, "a member left before its join was answered, and told nobody"},
      {308314, "new machines found the last member during its leave, but after its hand-over"},
      {305454, "excluded members had outlived the others, and had given the version to a new machine"},
      {327121, "a late member left its turn for a newer version, and the next one got the unproven one, too"},
      {335642, "the only member that kept running lacked the permission, so nobody handed over to it"},
      {351171, "a member had left and returned, and its new report came before the news of its return"},
      {351855, "a member was restarted three times in a few seconds, and the version was blamed"},
      {218603, "the same"},
      {363481,
       "a new machine that had got no place yet died of the version, and the returning fleet overlooked it"},
      {364661, "the last witness of an unrecorded failure was a late member, and did not pass it on"},
      {370084, "a member returned while the last witness of an end was shutting down, and was not told of it"},
      {372235, "the status had no row for the excluded member that blocked a rollout"},
      {383053, "a late member waited for members that had left while it was away, and did not ask for them"},
      {380456, "a member was barred while the fleet restarted, and a node that had missed its farewell halted"},
      {419918, "a member that had left met an old agent without a sync, which left before it counted as old"},
      {434464, "a barred member left, and the only witness forgot that in a restart"},
      {427877, "the first members of a new zone tried only gateways that had shut down, and blamed the version"},
      {437132, "a member that had only announced its turn shut down, and counted against the version"},
      {444546, "a member was barred in its trial and left, and a node that had missed its intent halted"},
      {470616, "a returning member got the last witness's hand-over before its table, and was not asked again"},
      {394103, "a member that was down never found the newcomer that had outlived their seed"},
      {318994, "the same with swim"},
      {502779, "a member returned among newcomers that knew it, and took itself for alone for 15 s"},
      {558749, "a member shut down without a farewell to the newcomers that had probed it for 4 s"},
      {491226,
       "a seed left before it had told the other member of a newcomer, which missed that member's farewell"},
      {548004, "the same when the seed shut down"},
      {516045, "the last member took itself for unjoined when its ephemeral peers were forgotten"},
      {521682, "a member kept a replaced version while nobody was left to try the next one, which excluded it"},
      {514283, "the last witness shut down while an agent without a sync was still leaving"},
      {278366, "ephemeral members stayed split after a cut, because their seed had left"},
      {376557, "the same with identities"},
      {513250, "an ephemeral member returned after its seed and all that it knew had left"},
      {559339, "a member told the others of a leave, but waited for that member itself"},
      {596693, "a member waited for a plan with a saved member, whose leave the only writer of plans had heard"},
      {609161,
       "members shut down with a plan in which one that had returned was gone, and that one tried the version"},
      {615819, "a member had missed a short run of another one, and did not believe the others' word on its leave"},
      {615689, "the last old member left just after two newcomers had joined it, and they never met"},
      {635835, "the only witness of a shutdown ended without a word to a member that had just returned"},
      {543276, "the checker overlooked the second soak of a member that was barred, and had kept the version"},
  };
  for (const auto& [seed, why] : kFound) expect_to_hold(returning_fleet_plan(seed), why);
}

TEST(Swarm, seeds_of_fleets_with_final_shutdowns_that_once_failed_do_not_fail_again) {
  constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {10001401, "a restarted member kept counting one from an earlier plan, whose shutdown a witness had heard"},
      {10006762, "the same with a tagged file"},
      {10007410, "a late member waited for members that had shut down while it was away"},
      {10003126, "a member that returned took suspects in its peer's table for a cut, but they had shut down"},
      {10005450, "the same"},
      {10006597, "the same with a tagged file"},
      {10009758, "an agent missed half of its cluster since its start, and did not ask whether that had shut down"},
      {707299,
       "a seed shut down just after two joins, and the last old member ended without knowing the newcomers"},
      {737404, "the last member took an agent that had shut down for lost, once it had declared that one failed"},
      {736873, "a restarted witness ignored a handed-over shutdown, because its first table had that suspect"},
  };
  for (const auto& [seed, why] : kFound) expect_to_hold(with_final_shutdowns(returning_fleet_plan(seed)), why);
}

TEST(Swarm, seeds_of_fleets_with_early_verdicts_that_once_failed_do_not_fail_again) {
  constexpr std::tuple<std::uint64_t, int, const char*> kFound[] = {
      {11001264, 6, "members learned that the agent they awaited had left, and began before the halt arrived"},
      {11000624, 4, "the only witness of a leave restarted during it, and the leaver told nobody else"},
      {752708, 30, "late members lacked their share, and that kept the next version waiting for records"},
      {759284, 6, "the only witness of a member's death shut down before the halt was recorded"},
      {757928, 30, "a restarted member waited for one whose shutdown before the write a running agent had heard"},
      {757287, 30, "two members left at once, and the one that knew the last member did not pass the other end on"},
  };
  for (const auto& [seed, pause_seconds, why] : kFound) {
    ClusterPlan plan = with_final_shutdowns(returning_fleet_plan(seed));
    plan.config.crash.pause_max = std::chrono::seconds(pause_seconds);
    expect_to_hold(plan, why);
  }
}

TEST(Swarm, seeds_of_rollouts_with_quick_services_that_once_failed_do_not_fail_again) {
  constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {744811, "the only witness of an unrecorded failure had no sync, and did not pass it on"},
      {763740,
       "a late member had shut down in its trial, and then opened a stage although its files stayed the same"},
      {777893, "a new machine did not know that the second stage had begun, and allowed too few shutdowns"},
      {819601, "the status had no row for a member that only another member was missing"},
      {838172, "the operator could not skip a member that had returned to another cluster"},
      {871299, "new machines lowered the limit on shutdowns that a scale-in had raised"},
      {887549, "a member waited for an agent whose zone had shut down, although another had heard that"},
      {888234, "the last two members of a zone told only each other that they shut down"},
      {897455, "new machines got the report of a trial, but met no witness of the shutdown that had ended it"},
      {891808, "a new machine joined through a member that had left, and the last agent never heard of it"},
      {910106, "a barred member had shut down in its turn, and its short return made the only witness forget that"},
      {919707, "an ephemeral member returned to a zone that was cut off, and was forgotten by its old timer"},
      {924516, "the only agent that might give orders could not name the members that another one missed"},
      {960771, "a member was barred in its turn, and could not say how that had ended after all had restarted"},
      {960868, "a member that was still leaving was saved as one that had shut down, and would return"},
      {986022,
       "a new machine joined through a member that was shutting down, and the last agent never heard of it"},
      {10000499, "a member shut down unheard in its trial, and its next run was too short to report"},
  };
  for (const auto& [seed, why] : kFound)
    expect_to_hold(with_early_verdicts(with_final_shutdowns(returning_fleet_plan(seed))), why);
}

TEST(Swarm, seeds_of_rollouts_that_once_failed_do_not_fail_again) {
  constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {1047152, "a machine without files got its turn while it was still booting"},
      {1053389, "the writer had seen the last members leave just before its write, and then restarted"},
      {1070306, "a scale-in ended three members in their turns, one after another"},
      {1121788, "a member that had left rolled out alone while its join was still under way"},
      {1123801, "a new machine replaced the excluded member that had outlived an agent without a sync"},
      {1125790, "a barred member whose trial had failed dropped itself from the plan"},
      {1157985, "a new machine did not believe the saved leave of an excluded member"},
      {1144812, "two members that had left took each other for witnesses of the time in between"},
      {1152005, "a member that had left trusted an agent without a sync that had been down since before the write"},
      {1161848, "the report of a barred member claimed an orderly end, and counted when the permission returned"},
      {1196152, "the simulator took a join that was under way for one with a member that had started meanwhile"},
      {2040834, "the service of a barred member was broken, and the next member got the version all the same"},
  };
  for (const auto& [seed, why] : kFound)
    expect_to_hold(with_slow_services(with_early_verdicts(with_final_shutdowns(returning_fleet_plan(seed)))), why);
}

TEST(Swarm, a_seed_from_before_groups_could_be_vacant_does_not_fail_again) {
  expect_to_hold(
      with_groups(with_slow_services(with_early_verdicts(with_final_shutdowns(returning_fleet_plan(1504149))))),
      "a dead first member lost its place before the only witness of its turn had noticed its silence");
}

TEST(Swarm, seeds_of_whole_machines_that_once_failed_do_not_fail_again) {
  constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {1302876, "a halt named a later stage, because members without a report were taken to have passed"},
      {650182, "members that had left restarted as a cluster of their own, and the operator did not join them"},
      {1482264, "a halted file would have passed with another change, because its group had ended"},
      {1492811, "a newcomer passed the end of a member's earlier run on as that of its present one"},
      {1510099, "an agent without a sync forgot an unrecorded failure when the one that had told it restarted"},
      {1535514,
       "a member forgot the stage of its failure when it followed the late turns, so another node guessed it"},
      {1524671, "the last old members did not hand over to new machines, whose zone still counted as cut off"},
      {1526021, "the same for the only witness of five shutdowns"},
      {1549287, "only a member that may give no orders knew for whom the rollout was waiting"},
      {1590213, "a boot script counted as a sign that the service had been healthy, and as having fetched nothing"},
      {1591079, "new machines all took the change of their group at once, although no member had tried it"},
      {1595465, "a machine that needed no turn after all kept an empty directory as its fallback"},
      {1595493, "a machine left its first turn while the commands failed, and crashed, so another one got it"},
      {1649692,
       "a machine was still trying an untried change when the next version became good, and a second got it"},
      {1646376, "an agent without a sync had outlived the whole fleet, and took itself for one that had left"},
      {1512915, "after an accident, the operator did not follow the advice to join members that had left"},
      {1672852, "a new machine had not seen two shutdowns, and took its turn in the pause after them"},
      {1691826, "a boot script got the turn of a newer version, and the service then had no time to boot"},
      {1735852, "all members had left a first version that failed, and new ones took the next for the first"},
      {1753576, "a machine crashed in its turn, and a late one got the same change before the halt was recorded"},
      {1542343,
       "the simulated syncs named no group for a tagged file, so a machine without it was its first stage"},
  };
  for (const auto& [seed, why] : kFound) expect_to_hold(whole_machines_plan(seed), why);
}

TEST(Swarm, seeds_of_the_present_plans_that_once_failed_do_not_fail_again) {
  constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {1805932, "a member that had just started gave away the turn of one whose sync had not gone back yet"},
      {1806047, "a machine on which the first version had failed took an untried change without a turn"},
      {1821315, "new machines outvoted the members behind a partition, and both sides began a first stage"},
      {1832446, "a member that had been cut off saw only the shutdown after a crash, and its plan excused both"},
      {1906674, "three restarts of one agent halted a good version"},
      {1947523, "the simulated sync of a barred member ended its command, which a real one does not"},
      {1946765, "the only member that knew of a group had left, so the result did not name it as untried"},
  };
  for (const auto& [seed, why] : kFound) expect_to_hold(rollout_swarm_plan(seed), why);
}

TEST(Swarm, seeds_of_replaced_fleets_that_once_failed_do_not_fail_again) {
  constexpr std::pair<std::uint64_t, const char*> kFound[] = {
      {1300476, "members that had passed were replaced before the next stage was over"},
      {1301482, "each turn went to the oldest machine, which ended before it had begun"},
      {1306449, "after a return to the first stage, the old machines kept their places"},
      {1302852, "the last member that had passed always ended before the result was recorded"},
      {1409565, "a node had long been asking about a member, and did not ask again when that one left"},
      {1408503, "a late member waited behind members that had shut down before it joined"},
      {1409866, "a seed shut down before it had told the others of its newcomer"},
      {1414992, "the writer was gone, and the facts changed during each wait for it"},
  };
  for (const auto& [seed, why] : kFound) expect_to_hold(replaced_fleet_plan(seed), why);
}

}  // namespace
}  // namespace hearsay::sim
