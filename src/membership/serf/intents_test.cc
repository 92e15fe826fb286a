#include "membership/serf/intents.h"

#include "support/component_fixture.h"

namespace hearsay::serf {
namespace {

using std::chrono::minutes;
using table::Intent;

constexpr Time kStart{std::chrono::seconds(1)};

TEST(Clock, begins_where_it_is_told_and_goes_on_with_every_message_of_ours) {
  component::LamportClock clock({1});
  EXPECT_EQ(clock.reading(), LamportTime{1});
  EXPECT_EQ(clock.tick(), LamportTime{1});
  EXPECT_EQ(clock.tick(), LamportTime{2});
  EXPECT_EQ(clock.reading(), LamportTime{3});
}

TEST(Clock, is_later_than_everything_it_has_seen) {
  component::LamportClock clock({5});
  clock.witness(kStart, {3});
  EXPECT_EQ(clock.reading(), LamportTime{5});
  clock.witness(kStart, {5});
  EXPECT_EQ(clock.reading(), LamportTime{6});
  clock.witness(kStart, {90});
  EXPECT_EQ(clock.reading(), LamportTime{91});
}

TEST(Clock, messages_take_it_so_far_in_a_second_and_no_further) {
  component::LamportClock clock({5});
  for (const std::uint64_t absurd : {UINT64_MAX, UINT64_MAX - 1, component::kLamportPerSecond + 6})
    EXPECT_FALSE(clock.witness(kStart, {absurd}));
  EXPECT_EQ(clock.reading(), LamportTime{5});
  EXPECT_TRUE(clock.witness(kStart, {component::kLamportPerSecond + 5}));
  EXPECT_FALSE(clock.witness(kStart, {component::kLamportPerSecond + 7})) << "step by step neither";
  EXPECT_TRUE(clock.witness(kStart + std::chrono::seconds(1), {component::kLamportPerSecond + 7}));
}

TEST(Clock, the_answer_of_a_peer_is_followed_and_leaves_room_above) {
  component::LamportClock clock({5});
  clock.follow({UINT64_MAX});
  EXPECT_EQ(clock.reading(), LamportTime{component::kLamportAnswerMax + 1});
  EXPECT_TRUE(clock.witness(kStart, {component::kLamportAnswerMax + 20})) << "others went on from there";
}

TEST(Intents, a_leave_counts_against_a_join_of_its_time_and_a_failure) {
  for (const bool up : {false, true}) {
    EXPECT_EQ(time_of_leave({7}, {7}, Intent::joining, up), LamportTime{8});
    EXPECT_EQ(time_of_leave({7}, {7}, Intent::leaving, up), LamportTime{7}) << "known";
    for (const auto intent : {Intent::none, Intent::joining, Intent::leaving}) {
      EXPECT_EQ(time_of_leave({7}, {6}, intent, up), LamportTime{7});
      EXPECT_EQ(time_of_leave({7}, {8}, intent, up), LamportTime{7});
    }
  }
  EXPECT_EQ(time_of_leave({7}, {7}, Intent::none, false), LamportTime{8}) << "it failed";
  EXPECT_EQ(time_of_leave({7}, {7}, Intent::none, true), LamportTime{7}) << "it came back";
}

class IntentsTest : public tests::ComponentFixture {
 protected:
  void hear(const wire::JoinIntent& intent) { hear_any(intent); }
  void hear(const wire::LeaveIntent& intent) { hear_any(intent); }
  template <class Message>
  void hear_any(const Message& intent) {
    auto now_context = context();
    component::Origin origin = from(tests::ip(9));
    origin.verbatim = as_bytes("verbatim");
    intents.on_message(now_context, origin, intent);
    offer();
  }
  void offer() {
    auto now_context = context();
    drain([&](const component::Outcome& outcome) { intents.on_outcome(now_context, outcome); });
  }
  void appear(std::uint8_t last) {
    auto now_context = context();
    intents.on_outcome(now_context, add(last));
    offer();
  }
  std::string rumor() {
    std::vector<ByteView> told;
    rumors->fill(broadcast::Audience::all, 1, 1400, 2, 255, told);
    std::string all;
    for (const ByteView message_ : told) {
      const bool verbatim = as_text(message_) == "verbatim";
      all += (all.empty() ? "" : ", ") + (verbatim ? std::string("verbatim") : wire::describe_message(message_));
    }
    return all;
  }

