#include "services/rollout/census.h"

#include "support/component_fixture.h"

namespace hearsay::services::rollout {
namespace {

class CensusTest : public tests::ComponentFixture {
 protected:
  using Coverage = wire::RolloutCensus::Coverage;

  CensusTest() {
    config.family = Family::heartbeat;  // so that all members speak hearsay's protocol
    add(2);
    facts.members["n2"] = {.presence = Presence::up, .report = {.prefix = "web/", .format = kReportFormat}};
  }
  void save(const std::string& name) { former.resume({{"web/", name, now().wall}}, now().wall); }
  // The member that is asked lists n2 and "listed", and has seen "left" leave.
  void ask_and_get(Coverage coverage) {
    auto now_context = context();
    census.on_time(now_context, facts);
    const StreamId stream = std::get<component::Outbox::Request>(out->items().at(0)).stream;
    census.on_answer(now_context, facts, stream,
                     {"", coverage, {{"n2"}, {"listed"}, {"left", wire::RolloutCensus::kHasLeft}}});
  }
  std::string counted() const {
    std::string names;
    for (const RolloutParticipant& member : former.counted(now().wall)) names += member.name + ";";
    return names;
  }

  FormerParticipants former;
  Census census{former};
  Facts facts{.prefix = "web/"};
};

TEST_F(CensusTest, a_complete_list_replaces_the_saved_one) {
  save("saved");
  ask_and_get(Coverage::complete);
  EXPECT_EQ(counted(), "listed;");
  EXPECT_TRUE(facts.has_census);
  EXPECT_EQ(census.next_deadline(), kNever);
}

TEST_F(CensusTest, a_peer_that_has_begun_with_an_empty_list_only_adds_to_the_saved_one) {
  save("saved");
  ask_and_get(Coverage::partial);
  EXPECT_EQ(counted(), "listed;saved;");
  EXPECT_FALSE(facts.has_census);
}

TEST_F(CensusTest, a_member_without_a_sync_only_adds_to_the_list) {
  facts.members.clear();
  former.of("web/")["earlier"] = now().wall;
  ask_and_get(Coverage::complete);
  EXPECT_EQ(counted(), "earlier;listed;n2;");
  EXPECT_FALSE(facts.has_census);
}

TEST_F(CensusTest, an_answer_on_another_stream_is_ignored) {
  save("saved");
  census.on_answer(context(), facts, StreamId{77}, {"", Coverage::complete});
  EXPECT_EQ(counted(), "saved;");
}

TEST_F(CensusTest, members_that_are_known_only_by_name_are_passed_on_with_their_absence) {
  save("saved");
  steady += std::chrono::seconds(90);
  const wire::RolloutCensus answer = census.make_answer(context(), facts);
  ASSERT_EQ(answer.members.size(), 2u);
  EXPECT_EQ(answer.members[0].name, "saved");
  EXPECT_EQ(answer.members[0].absent_seconds, 90u);
}

TEST_F(CensusTest, a_new_machine_replaces_a_listed_member) {
  facts.members["new"] = facts.members["n2"];
  ask_and_get(Coverage::complete);
  EXPECT_EQ(counted(), "");
}

TEST_F(CensusTest, a_new_machine_with_a_name_that_the_peer_has_seen_leave_replaces_nobody) {
  facts.members["left"] = facts.members["n2"];
  ask_and_get(Coverage::complete);
  EXPECT_EQ(counted(), "listed;");
}

}  // namespace
}  // namespace hearsay::services::rollout
