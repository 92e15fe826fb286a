#include "services/rollout/groups.h"

#include "services/rollout/fleet_test.h"
#include "services/rollout/plan.h"

namespace hearsay::services::rollout::test {

class RolloutGroups : public RolloutFleet {
 protected:
  void add_to_group(const std::string& names, const std::string& group, const std::string& version = "new") {
    for (const char name : names) facts.members.at({name}).report.groups.merge(group_ids(version, {group}));
  }
};

TEST_F(RolloutGroups, a_group_in_the_last_stage_has_a_first_stage_of_its_own) {
  add_to_group("def", "db");
  set("abc", Phase::passed);
  EXPECT_EQ(allowed(), "abcd");
  EXPECT_EQ(verdict().rollout.reason, "d has not begun yet");
  EXPECT_TRUE(with_member_rows(facts, verdict()).members.back().note.contains("until the first of those"));
  set("d", Phase::soaking);
  EXPECT_EQ(allowed(), "abcd");
  EXPECT_EQ(verdict().rollout.line(), "stage 3 of 3: d has applied it, and is being watched");
  set("d", Phase::passed);
  EXPECT_EQ(allowed(), "abcdef");
}

TEST_F(RolloutGroups, a_group_gets_no_turn_before_its_stage) {
  add_to_group("cd", "db");
  EXPECT_EQ(allowed(), "a");
}

TEST_F(RolloutGroups, a_member_waits_for_each_of_its_groups) {
  add_to_group("de", "db");
  add_to_group("ef", "east");
  set("abcd", Phase::passed);
  EXPECT_EQ(allowed(), "abcde");
  set("d", Phase::waiting);
  EXPECT_EQ(allowed(), "abcd");
}

TEST_F(RolloutGroups, the_groups_of_another_version_hold_nobody_back) {
  add_to_group("def", "db", "old");
  set("abc", Phase::passed);
  EXPECT_EQ(allowed(), "abcdef");
}

TEST_F(RolloutGroups, an_urgent_fix_does_not_wait_for_them) {
  add_to_group("def", "db");
  facts.present.orders.is_at_once = true;
  EXPECT_EQ(allowed(), "abcdef");
}

TEST_F(RolloutGroups, a_group_stays_proven_when_its_first_member_has_ended) {
  add_to_group("aef", "db");
  set("abcd", Phase::passed);
  set("a", Presence::departed);
  facts.present.plan = decode<Plan>(encode(revise_plan(facts)));
  facts.members.erase("a");
  EXPECT_EQ(allowed(), "bcdef");
}

TEST_F(RolloutGroups, late_members_have_them_too) {
  facts.present.plan->stages = "1";
  add_to_group("ef", "db");
  finish("abc");
  facts.members.at("d").report.is_late = true;
  set("d", Phase::passed);
  EXPECT_EQ(allowed(), "de");
}

// They may announce it before either has heard that the other one is in its group.
TEST_F(RolloutGroups, the_witness_confirms_one_turn_of_a_group_even_in_a_large_last_stage) {
  for (int number = 0; number < 40; ++number) {
    const std::string name = "m" + std::to_string(number);
    facts.members[name] = facts.members.at("a");
    facts.present.plan->order.push_back(name);
  }
  facts.present.plan->stages = "1";
  add_to_group("ef", "db");
  set("a", Phase::passed);
  set("def", Phase::announced);
  facts.members.at("a").report.confirms = verdict().announcements;
  EXPECT_EQ(verdict().announcements.size(), 1u);
  EXPECT_EQ(verdict().unheard, std::set<std::string>{"f"});
}

}  // namespace hearsay::services::rollout::test