  component::LamportClock clock{{1}};
  Intents intents{clock};
};

TEST_F(IntentsTest, a_leave_intent_makes_a_member_leaving_and_is_told_on_verbatim) {
  appear(2);
  hear(wire::LeaveIntent{{7}, "n2", false});
  EXPECT_EQ(status("n2"), Status::leaving);
  EXPECT_EQ(rumor(), "verbatim");
  EXPECT_EQ(clock.reading(), LamportTime{8});
  hear(wire::LeaveIntent{{7}, "n2", false});
  EXPECT_EQ(rumor(), "") << "heard before";
}

// A Serf agent's table listed the leave before the leave intent arrived.
TEST_F(IntentsTest, a_leave_that_was_taken_for_a_join_is_no_failure) {
  appear(2);
  hear(wire::JoinIntent{{7}, "n2"});
  hear(wire::LeaveIntent{{7}, "n2", false});
  EXPECT_EQ(status("n2"), Status::leaving);
  submit(table::DeadClaim{"n2", {1}, "n3"});
  EXPECT_EQ(status("n2"), Status::left);
}

TEST_F(IntentsTest, a_failed_member_is_forced_to_leave_with_our_clock) {
  appear(2);
  submit(table::DeadClaim{"n2", {1}, "n3"});
  clock.witness(steady, {9});
  auto now_context = context();
  EXPECT_FALSE(intents.force_leave(now_context, "n2", false));
  drain();
  EXPECT_EQ(status("n2"), Status::left);
  EXPECT_EQ(table->row(id("n2")).intent_time, LamportTime{10});
  EXPECT_EQ(clock.reading(), LamportTime{11});
  EXPECT_EQ(rumor(), "user leave n2 time=10");
}

TEST_F(IntentsTest, a_pruned_member_is_forgotten_whether_it_failed_or_left) {
  for (const auto* from : {"n3", "n2"}) {
    appear(2);
    submit(table::DeadClaim{"n2", {1}, from});
    auto now_context = context();
    EXPECT_FALSE(intents.force_leave(now_context, "n2", true));
    drain([&](const component::Outcome& outcome) { intents.on_outcome(now_context, outcome); });
    EXPECT_FALSE(id("n2").valid());
    EXPECT_NE(rumor().find("prune"), std::string::npos);
    table->prunes().erase("n2");
  }
}

TEST_F(IntentsTest, a_prune_is_sent_to_every_member_that_is_up) {
  for (std::uint8_t last = 2; last <= 5; ++last) appear(last);
  submit(table::DeadClaim{"n2", {1}, "n3"});
  submit(table::DeadClaim{"n4", {1}, "n3"});
  auto now_context = context();
  EXPECT_FALSE(intents.force_leave(now_context, "n2", true));
  EXPECT_EQ(sent(), (std::vector<std::string>{"10.0.0.3:7946 user leave n2 time=1 prune crc",
                                              "10.0.0.5:7946 user leave n2 time=1 prune crc"}));
}

TEST_F(IntentsTest, a_late_join_intent_does_not_bring_back_a_member_that_was_forgotten_early) {
  appear(2);
  auto now_context = context();
  now_context.submit({table::ForgetClaim{"n2", true}, {}});
  offer();
  hear(wire::JoinIntent{{50}, "n2"});
  table::Claim claim{alive("n2", 1, 2), {}};
  EXPECT_EQ(now_context.submit(claim).kind, component::Outcome::Kind::unverified);
  claim.answered = true;
  now_context.submit(claim);
  offer();
  EXPECT_EQ(status("n2"), Status::alive);
  EXPECT_FALSE(table->prunes().time_of("n2"));
}

TEST_F(IntentsTest, a_member_that_takes_a_pruned_name_is_not_leaving) {
  appear(2);
  submit(table::DeadClaim{"n2", {1}, "n3"});
  for (int copies = 0; copies < 2; ++copies) hear(wire::LeaveIntent{{5}, "n2", true});
  ASSERT_FALSE(id("n2").valid());
  table::Claim claim{alive("n2", 1, 2), {}};
  auto now_context = context();
  EXPECT_EQ(now_context.submit(claim).kind, component::Outcome::Kind::unverified);
  claim.answered = true;
  now_context.submit(claim);
  offer();
  EXPECT_EQ(status("n2"), Status::alive);
}

TEST_F(IntentsTest, a_prune_that_comes_before_the_death_counts_unless_it_was_refuted) {
  for (const std::uint8_t last : {std::uint8_t{2}, std::uint8_t{3}}) appear(last);
  hear(wire::LeaveIntent{{5}, "n2", true});
  hear(wire::LeaveIntent{{6}, "n3", true});
  hear(wire::JoinIntent{{7}, "n3"});
  for (const auto* name : {"n2", "n3"}) {
    auto now_context = context();
    intents.on_outcome(now_context, submit(table::DeadClaim{name, {1}, name}));
    offer();
  }
  EXPECT_FALSE(id("n2").valid());
  EXPECT_EQ(status("n3"), Status::left);
}

TEST_F(IntentsTest, a_prune_is_told_although_an_earlier_leave_still_goes_round) {
  appear(2);
  submit(table::DeadClaim{"n2", {1}, "n3"});
  auto now_context = context();
  EXPECT_FALSE(intents.force_leave(now_context, "n2", false));
  offer();
  EXPECT_FALSE(intents.force_leave(now_context, "n2", true));
  offer();
  ASSERT_FALSE(id("n2").valid());
  hear(wire::LeaveIntent{{1}, "n2", false});
  EXPECT_EQ(rumor(), "user leave n2 time=2 prune");
}

TEST_F(IntentsTest, a_member_that_is_up_is_not_forced_to_leave_and_nothing_changes) {
  appear(2);
  appear(3);
  submit(table::SuspectClaim{"n3", {1}, "n2"});
  const auto refused = [&](const char* name) {
    auto now_context = context();
    const auto error = intents.force_leave(now_context, name, true);
    return error ? error->code : Errc::io;
  };
  EXPECT_EQ(refused("n2"), Errc::wrong_state);
  EXPECT_EQ(refused("n3"), Errc::wrong_state);
  EXPECT_EQ(refused("self"), Errc::invalid_argument);
  EXPECT_EQ(refused("nobody"), Errc::not_found);
  EXPECT_EQ(rumor(), "");
  EXPECT_EQ(clock.reading(), LamportTime{1});
  EXPECT_EQ(status("n3"), Status::suspect);
}

TEST_F(IntentsTest, a_join_intent_undoes_an_older_leave_intent) {
  appear(2);
  hear(wire::LeaveIntent{{7}, "n2", false});
  hear(wire::JoinIntent{{7}, "n2"});
  EXPECT_EQ(status("n2"), Status::leaving);
  hear(wire::JoinIntent{{8}, "n2"});
  EXPECT_EQ(status("n2"), Status::alive);
}

TEST_F(IntentsTest, a_leave_intent_that_leaves_the_status_is_still_remembered_and_told_on) {
  appear(2);
  submit(table::DeadClaim{"n2", {1}, "n3"});
  hear(wire::LeaveIntent{{7}, "n2", false});
  EXPECT_EQ(status("n2"), Status::left);
  rumor();
  hear(wire::LeaveIntent{{9}, "n2", false});
  EXPECT_EQ(table->row(id("n2")).intent_time, LamportTime{9});
  EXPECT_EQ(rumor(), "verbatim");
}

TEST_F(IntentsTest, intents_of_strangers_are_kept_until_they_appear) {
  hear(wire::LeaveIntent{{7}, "n2", false});
  EXPECT_EQ(rumor(), "verbatim");
  hear(wire::LeaveIntent{{7}, "n2", false});
  hear(wire::JoinIntent{{6}, "n2"});
  EXPECT_EQ(rumor(), "") << "older or the same";
  appear(2);
  EXPECT_EQ(status("n2"), Status::leaving);
  EXPECT_EQ(table->row(id("n2")).intent_time, LamportTime{7});
  EXPECT_EQ(intents.next_deadline(), kNever);
}

TEST_F(IntentsTest, only_the_newest_intent_of_a_stranger_is_kept) {
  hear(wire::LeaveIntent{{7}, "n2", false});
  hear(wire::JoinIntent{{8}, "n2"});
  appear(2);
  EXPECT_EQ(status("n2"), Status::alive);
  EXPECT_EQ(table->row(id("n2")).intent_time, LamportTime{8});
}

TEST_F(IntentsTest, kept_intents_expire) {
  hear(wire::LeaveIntent{{7}, "n2", false});
  EXPECT_EQ(intents.next_deadline(), steady + minutes(5));
  steady += minutes(5);
  auto now_context = context();
  intents.on_time(now_context);
  appear(2);
  EXPECT_EQ(status("n2"), Status::alive);
}

TEST_F(IntentsTest, kept_intents_are_bounded) {
  for (std::size_t i = 0; i < kBufferedMax + 5; ++i) hear(wire::JoinIntent{{7}, "stranger" + std::to_string(i)});
  EXPECT_EQ(counters[Count::dropped_intent_limit], 5u);
  hear(wire::JoinIntent{{9}, "stranger0"});
  EXPECT_EQ(counters[Count::dropped_intent_limit], 5u) << "those that are kept may still become newer";
}

TEST_F(IntentsTest, a_leave_intent_about_ourselves_is_refuted) {
  hear(wire::LeaveIntent{{7}, "self", false});
  EXPECT_EQ(status("self"), Status::alive);
  EXPECT_EQ(rumor(), "user join self time=24");
  EXPECT_EQ(clock.reading(), LamportTime{25});
  hear(wire::LeaveIntent{{7}, "self", false});
  EXPECT_EQ(rumor(), "") << "answered already";
}

TEST_F(IntentsTest, our_own_leave_is_not_refuted) {
  auto now_context = context();
  intents.announce_leave(now_context);
  EXPECT_EQ(status("self"), Status::leaving);
  EXPECT_EQ(rumor(), "user leave self time=1");
  hear(wire::LeaveIntent{{1}, "self", false});
  hear(wire::LeaveIntent{{5}, "self", false});
  EXPECT_EQ(status("self"), Status::leaving);
}

TEST_F(IntentsTest, prune_forgets_a_member_that_is_down) {
  appear(2);
  submit(table::DeadClaim{"n2", {1}, "n3"});
  hear(wire::LeaveIntent{{7}, "n2", true});
  EXPECT_FALSE(id("n2").valid());
  EXPECT_EQ(rumor(), "verbatim");
}

TEST_F(IntentsTest, prune_does_not_forget_a_member_that_is_up_nor_ourselves) {
  appear(2);
  hear(wire::LeaveIntent{{7}, "n2", true});
  EXPECT_EQ(status("n2"), Status::leaving);
  hear(wire::LeaveIntent{{7}, "self", true});
  EXPECT_EQ(status("self"), Status::alive);
}

TEST_F(IntentsTest, absurd_times_and_names_are_dropped) {
  hear(wire::JoinIntent{{component::kLamportPerSecond + 100}, "n2"});
  hear(wire::JoinIntent{{7}, ""});
  hear(wire::JoinIntent{{7}, std::string(kNameBytesMax + 1, 'x')});
  EXPECT_EQ(counters[Count::dropped_malformed], 3u);
  EXPECT_EQ(rumor(), "");
}

}  // namespace
}  // namespace hearsay::serf
