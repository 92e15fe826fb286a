#include "services/rollout/untried_groups.h"

#include "services/rollout/fleet_test.h"

namespace hearsay::services::rollout::test {

class RolloutUntriedGroups : public RolloutFleet {
 protected:
  using Names = std::set<std::string>;

  Report& report_of(const std::string& name) { return facts.members.at(name).report; }
  void name_groups(const Names& names) {
    report_of("a").all_groups = names;
    report_of("a").all_groups_of = "new";
  }
  // The version is good, and these new machines of its group "db" have no files.
  void add_new_machines(const std::string& names) {
    finish("abcdef");
    facts.untried_groups = {"db"};
    for (const char name : names) {
      facts.members[{name}] = facts.members.at("a");
      report_of({name}).has = report_of({name}).fallback = kEmptyVersion;
      report_of({name}).groups = group_ids("new", {"db"});
    }
  }
};

TEST_F(RolloutUntriedGroups, a_version_becomes_good_with_the_names_of_the_groups_that_have_not_passed) {
  name_groups({"db", "web", "cache"});
  report_of("b").groups = group_ids("new", {"web"});
  report_of("c").all_groups = {"of an earlier version"};
  report_of("c").all_groups_of = "old";
  facts.tried_groups = {"cache"};
  set("abcdef", Phase::passed);
  EXPECT_EQ(verdict().due, Verdict::Due::good);
  EXPECT_EQ(groups_left_untried(facts, verdict().queue), Names{"db"});
}

TEST_F(RolloutUntriedGroups, new_machines_take_turns_until_one_has_passed) {
  add_new_machines("ghi");
  EXPECT_EQ(allowed(), "g");
  report_of("g").is_late = true;
  set("g", Phase::soaking);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  set("g", Phase::passed);
  report_of("g").passed = "new";
  EXPECT_EQ(verdict().due, Verdict::Due::tried_groups);
  EXPECT_EQ(newly_tried_groups(facts, verdict().queue).groups, Names{"db"});
}

TEST_F(RolloutUntriedGroups, a_first_stage_of_two_needs_two_passes) {
  facts.present.plan.value().stages = "2";
  add_new_machines("ghi");
  report_of("g").is_late = true;
  report_of("g").passed = "new";
  set("g", Phase::passed);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
}

TEST_F(RolloutUntriedGroups, a_pass_outside_the_group_proves_nothing) {
  add_new_machines("g");
  facts.members.erase("g");
  report_of("a").passed = "new";
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
}

}  // namespace hearsay::services::rollout::test
