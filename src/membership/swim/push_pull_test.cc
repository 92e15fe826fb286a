#include "membership/swim/push_pull.h"

#include "membership/swim/gossip_round.h"
#include "support/component_fixture.h"

namespace hearsay::swim {
namespace {

using std::chrono::seconds;

TEST(PushPullPeriod, the_table_of_memberlists_lan_profile) {
  const std::pair<std::uint32_t, int> table[] = {{0, 30},     {1, 30},       {32, 30},      {33, 60},   {64, 60},
                                                 {65, 90},    {100, 90},     {128, 90},     {129, 120}, {1000, 180},
                                                 {5000, 270}, {10'000, 300}, {100'000, 390}};
  for (const auto& [nodes, period] : table)
    EXPECT_EQ(push_pull_period(seconds(30), nodes), seconds(period)) << nodes;
}

class RecordingState : public component::UserState {
 public:
  void write(component::Context&, Bytes& out) override { out = {'s', 't', 'a', 't', 'e'}; }
  std::uint64_t hash(const component::Context&) const override { return hashed; }
  void merge(component::Context&, const component::Origin&, ByteView state, bool joined,
             std::span<const std::string_view> back) override {
    returned.assign(back.begin(), back.end());
    merged += std::string(as_text(state)) + (joined ? " joined " : " ");
  }
  std::uint64_t hashed = 1;
  std::string merged;
  std::vector<std::string> returned;
};

class PushPullTest : public tests::ComponentFixture {
 protected:
  PushPullTest() {
    for (std::uint8_t last = 2; last <= 3; ++last) add(last);
  }
  wire::PushNode node(std::string_view name, std::uint8_t last, std::uint32_t incarnation,
                      wire::NodeState verdict) {
    const auto facts = alive(name, incarnation, last);
    return {name, facts.addr, facts.port, {}, {incarnation}, verdict, tests::kSerfVersions};
  }
  void merge(std::vector<wire::PushNode> nodes, PushPull::Role role = PushPull::Role::request) {
    wire::PushPull table_message;
    table_message.join = true;
    table_message.nodes = std::move(nodes);
    table_message.user_state = as_bytes("theirs");
    auto now_context = context();
    component::Origin origin = on_stream(tests::ip(9), 1);
    origin.sealed = true;  // no stranger
    push_pull.on_message(now_context, origin, table_message, role);
    drain();
  }

