#include "services/leader/leader.h"

#include "support/component_fixture.h"

namespace hearsay::services {
namespace {

using std::chrono::seconds;
using wire::HearsayType;

constexpr std::uint64_t kCommand = 7;

class LeadersTest : public tests::ComponentFixture {
 protected:
  LeadersTest() {
    hears(add(2));
    hears(add(3));
  }
  void hears(const component::Outcome& outcome) {
    auto now_context = context();
    leaders.on_outcome(now_context, outcome);
  }
  template <class T>
  void ask(const T& command) {
    auto now_context = context();
    leaders.on_command(now_context, CommandId{kCommand}, command);
  }
  // As n2 tells it.
  void hear(const wire::Lead& lead) {
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, wire::LeaderNews{{lead}});
    auto now_context = context();
    leaders.on_message(now_context, from(tests::ip(2)), HearsayType::leader_news, ByteView(message).subspan(3));
  }
  static wire::Lead lead(std::uint64_t epoch, std::string_view address, std::string_view member,
                         std::uint32_t version = 0) {
    return {.epoch = epoch, .version = version, .address = address, .member = member, .name = "db"};
  }
  void fails(std::string_view member) { hears(submit(table::DeadClaim{member, {1}, "self"})); }
  void pass(Duration time) {
    steady += time;
    auto now_context = context();
    if (leaders.next_deadline() <= steady) leaders.on_time(now_context);
  }
  // "a:1 7 leads"; "-": nobody ever did.
  std::string who() const {
    const auto leader = leaders.read(ReadLeader{"db"}, steady);
    if (!leader) return "-";
    return leader->address + " " + std::to_string(leader->epoch) + " " + name_of(leader->state) +
           (leader->rival.empty() ? "" : " not " + leader->rival);
  }
  // Of the last command.
  std::string error() {
    for (const std::string& line : sent()) {
      if (line.contains("failed")) return line.substr(line.find("failed") + 7);
    }
    return {};
  }
  using Lines = std::vector<std::string>;
  Leaders leaders{config, base::Rng(1)};
};

TEST_F(LeadersTest, a_claim_is_told_to_all_and_to_our_own_application) {
  EXPECT_EQ(who(), "-");
  EXPECT_EQ(leaders.next_deadline(), kNever) << "it costs nothing while nobody leads";
  ask(TakeLead{"db", 7, "a:1"});
  EXPECT_EQ(who(), "a:1 7 leads");
  EXPECT_EQ(sent(), (Lines{"notify leader db is a:1 epoch=7 says=self", "notify command 7 done value=0"}));
  EXPECT_EQ(queued(), Lines{"leader-news db epoch=7 version=0 a:1 says=self"});
}

TEST_F(LeadersTest, an_older_epoch_never_replaces_a_newer_one) {
  hear(lead(9, "b:1", "n2"));
  hear(lead(8, "a:1", "n3", 99));
  EXPECT_EQ(who(), "b:1 9 leads");
  fails("n2");
  EXPECT_EQ(who(), "b:1 9 gone");
  hear(lead(8, "a:1", "n3", 100));
  EXPECT_EQ(who(), "b:1 9 gone") << "nor when the newer one is gone";
  sent();
  ask(TakeLead{"db", 8, "c:1"});
  EXPECT_TRUE(error().starts_with("wrong_state: epoch 8 of db is old: b:1 has led with epoch 9"));
  hear(lead(10, "a:1", "n3"));
  EXPECT_EQ(who(), "a:1 10 leads");
}

TEST_F(LeadersTest, one_epoch_has_one_leader_whatever_came_first_and_it_is_reported) {
  hear(lead(9, "a:1", "n2"));
  hear(lead(9, "b:1", "n3"));
  EXPECT_EQ(who(), "b:1 9 leads not a:1");
  Leaders others{config, base::Rng(1)};
  std::swap(leaders, others);
  hear(lead(9, "b:1", "n3"));
  hear(lead(9, "a:1", "n2"));
  EXPECT_EQ(who(), "b:1 9 leads not a:1");
}

TEST_F(LeadersTest, an_epoch_that_is_taken_is_refused) {
  hear(lead(9, "a:1", "n2"));
  sent();
  ask(TakeLead{"db", 9, "b:1"});
  EXPECT_TRUE(error().starts_with("wrong_state: epoch 9 of db is taken: a:1 leads with it"));
  EXPECT_EQ(who(), "a:1 9 leads");
}

TEST_F(LeadersTest, a_lead_ends_by_itself_unless_it_is_taken_again) {
  ask(TakeLead{"db", 7, "a:1", seconds(2)});
  pass(seconds(1));
  ask(TakeLead{"db", 7, "a:1", seconds(2)});
  EXPECT_EQ(rumors->size(), 1u) << "nothing new to tell";
  pass(seconds(1));
  EXPECT_EQ(who(), "a:1 7 leads");
  steady += seconds(1);
  EXPECT_EQ(who(), "a:1 7 lapsed") << "before anybody told it the time";
  pass({});
  EXPECT_EQ(queued(), Lines{"leader-news db epoch=7 version=1 a:1 says=self lapsed"});
  ask(TakeLead{"db", 7, "a:1", seconds(2)});
  EXPECT_EQ(who(), "a:1 7 leads") << "the lease was still there";
}

TEST_F(LeadersTest, an_answer_from_before_a_pause_is_no_lead) {
  ask(TakeLead{"db", 7, "a:1", seconds(2), steady - seconds(2)});
  EXPECT_TRUE(error().starts_with("timed_out: the time to lead db was over before it began"));
  EXPECT_EQ(who(), "-");
}

TEST_F(LeadersTest, a_member_that_steps_down_cannot_come_back_with_that_epoch) {
  ask(StepDown{"db", 7});
  EXPECT_TRUE(error().starts_with("not_found"));
  ask(TakeLead{"db", 7, "a:1"});
  ask(StepDown{"db", 7});
  EXPECT_EQ(who(), "a:1 7 resigned");
  hear(lead(7, "a:1", "n2", 50));
  EXPECT_EQ(who(), "a:1 7 resigned");
  sent();
  ask(TakeLead{"db", 7, "a:1"});
  EXPECT_TRUE(error().starts_with("wrong_state: epoch 7 of db is over"));
}

TEST_F(LeadersTest, another_one_that_says_the_same_takes_the_place_of_a_failed_member) {
  hear(lead(7, "a:1", "n2"));
  ask(TakeLead{"db", 7, "a:1"});
  EXPECT_TRUE(queued().size() == 1 && sent().size() == 2) << "it is known already";
  fails("n2");
  EXPECT_EQ(who(), "a:1 7 leads");
  EXPECT_EQ(queued(), Lines{"leader-news db epoch=7 version=1 a:1 says=self"});
}

TEST_F(LeadersTest, what_an_earlier_life_of_ours_said_is_denied) {
  hear(lead(7, "a:1", "self", 3));
  EXPECT_EQ(who(), "a:1 7 lapsed");
  EXPECT_EQ(queued(), Lines{"leader-news db epoch=7 version=4 a:1 says=self lapsed"});
}

TEST_F(LeadersTest, words_that_others_put_into_our_mouth_are_denied) {
  ask(TakeLead{"db", 7, "a:1"});
  hear(lead(7, "x:6", "self", 5));
  EXPECT_EQ(who(), "a:1 7 leads");
  hear(lead(7, "x:6", "self", wire::Lead::kVersionMax));
  EXPECT_EQ(who(), "a:1 7 resigned not x:6") << "there is nothing left to say of this epoch, but its end";
  hear(lead(8, "x:6", "self", wire::Lead::kVersionMax));
  EXPECT_EQ(who(), "x:6 8 resigned") << "we never stood for election";
  hear(lead(9, "x:6", "self", wire::Lead::kVersionMax + 1));
  EXPECT_EQ(counters[Count::dropped_malformed], 1u);
}

TEST_F(LeadersTest, an_address_that_programs_take_for_an_option_is_none) {
  ask(TakeLead{"db", 7, "-oProxyCommand=x"});
  EXPECT_TRUE(error().starts_with("invalid_argument: the leader's address begins with a dash"));
  ask(TakeLead{"db", 7, ":9000"});
  EXPECT_TRUE(error().starts_with("invalid_argument: the leader's address :9000 names no machine"));
  hear(lead(7, "-o/etc/passwd", "n2"));
  EXPECT_EQ(who(), "-");
}

TEST_F(LeadersTest, a_leader_may_move_within_its_epoch) {
  ask(TakeLead{"db", 7, "b:1"});
  ask(TakeLead{"db", 7, "a:1"});
  EXPECT_EQ(who(), "a:1 7 leads");
}

TEST_F(LeadersTest, strangers_and_absurd_epochs_are_not_heard) {
  Bytes message;
  base::ByteWriter writer(message);
  wire::encode(writer, wire::LeaderNews{{lead(9, "a:1", "n2")}});
  auto now_context = context();
  leaders.on_message(now_context, from(tests::ip(9)), HearsayType::leader_news, ByteView(message).subspan(3));
  EXPECT_EQ(counters[Count::dropped_unexpected], 1u);
  hear(lead(kEpochMax + 1, "a:1", "n2"));
  EXPECT_EQ(counters[Count::dropped_malformed], 1u);
  EXPECT_EQ(who(), "-");
}

TEST_F(LeadersTest, so_many_names_are_led_and_no_more) {
  for (std::size_t i = 0; i < wire::LeaderNews::kLeadsMax; ++i) {
    const std::string name = "name" + std::to_string(i);
    wire::Lead claim = lead(1, "a:1", "n2");
    claim.name = name;
    hear(claim);
  }
  hear(lead(1, "a:1", "n2"));
  EXPECT_EQ(counters[Count::dropped_leaders], 1u);
  sent();
  ask(TakeLead{"db", 7, "a:1"});
  EXPECT_TRUE(error().starts_with("wrong_state: 512 names are led already"));
}

TEST_F(LeadersTest, names_that_have_ended_first_make_room_for_new_ones) {
  for (std::size_t i = 0; i < 1000; ++i) {
    ask(TakeLead{"job" + std::to_string(i), 1, "a:1", seconds(1)});
    ASSERT_EQ(error(), "") << i;
    pass(seconds(2));
  }
  EXPECT_EQ(leaders.read(ReadLeaders{}, steady).size(), kLeaderNamesKept);
  EXPECT_FALSE(leaders.read(ReadLeader{"job615"}, steady));
  EXPECT_TRUE(leaders.read(ReadLeader{"job616"}, steady));
  pass(std::chrono::hours(1));
  NodeInfo info;
  leaders.fill(info);
  EXPECT_EQ(info.of<LeaderFigures>().lost, 0u);
}

TEST_F(LeadersTest, names_with_one_epoch_do_not_displace_the_epoch_of_a_repeated_election) {
  ask(TakeLead{"scheduler", 4, "a:1", seconds(1)});
  for (std::size_t i = 0; i < 2 * kLeaderNamesKept; ++i) {
    pass(seconds(2));
    ask(TakeLead{"job" + std::to_string(i), 1, "a:1", seconds(1)});
  }
  ask(TakeLead{"scheduler", 1, "a:1"});
  EXPECT_NE(error(), "");
}

TEST_F(LeadersTest, a_burst_of_led_names_does_not_displace_the_epoch_of_a_repeated_election) {
  hear(lead(2, "b:1", "n3"));
  fails("n3");
  for (std::size_t i = 0; i < wire::LeaderNews::kLeadsMax; ++i) {
    const std::string name = "job" + std::to_string(i);
    wire::Lead claim = lead(1, "a:1", "n2");
    claim.name = name;
    hear(claim);
  }
  EXPECT_EQ(who(), "b:1 2 gone");
  hear(lead(1, "a:1", "n2"));
  EXPECT_EQ(who(), "b:1 2 gone");
}

TEST_F(LeadersTest, repeated_elections_that_have_ended_make_room_for_new_names) {
  for (std::size_t i = 0; i < 1000; ++i) {
    ask(TakeLead{"job" + std::to_string(i), 2, "a:1", seconds(1)});
    ASSERT_EQ(error(), "") << i;
    pass(seconds(2));
  }
  EXPECT_EQ(leaders.read(ReadLeaders{}, steady).size(), kLeaderNamesKept);
}

TEST_F(LeadersTest, a_rumor_of_an_ended_name_displaces_no_other) {
  for (std::size_t i = 0; i < kLeaderNamesKept; ++i) {
    ask(TakeLead{"job" + std::to_string(i), 1, "a:1", seconds(1)});
    pass(seconds(2));
  }
  fails("n3");
  hear(lead(9, "a:1", "n3"));
  EXPECT_EQ(who(), "-");
  hear(lead(10, "a:2", "n2"));
  EXPECT_EQ(who(), "a:2 10 leads");
}

TEST_F(LeadersTest, a_member_that_knows_others_exchanges_all_and_a_silent_one_holds_up_no_other) {
  add(3);
  hear(lead(9, "a:1", "n2"));
  sent();
  const auto hear_view = [this](std::string_view sender, std::uint8_t machine) {
    Bytes view;
    base::ByteWriter writer(view);
    wire::encode(writer, wire::LeaderView{sender, 1});
    auto now_context = context();
    leaders.on_message(now_context, from(tests::ip(machine)), HearsayType::leader_view, ByteView(view).subspan(3));
    return sent();
  };
  EXPECT_EQ(hear_view("n2", 2), Lines{"request 10.0.0.2:7946 leader-news db epoch=9 version=0 a:1 says=n2"});
  steady += seconds(2);
  EXPECT_EQ(hear_view("n2", 2), Lines{}) << "it has not answered yet";
  EXPECT_EQ(hear_view("n3", 3), Lines{"request 10.0.0.3:7946 leader-news db epoch=9 version=0 a:1 says=n2"});
}

}  // namespace
}  // namespace hearsay::services
