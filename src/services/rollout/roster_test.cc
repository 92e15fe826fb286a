#include "services/rollout/roster.h"

#include "support/component_fixture.h"

namespace hearsay::services::rollout::test {

class RolloutRoster : public tests::ComponentFixture {
 protected:
  void report(const std::string& name, std::uint64_t started) {
    roster.on_report(context(), facts, name, Report{.prefix = "web/", .format = kReportFormat, .started = started});
    roster.refresh(context(), facts);
  }

  FormerParticipants former;
  Roster roster{former};
  Facts facts{.prefix = "web/", .present = {"new", "2"}, .good = {"old", "1"}};
};

TEST_F(RolloutRoster, a_farewell_counts_only_with_a_report_of_the_run_that_the_plan_names) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"n2"}, .started = {{"n2", 7}}};
  add(2);
  table::Claim farewell{table::ExcuseClaim{"n2", Incarnation{1}}, {}};
  farewell.evidence.source = Evidence::Source::restarts;
  table->apply(now(), farewell);
  roster.refresh(context(), facts);
  EXPECT_EQ(facts.member("n2").presence, Presence::unsure);
  report("n2", 6);
  EXPECT_EQ(facts.member("n2").presence, Presence::unsure);
  report("n2", 7);
  EXPECT_EQ(facts.member("n2").presence, Presence::departed);
}

TEST_F(RolloutRoster, after_a_restart_a_report_that_was_only_passed_on_does_not_show_the_whole_fleet) {
  config.first_incarnation = Incarnation{17};
  former.resume({{"web/", "job-1", now().wall}, {"web/", "job-2", now().wall}}, now().wall);
  const MemberId member = add(2).member;
  report("n2", 1);
  EXPECT_FALSE(facts.knows_fleet);
  table->heard_from(member, steady + std::chrono::seconds(1));
  roster.refresh(context(), facts);
  EXPECT_TRUE(facts.knows_fleet);
}

}  // namespace hearsay::services::rollout::test
