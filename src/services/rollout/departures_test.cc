#include "services/rollout/departures.h"

#include "support/component_fixture.h"

namespace hearsay::services::rollout {
namespace {

class DeparturesTest : public tests::ComponentFixture {
 protected:
  std::size_t confirmed(std::string_view name, std::uint32_t within_seconds) {
    auto now_context = context();
    departures.on_request(now_context, StreamId{1}, {{{name, within_seconds}}});
    const auto& answer = std::get<component::Outbox::Answer>(out->items().back());
    const auto message = std::get<wire::User>(**wire::decode_stream_message(out->message(answer.message), 1, 4096));
    return wire::decode_rollout_departures(message.payload.subspan(2))->members.size();
  }

  FormerParticipants former;
  Departures departures{former};
};

TEST_F(DeparturesTest, a_leave_says_nothing_about_a_later_machine_with_the_same_name) {
  departures.on_left(steady, "w1");
  steady += std::chrono::seconds(1000);
  EXPECT_EQ(confirmed("w1", 1000), 1u);
  EXPECT_EQ(confirmed("w2", 1000), 0u);
  EXPECT_EQ(confirmed("w1", 999), 0u);
  departures.on_back("w1");
  EXPECT_EQ(confirmed("w1", 1000), 0u);
}

TEST_F(DeparturesTest, a_leave_is_still_confirmed_after_a_restart_of_its_witness) {
  const Now now = context().now;
  const std::vector<RolloutParticipant> saved{
      {"web/", "w1", now.wall - std::chrono::seconds(100), RolloutParticipant::Kind::left, false, 7}};
  former.resume(saved, now.wall);
  departures.resume(now, saved);
  EXPECT_EQ(confirmed("w1", 100), 1u);
  EXPECT_EQ(confirmed("w1", 99), 0u);
  EXPECT_TRUE(former.counted(now.wall).empty());
  EXPECT_EQ(former.ends().saved_leaves(now.wall), saved);
  EXPECT_TRUE(former.ends().saved_leaves(now.wall + std::chrono::days(30)).empty());
  departures.on_back("w1");
  EXPECT_TRUE(former.ends().saved_leaves(now.wall).empty());
}

TEST_F(DeparturesTest, so_is_the_leave_of_a_member_without_a_sync) {
  Departures before{former};
  before.on_bystander_left(now().wall - std::chrono::seconds(100), "p1");
  const std::vector<RolloutParticipant> saved = before.saved_bystanders(now().wall);
  former.resume(saved, now().wall);
  departures.resume(now(), saved);
  EXPECT_EQ(confirmed("p1", 100), 1u);
  EXPECT_EQ(confirmed("p1", 99), 0u);
  EXPECT_FALSE(former.has_left_lately("p1")) << "it may have joined again";
  EXPECT_TRUE(departures.latest(steady).members.empty());
  EXPECT_TRUE(former.counted(now().wall).empty());
  EXPECT_EQ(departures.saved_bystanders(now().wall), saved);
  departures.on_back("p1");
  EXPECT_TRUE(departures.saved_bystanders(now().wall).empty());
}

TEST_F(DeparturesTest, a_hand_over_counts_only_for_members_of_which_this_node_has_no_later_news) {
  add(2);
  add(3);
  former.resume({{"web/", "back", now().wall}, {"web/", "gone", now().wall}}, now().wall);
  departures.on_hand_over(context(), {"n2", false, {{{"back", 1000}, {"gone", 5}, {"n3", 5}}}});
  for (const char* name : {"n2", "gone"}) EXPECT_EQ(confirmed(name, 5), 1u) << name;
  for (const char* name : {"n3", "back"}) EXPECT_EQ(confirmed(name, 2000), 0u) << name;
  EXPECT_EQ(former.counted(now().wall).size(), 1u);
  EXPECT_EQ(departures.latest(steady).members.size(), 2u);
}

TEST_F(DeparturesTest, a_hand_over_explains_the_suspects_of_the_first_table_but_no_later_ones) {
  for (std::uint8_t last = 2; last <= 4; ++last) add(last);
  submit(table::SuspectClaim{"n3", {1}, "n2"});
  table->arrival().joined_at = steady;
  steady += std::chrono::seconds(1);
  submit(table::SuspectClaim{"n4", {1}, "n2"});
  departures.on_hand_over(context(), {"n2", false, {{{"n3", 5}, {"n4", 5}}}});
  EXPECT_EQ(confirmed("n3", 5), 1u);
  EXPECT_EQ(confirmed("n4", 2000), 0u) << "it has been up since";
}

}  // namespace
}  // namespace hearsay::services::rollout
