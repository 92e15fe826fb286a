#include "services/aggregation/aggregation.h"

#include <gmock/gmock.h>

#include "support/component_fixture.h"

namespace hearsay::services {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::StartsWith;

// The state of this node.
class OwnState final : public ServiceRegistry {
 public:
  void on_command(component::Context& /*context*/, const Ask& /*ask*/) override {}
  Reply on_own_query(component::Context& /*context*/, std::string_view /*asker*/, std::uint64_t /*ticket*/,
                     std::string_view /*name*/, ByteView /*payload*/) override {
    return Reply::none;
  }
  std::any read(const std::any& /*question*/, Time /*now*/) const override { return says; }
  std::optional<NodeState> says = NodeState{"self", 1, 1, {{"dc", "eu", 1}, {"load", "0.5", 1}}};
};

class GossipAggregationTest : public tests::ComponentFixture {
 protected:
  GossipAggregationTest() {
    add(2);
    add(3);
    for (const char* name : {"n2", "n3"}) table->heard_extension(id(name), true, true);
    gossip_aggregation.meet(own);
  }
  void ask(std::uint64_t command, Selection of) {
    auto now_context = context();
    gossip_aggregation.on_command(now_context, CommandId{command}, Tally{std::move(of)});
  }
  void hear(const wire::AggregationShare& share, std::uint8_t from_member = 2) {
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, share);
    auto now_context = context();
    gossip_aggregation.on_message(now_context, from(tests::ip(from_member)), wire::HearsayType::tally,
                                  ByteView(message).subspan(3));
  }
  wire::AggregationShare share(std::uint64_t number) const {
    return {"n2", number, 2000, "load", {}, {0.5, 0.5, 0.1}, {{"n2", 200'000}}};
  }
  void pass(Duration time) { ComponentFixture::pass(gossip_aggregation, time); }
  OwnState own;
  GossipAggregation gossip_aggregation{config, base::Rng(1)};
};

TEST_F(GossipAggregationTest, while_none_runs_nothing_waits_and_nothing_is_sent) {
  EXPECT_EQ(gossip_aggregation.next_deadline(), kNever);
  ask(7, {"load"});
  pass(seconds(60));
  EXPECT_FALSE(sent().empty());
  EXPECT_EQ(gossip_aggregation.next_deadline(), kNever);
}

TEST_F(GossipAggregationTest, a_member_that_is_not_heard_is_named) {
  ask(7, {"load"});
  pass(milliseconds(1));
  EXPECT_THAT(sent().at(0), HasSubstr("tally self of=load"));
  const auto& told = out->items();
  EXPECT_TRUE(told.empty());
  pass(seconds(10));
  std::optional<Aggregate> answer;
  for (const auto& item : out->items()) {
    const auto* notice = std::get_if<Notice>(&item);
    if (notice != nullptr && notice->as<Aggregate>() != nullptr) answer = *notice->as<Aggregate>();
  }
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->sum.value, 0.5);
  ASSERT_EQ(answer->left_out.size(), 2u);
  EXPECT_EQ(answer->left_out[0].member + name_of(answer->left_out[0].why), "n2silent");
}

TEST_F(GossipAggregationTest, one_of_others_is_joined_told_on_and_ends_with_the_answer) {
  hear(share(9));
  pass(seconds(1));
  EXPECT_THAT(sent().at(0), HasSubstr("tally self of=load"));
  pass(seconds(1));
  const auto lines = sent();
  EXPECT_THAT(lines.back(), StartsWith("notify aggregate of load: count=2 sum=0.7 avg=0.35 min=0.2 at n2"));
  hear(share(9));
  EXPECT_EQ(gossip_aggregation.next_deadline(), kNever) << "it is over";
}

TEST_F(GossipAggregationTest, the_same_question_is_asked_once_and_all_that_wait_are_answered) {
  ask(7, {"load"});
  ask(8, {"load"});
  pass(seconds(10));
  std::string ends;
  for (const auto& line : sent()) {
    if (line.starts_with("notify command")) ends += line + "; ";
  }
  EXPECT_EQ(ends, "notify command 7 done value=0; notify command 8 done value=0; ");
}

TEST_F(GossipAggregationTest, what_cannot_be_asked_is_refused_and_nobody_hears_of_it) {
  ask(1, {"a b"});
  ask(2, {"load", {{"dc", std::string(300, 'x')}}});
  EXPECT_EQ(gossip_aggregation.next_deadline(), kNever);
  auto lines = sent();
  EXPECT_THAT(lines.at(0), HasSubstr("failed invalid_argument"));
  EXPECT_THAT(lines.at(1), HasSubstr("failed too_large"));
  for (const char* key : {"a", "b", "c", "d", "e"}) ask(3, {key});
  lines = sent();
  EXPECT_THAT(lines.at(0), HasSubstr("failed wrong_state: 4 aggregations run already"));
}

TEST_F(GossipAggregationTest, strangers_and_floods_start_nothing) {
  wire::AggregationShare strange = share(1);
  strange.sender = "n3";
  hear(strange);
  EXPECT_EQ(gossip_aggregation.next_deadline(), kNever) << "n3 is elsewhere";
  strange = share(1);
  strange.left_ms = 1'000'000;
  hear(strange);
  EXPECT_EQ(gossip_aggregation.next_deadline(), kNever) << "no tally takes so long";
  for (std::uint64_t number = 0; number < 100; ++number) hear(share(number));
  EXPECT_EQ(counters[Count::dropped_tallies], 97u);
  pass(seconds(2));
  EXPECT_EQ(gossip_aggregation.next_deadline(), kNever);
}

TEST_F(GossipAggregationTest, members_that_are_not_there_do_not_count) {
  wire::AggregationShare lies = share(9);
  lies.entries.push_back({"n77", 1'000'000'000});
  lies.entries.push_back({"self", 1'000'000'000});
  hear(lies);
  pass(seconds(2));
  EXPECT_THAT(sent().back(), HasSubstr("count=2 sum=0.7")) << "nor does another one's word about ourselves";
}

TEST(TallyTime, grows_with_the_digits_of_the_cluster) {
  EXPECT_EQ(aggregation_intervals(1), 0u);
  EXPECT_EQ(aggregation_intervals(2), 12u);
  EXPECT_EQ(aggregation_intervals(1000), 48u);
  EXPECT_LT(kAggregationIntervalMax * aggregation_intervals(100'000), kAggregationTimeMax);
}

}  // namespace
}  // namespace hearsay::services
