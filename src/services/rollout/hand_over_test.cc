#include "services/rollout/hand_over.h"

#include "support/component_fixture.h"
#include "wire/encoded.h"
#include "wire/rollouts.h"

namespace hearsay::services::rollout {
namespace {

class RolloutHandOverTest : public tests::ComponentFixture {
 protected:
  RolloutHandOverTest() {
    for (std::uint8_t last = 2; last <= 60; ++last) witnesses.members.push_back(add(last).member);
    hand_over.begin(context(), CommandId{1}, {}, Error{Errc::unreachable, "nobody has heard it", ""});
  }
  // Returns the new streams.
  std::vector<StreamId> proceed() {
    steady = hand_over.next_deadline();
    auto now_context = context();
    hand_over.proceed(now_context, witnesses, wire::encoded(wire::RolloutHandOver{"self"}));
    std::vector<StreamId> streams;
    for (const auto& item : out->items()) {
      if (const auto* request = std::get_if<component::Outbox::Request>(&item)) streams.push_back(request->stream);
      if (const auto* notice = std::get_if<Notice>(&item)) end = *notice->as<CommandDone>();
    }
    out->clear();
    return streams;
  }

  const Time began = steady;
  HandOver hand_over;
  HandOver::Witnesses witnesses;
  std::optional<CommandDone> end;
};

TEST_F(RolloutHandOverTest, a_member_that_returns_while_the_last_records_spread_is_asked) {
  const MemberId returning = witnesses.members.back();
  witnesses.members.resize(1);
  hand_over.on_declined(context(), proceed().at(0));
  EXPECT_TRUE(proceed().empty());
  witnesses.members = {returning};
  hand_over.on_new_member(context());
  hand_over.on_answer(context(), proceed().at(0), true);
  proceed();
  EXPECT_FALSE(end.value().error);
}

TEST_F(RolloutHandOverTest, others_are_asked_in_place_of_members_that_end_or_are_gone) {
  const auto first = proceed();
  ASSERT_EQ(first.size(), 3u);
  hand_over.on_answer(context(), first[0], true);
  hand_over.on_answer(context(), first[1], false);
  hand_over.on_stream_end(context(), first[2]);
  const auto next = proceed();
  EXPECT_EQ(next.size(), 2u);
  EXPECT_FALSE(end);
  for (const StreamId stream : next) hand_over.on_answer(context(), stream, true);
  EXPECT_TRUE(proceed().empty());
  EXPECT_FALSE(end.value().error);
  EXPECT_EQ(steady, began);
}

TEST_F(RolloutHandOverTest, after_one_confirmation_silent_members_hardly_delay_the_end) {
  hand_over.on_answer(context(), proceed().at(0), true);
  while (!end) proceed();
  EXPECT_FALSE(end->error);
  EXPECT_EQ(steady - began, std::chrono::milliseconds(250));
}

TEST_F(RolloutHandOverTest, behind_a_cut_it_tries_further_members_and_fails_at_its_timeout) {
  std::size_t asked = 0;
  while (!end) asked += proceed().size();
  EXPECT_GT(asked, 3u);
  EXPECT_TRUE(end->error);
  EXPECT_EQ(steady - began, HandOverRollouts{}.timeout);
}

TEST_F(RolloutHandOverTest, it_is_repeated_for_a_new_member_only_until_three_have_confirmed_it) {
  witnesses.members.clear();
  proceed();
  ASSERT_TRUE(end.value().error);
  witnesses.members = {add(61).member};
  hand_over.on_new_member(context());
  hand_over.on_answer(context(), proceed().at(0), true);
  proceed();
  witnesses.members.insert(witnesses.members.end(), {add(62).member, add(63).member});
  hand_over.on_new_member(context());
  const std::vector<StreamId> streams = proceed();
  ASSERT_EQ(streams.size(), 3u);
  for (const StreamId stream : streams) hand_over.on_answer(context(), stream, true);
  proceed();
  hand_over.on_new_member(context());
  EXPECT_EQ(hand_over.next_deadline(), kNever);
}

TEST_F(RolloutHandOverTest, when_a_whole_fleet_stops_it_does_not_try_every_member) {
  std::size_t asked = 0;
  while (!end) {
    for (const StreamId stream : proceed()) {
      hand_over.on_answer(context(), stream, false);
      ++asked;
    }
  }
  EXPECT_EQ(asked, 32u);
  EXPECT_TRUE(end->error);
}

}  // namespace
}  // namespace hearsay::services::rollout