  // Runs the periodic exchange. Returns the summary that was sent; empty if it was the table.
  Bytes tick() {
    auto before = context();
    push_pull.start(before);
    steady = push_pull.next_deadline();
    auto now_context = context();
    const Bytes extension(wire::kExtensionBytes, 1);
    now_context.extension = extension;
    out->clear();
    push_pull.on_time(now_context);
    const auto& request = std::get<component::Outbox::Request>(out->items().at(0));
    comparing = request.stream;
    const auto decoded = wire::decode_stream_message(out->message(request.message), 100, 10'000);
    const auto* ping = std::get_if<wire::Ping>(&decoded.value().value());
    const Bytes summary = ping == nullptr ? Bytes() : to_bytes(wire::summary_in(ping->extension));
    out->clear();
    return summary;
  }
  bool agrees_with(ByteView summary) {
    auto now_context = context();
    push_pull.on_summary(now_context, on_stream(tests::ip(2), 1), {}, summary);
    return sent().at(0).contains("payload=");
  }
  std::vector<std::string> sent_after_ack(ByteView payload) {
    auto now_context = context();
    push_pull.on_message(now_context, on_stream(tests::ip(2), comparing.value), wire::Ack{{}, payload});
    return sent();
  }

  StreamId comparing;
  RecordingState state;
  PushPull push_pull{base::Rng(1), state};
};

TEST_F(PushPullTest, the_user_state_is_told_which_members_have_returned_since_the_table_was_made) {
  submit(alive("n2", 2, 2));
  merge({node("n2", 7, 1, wire::NodeState::left), node("n3", 3, 1, wire::NodeState::left)});
  EXPECT_EQ(state.returned, std::vector<std::string>{"n2"});
}

TEST_F(PushPullTest, a_node_that_is_in_no_members_table_warns) {
  const auto warned = [&](std::vector<wire::PushNode> nodes) {
    merge(std::move(nodes), PushPull::Role::answer);
    const auto lines = sent();
    steady += seconds(20);
    return std::ranges::any_of(lines, [](const auto& line) { return line.contains("does not know this node"); });
  };
  const auto other = node("n2", 2, 1, wire::NodeState::alive), self = node("self", 1, 1, wire::NodeState::alive);
  EXPECT_FALSE(warned({other}));
  EXPECT_FALSE(warned({other, self}));
  EXPECT_FALSE(warned({other}));
  EXPECT_FALSE(warned({other}));
  EXPECT_TRUE(warned({other}));
  EXPECT_FALSE(warned({other})) << "not with every table";
}

TEST_F(PushPullTest, a_request_is_answered_with_our_table_and_its_own_join_flag) {
  merge({});
  EXPECT_EQ(sent(), std::vector<std::string>{"answer 1 push-pull join nodes=3 state=5"});
  EXPECT_EQ(state.merged, "theirs ");
}

TEST_F(PushPullTest, a_refused_sender_is_told_why_and_gets_no_table) {
  component::Admission admission;
  config.admission.allow = {parse_cidr("10.0.0.0/29").value()};
  const auto ask = [&](std::vector<wire::PushNode> nodes, const Address& from) {
    wire::PushPull table_message;
    table_message.nodes = std::move(nodes);
    auto now_context = context();
    now_context.admission = &admission;
    push_pull.on_message(now_context, on_stream(from, 1), table_message, PushPull::Role::request);
    drain();
  };
  ask({node("n9", 9, 1, wire::NodeState::alive), node("n2", 2, 1, wire::NodeState::alive)}, tests::ip(9));
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_NE(lines[0].find("notify warning not admitted: n9 at 10.0.0.9:7946: its address 10.0.0.9 lies in none"),
            std::string::npos)
      << lines[0];
  EXPECT_NE(lines[1].find("answer 1 error"), std::string::npos) << lines[1];
  EXPECT_FALSE(id("n9").valid());
  EXPECT_EQ(counters[Count::dropped_admission], 1u);
  ask({node("n9", 9, 1, wire::NodeState::alive), node("n2", 2, 1, wire::NodeState::alive)}, tests::ip(2));
  EXPECT_EQ(sent(), std::vector<std::string>{"answer 1 push-pull nodes=3 state=5"}) << "n2 only tells of n9";
  EXPECT_FALSE(id("n9").valid());
  EXPECT_EQ(counters[Count::dropped_admission], 2u);
}

TEST_F(PushPullTest, our_answer_is_our_table_as_it_was_before_the_merge) {
  merge({node("n9", 9, 1, wire::NodeState::alive)});
  EXPECT_EQ(sent(), std::vector<std::string>{"answer 1 push-pull join nodes=3 state=5"});
  EXPECT_EQ(status("n9"), Status::alive);
}

TEST_F(PushPullTest, an_answer_is_not_answered) {
  merge({}, PushPull::Role::answer);
  merge({}, PushPull::Role::join_answer);
  EXPECT_TRUE(sent().empty());
  EXPECT_EQ(state.merged, "theirs theirs joined ");
}

TEST_F(PushPullTest, members_that_left_long_ago_are_not_pushed) {
  submit(table::DeadClaim{"n2", {1}, "n3"});
  submit(table::DeadClaim{"n3", {1}, "n3"});
  steady += config.swim.gossip_to_the_dead + std::chrono::seconds(1);
  const auto pushed = make_push_pull(context(), true, {});
  ASSERT_EQ(pushed.nodes.size(), 2u);
  EXPECT_EQ(pushed.nodes[0].state, wire::NodeState::dead) << "the dead are: their return heals a partition";
}

TEST_F(PushPullTest, all_rows_are_pushed_whatever_their_state) {
  submit(table::DeadClaim{"n2", {1}, "n3"});
  submit(table::DeadClaim{"n3", {1}, "n3"});
  const auto pushed = make_push_pull(context(), true, {});
  ASSERT_EQ(pushed.nodes.size(), 3u);
  EXPECT_EQ(pushed.nodes[0].state, wire::NodeState::dead);
  EXPECT_EQ(pushed.nodes[1].state, wire::NodeState::left);
  EXPECT_EQ(pushed.nodes[2].state, wire::NodeState::alive);
  for (const auto& entry : pushed.nodes) EXPECT_EQ(entry.vsn.size(), 6u) << "peers refuse all for one without";
}

TEST_F(PushPullTest, the_dead_and_the_suspected_are_merged_as_suspicions_of_ours) {
  for (const auto state_of : {wire::NodeState::dead, wire::NodeState::suspect}) {
    rebuild();
    add(2);
    merge({node("n2", 2, 1, state_of)});
    EXPECT_EQ(status("n2"), Status::suspect) << "nobody is declared dead by hearsay";
    EXPECT_EQ(table->accusers(id("n2")), std::vector<std::string>{"self"});
  }
}

TEST_F(PushPullTest, the_left_are_merged_as_left) {
  merge({node("n2", 2, 1, wire::NodeState::left)});
  EXPECT_EQ(table->row(id("n2")).verdict, table::Verdict::left);
}

TEST_F(PushPullTest, a_newcomer_that_knew_nobody_does_not_gossip_what_its_join_taught_it) {
  GossipRound gossip{base::Rng(1)};
  const auto queued_after = [&](PushPull::Role role, bool alone) {
    rebuild();
    if (!alone) add(2);
    wire::PushPull answer;
    answer.nodes = {node("n8", 8, 1, wire::NodeState::alive), node("n9", 9, 1, wire::NodeState::alive)};
    auto now_context = context();
    push_pull.on_message(now_context, on_stream(tests::ip(9), 2), answer, role);
    drain([&](const component::Outcome& outcome) { gossip.on_outcome(now_context, outcome); });
    EXPECT_EQ(status("n9"), Status::alive);
    return queued().size();
  };
  EXPECT_EQ(queued_after(PushPull::Role::join_answer, true), 0u) << "all of them know it";
  EXPECT_EQ(queued_after(PushPull::Role::join_answer, false), 2u) << "those on our side do not";
  EXPECT_EQ(queued_after(PushPull::Role::request, true), 2u) << "they are the newcomers";
}

TEST_F(PushPullTest, strangers_are_learned_only_alive) {
  merge({node("n7", 7, 1, wire::NodeState::dead), node("n8", 8, 1, wire::NodeState::left),
         node("n9", 9, 1, wire::NodeState::alive)});
  EXPECT_FALSE(id("n7").valid());
  EXPECT_FALSE(id("n8").valid());
  EXPECT_EQ(status("n9"), Status::alive);
}

TEST_F(PushPullTest, one_bad_entry_is_skipped_and_the_rest_is_merged) {
  auto poisoned = node("n7", 7, 1, wire::NodeState::alive);
  const Versions zero{};
  poisoned.vsn = zero;
  auto short_one = node("n8", 8, 1, wire::NodeState::alive);
  short_one.vsn = {};
  const auto unknown_state = node("n6", 6, 1, static_cast<wire::NodeState>(9));
  merge({poisoned, short_one, unknown_state, node("n9", 9, 1, wire::NodeState::alive)});
  EXPECT_FALSE(id("n6").valid());
  EXPECT_FALSE(id("n7").valid());
  EXPECT_FALSE(id("n8").valid());
  EXPECT_EQ(status("n9"), Status::alive);
  EXPECT_EQ(counters[Count::dropped_merge_entry], 3u);
}

TEST_F(PushPullTest, an_accusation_of_ourselves_is_for_refute_to_answer) {
  wire::PushPull message;
  message.nodes = {node("self", 1, 5, wire::NodeState::dead)};
  auto now_context = context();
  push_pull.on_message(now_context, on_stream(tests::ip(9), 1), message, PushPull::Role::answer);
  EXPECT_EQ(drain([](const component::Outcome& outcome) {
              EXPECT_EQ(outcome.kind, component::Outcome::Kind::about_self);
            }),
            1);
}

TEST_F(PushPullTest, once_per_period_one_alive_member_is_asked) {
  submit(table::SuspectClaim{"n2", {1}, "n3"});
  auto now_context = context();
  push_pull.start(now_context);
  EXPECT_LE(push_pull.next_deadline(), steady + seconds(30));
  for (int i = 0; i < 10; ++i) {
    steady = push_pull.next_deadline();
    auto tick = context();
    push_pull.on_time(tick);
    EXPECT_EQ(sent(), std::vector<std::string>{"request 10.0.0.3:7946 push-pull nodes=3 state=5"});
    EXPECT_EQ(push_pull.next_deadline(), steady + seconds(30));
  }
}

TEST_F(PushPullTest, a_table_follows_the_summary_unless_the_peer_agrees) {
  for (std::uint8_t last = 4; last <= 9; ++last) add(last);
  const std::vector<std::string> whole{"request 10.0.0.2:7946 push-pull nodes=9 state=5"};
  const Bytes summary = tick();
  ASSERT_EQ(summary.size(), 10u);
  EXPECT_TRUE(sent_after_ack(summary).empty());
  tick();
  EXPECT_EQ(sent_after_ack({}), whole) << "as Serf and earlier releases answer";
  EXPECT_TRUE(sent_after_ack({}).empty()) << "once";
  tick();
  EXPECT_EQ(sent_after_ack(ByteView(summary).first(9)), whole);
  tick();
  submit(alive("n3", 2, 3));
  EXPECT_EQ(sent_after_ack(summary), whole);
}

TEST_F(PushPullTest, among_n_members_every_nth_table_travels_without_a_comparison) {
  for (int i = 1; i <= 9; ++i) EXPECT_EQ(tick().empty(), i % 3 == 0) << i;
}

TEST_F(PushPullTest, summaries_differ_by_the_user_state_and_while_somebody_is_suspect) {
  const Bytes summary = tick();
  EXPECT_TRUE(agrees_with(summary));
  state.hashed = 2;
  EXPECT_FALSE(agrees_with(summary));
  state.hashed = 1;
  submit(table::SuspectClaim{"n2", {1}, "n3"});
  EXPECT_FALSE(agrees_with(summary));
  EXPECT_TRUE(tick().empty());
}

TEST_F(PushPullTest, members_that_are_down_matter_only_if_one_side_has_missed_their_leave) {
  add(4);
  add(5);
  submit(table::DeadClaim{"n5", {1}, "n3"});
  const Bytes with_failed = tick();
  EXPECT_TRUE(agrees_with(with_failed));
  submit(table::IntentClaim{"n5", {7}, table::Intent::leaving});
  ASSERT_EQ(status("n5"), Status::left);
  EXPECT_FALSE(agrees_with(with_failed));
  const Bytes with_left = tick();
  EXPECT_FALSE(sent_after_ack(with_failed).empty());
  submit(table::ForgetClaim{"n5"});
  EXPECT_TRUE(agrees_with(with_failed));
  EXPECT_TRUE(agrees_with(with_left));
}

TEST_F(PushPullTest, an_interval_of_zero_switches_it_off) {
  config.swim.push_pull_interval = Duration::zero();
  auto now_context = context();
  push_pull.start(now_context);
  EXPECT_EQ(push_pull.next_deadline(), kNever);
}

TEST_F(PushPullTest, an_exchange_that_fails_is_counted_once) {
  auto now_context = context();
  push_pull.start(now_context);
  steady = push_pull.next_deadline();
  auto tick = context();
  push_pull.on_time(tick);
  const auto stream = std::get<component::Outbox::Request>(out->items().at(0)).stream;
  push_pull.on_stream_end(tick, StreamId{stream.value + 2});
  EXPECT_EQ(counters[Count::push_pull_failures], 0u);
  push_pull.on_stream_end(tick, stream);
  push_pull.on_stream_end(tick, stream);
  EXPECT_EQ(counters[Count::push_pull_failures], 1u);
}

TEST_F(PushPullTest, a_newcomer_is_the_only_row_or_the_only_living_one_at_its_machine) {
  const auto name_in = [&](std::vector<wire::PushNode> nodes, bool join = true) {
    wire::PushPull asked;
    asked.join = join;
    asked.nodes = std::move(nodes);
    const auto found = newcomer_in(context(), asked, tests::ip(9));
    return found ? std::string(found->name) : "";
  };
  EXPECT_EQ(name_in({node("n2", 7, 7, wire::NodeState::alive)}), "n2");
  EXPECT_EQ(name_in({node("n2", 7, 7, wire::NodeState::dead)}), "");
  EXPECT_EQ(name_in({node("n2", 7, 7, wire::NodeState::alive)}, false), "") << "it does not ask to join";
  EXPECT_EQ(name_in({node("n3", 7, 1, wire::NodeState::alive), node("n2", 9, 7, wire::NodeState::alive)}), "n2");
  EXPECT_EQ(name_in({node("n9", 9, 1, wire::NodeState::alive), node("n2", 9, 7, wire::NodeState::alive)}), "");
  EXPECT_EQ(name_in({node("n8", 7, 1, wire::NodeState::alive), node("n3", 7, 7, wire::NodeState::alive)}), "");
}

}  // namespace
}  // namespace hearsay::swim
