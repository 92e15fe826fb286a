#include "membership/serf/leave.h"

#include <gmock/gmock.h>

#include "support/component_fixture.h"

namespace hearsay::serf {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class LeaveTest : public tests::ComponentFixture {
 protected:
  void command(std::uint64_t number) {
    auto now_context = context();
    leave.on_command(now_context, CommandId{number});
    drain();
  }
  void go() {
    steady = leave.next_deadline();
    auto now_context = context();
    leave.on_time(now_context);
    // GossipRound would gossip our own dead message.
    drain([&](const component::Outcome& outcome) {
      if (std::holds_alternative<table::DeadClaim>(outcome.claim->body))
        rumors->push(broadcast::RumorClass::departure, broadcast::Audience::all, "self", as_bytes("dead"));
    });
  }
  // Sends all waiting rumors often enough.
  void tell_all() {
    std::vector<ByteView> told;
    while (!rumors->empty()) {
      told.clear();
      rumors->fill(broadcast::Audience::all, 1, 1400, 2, 255, told);
    }
  }

  component::LamportClock clock{{1}};
  Intents intents{clock};
  Leave leave{intents};
};

TEST_F(LeaveTest, first_the_intent_then_the_dead_then_a_moment_then_done) {
  add(2);
  command(5);
  table->heard_from(id("n2"), steady);
  EXPECT_EQ(status("self"), Status::leaving);
  EXPECT_TRUE(rumors->pending(broadcast::RumorClass::intent, "self"));
  go();
  go();
  EXPECT_EQ(status("self"), Status::leaving) << "the intent is not told often enough yet";
  tell_all();
  go();
  EXPECT_EQ(status("self"), Status::left);
  EXPECT_TRUE(rumors->pending(broadcast::RumorClass::departure, "self"));
  go();
  EXPECT_TRUE(sent().empty());
  tell_all();
  go();
  const Time told = steady;
  EXPECT_TRUE(sent().empty());
  go();
  EXPECT_EQ(steady - told, seconds(1));
  EXPECT_EQ(sent(), std::vector<std::string>{"notify command 5 done value=0"});
  EXPECT_FALSE(leave.running());
  EXPECT_EQ(leave.next_deadline(), kNever);
}

TEST_F(LeaveTest, it_does_not_wait_for_ever) {
  add(2);
  const Time begun = steady;
  command(5);
  while (leave.running()) go();
  EXPECT_EQ(steady - begun, seconds(11)) << "five for each rumor and one to settle";
  EXPECT_THAT(sent(), testing::ElementsAre(testing::HasSubstr("command 5 failed unreachable: this node has left")));
  EXPECT_EQ(status("self"), Status::left);
}

TEST_F(LeaveTest, alone_there_is_nobody_to_tell) {
  const Time begun = steady;
  command(5);
  while (leave.running()) go();
  EXPECT_LE(steady - begun, seconds(1) + milliseconds(400));
  EXPECT_EQ(sent(), std::vector<std::string>{"notify command 5 done value=0"});
}

TEST_F(LeaveTest, more_commands_wait_for_the_same_leave_within_bounds) {
  add(2);
  for (std::uint64_t number = 1; number <= 66; ++number) command(number);
  EXPECT_EQ(sent(),
            (std::vector<std::string>{"notify command 65 failed wrong_state: this node is leaving already",
                                      "notify command 66 failed wrong_state: this node is leaving already"}));
  while (leave.running()) go();
  EXPECT_EQ(sent().size(), 64u);
}

TEST_F(LeaveTest, a_member_that_has_left_is_done_at_once) {
  command(1);
  while (leave.running()) go();
  sent();
  command(2);
  EXPECT_EQ(sent(), std::vector<std::string>{"notify command 2 done value=0"});
}

}  // namespace
}  // namespace hearsay::serf
