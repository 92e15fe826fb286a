#include "membership/swim/refute.h"

#include "membership/table/precedence.h"
#include "support/component_fixture.h"

namespace hearsay::swim {
namespace {

TEST(Refuting, jumps_above_the_accusation) {
  EXPECT_EQ(refuting({1}, {1}), Incarnation{2});
  EXPECT_EQ(refuting({1}, {9}), Incarnation{10});
  EXPECT_EQ(refuting({10}, {10}), Incarnation{11});
  EXPECT_EQ(refuting({10}, {3}), Incarnation{11});
}

TEST(Refuting, ends_before_the_32_bits_and_never_wraps) {
  constexpr std::uint32_t kMax = table::kIncarnationMax;
  EXPECT_EQ(refuting({kMax - 3}, {1}), Incarnation{kMax - 2});
  EXPECT_EQ(refuting({1}, {kMax - 2}), Incarnation{kMax - 1}) << "the last one that others believe";
  EXPECT_EQ(refuting({kMax - 1}, {1}), std::nullopt);
  EXPECT_EQ(refuting({1}, {kMax - 1}), std::nullopt);
  EXPECT_EQ(refuting({1}, {UINT32_MAX}), std::nullopt);
  EXPECT_EQ(refuting({UINT32_MAX}, {UINT32_MAX}), std::nullopt);
}

class RefuteTest : public tests::ComponentFixture {
 protected:
  template <class Body>
  void accuse(const Body& body) {
    auto outcome = submit(body);
    auto now_context = context();
    refute.on_outcome(now_context, outcome);
    drain();
  }
  std::uint32_t incarnation() const { return table->self_row().incarnation; }
  std::string_view meta() const { return as_text(table->meta(table->self())); }

  LocalHealth health{8};
  Refute refute{health};
};

TEST_F(RefuteTest, every_kind_of_accusation_is_outbid) {
  accuse(table::SuspectClaim{"self", {1}, "n2"});
  EXPECT_EQ(incarnation(), 2u);
  accuse(table::DeadClaim{"self", {9}, "n2"});
  EXPECT_EQ(incarnation(), 10u);
  auto misquoted = alive("self", 10, 1);
  misquoted.meta = as_bytes("not ours");
  accuse(misquoted);
  EXPECT_EQ(incarnation(), 11u);
  EXPECT_EQ(status("self"), Status::alive);
  EXPECT_EQ(meta(), "");
  EXPECT_EQ(counters[Count::refutations], 3u);
  EXPECT_EQ(health.score(), 3) << "having to refute is a sign of being slow";
}

TEST_F(RefuteTest, an_old_accusation_is_not_answered) {
  accuse(table::SuspectClaim{"self", {9}, "n2"});
  accuse(table::SuspectClaim{"self", {9}, "n3"});
  EXPECT_EQ(incarnation(), 10u);
  EXPECT_EQ(counters[Count::refutations], 1u);
}

TEST_F(RefuteTest, several_accusations_of_one_input_are_answered_once) {
  const auto first = submit(table::SuspectClaim{"self", {1}, "n2"});
  const auto second = submit(table::SuspectClaim{"self", {1}, "n3"});
  auto now_context = context();
  refute.on_outcome(now_context, first);
  refute.on_outcome(now_context, second);
  EXPECT_EQ(incarnation(), 2u);
}

TEST_F(RefuteTest, an_absurd_incarnation_is_refused_before_it_is_answered) {
  for (const std::uint32_t absurd : {0xffff'ffffu, table::kIncarnationMax, table::kIncarnationStep + 2}) {
    accuse(table::SuspectClaim{"self", {absurd}, "n2"});
  }
  EXPECT_EQ(incarnation(), 1u);
  EXPECT_EQ(health.score(), 0);
}

TEST_F(RefuteTest, accusations_raise_us_no_faster_than_others_can_follow) {
  for (int i = 0; i < 10; ++i) accuse(table::SuspectClaim{"self", {incarnation() + 100}, "n2"});
  EXPECT_EQ(incarnation(), 203u);
  steady += std::chrono::seconds(1);
  accuse(table::SuspectClaim{"self", {incarnation() + 100}, "n2"});
  EXPECT_EQ(incarnation(), 304u);
}

TEST_F(RefuteTest, one_answer_takes_us_so_far_and_the_next_one_further) {
  table::Claim claim{table::SuspectClaim{"self", {3 * table::kIncarnationClimb}, "n2"}, {}};
  claim.authority = table::Authority::answer;
  for (int i = 1; i <= 4; ++i) {
    auto now_context = context();
    refute.on_outcome(now_context, table->apply(now(), claim));
    drain();
  }
  EXPECT_EQ(incarnation(), 3 * table::kIncarnationClimb + 1);
  claim.body = table::SuspectClaim{"self", {table::kIncarnationMax}, "n2"};
  auto now_context = context();
  refute.on_outcome(now_context, table->apply(now(), claim));
  EXPECT_EQ(incarnation(), 3 * table::kIncarnationClimb + 1) << "nobody can be there";
}

TEST_F(RefuteTest, what_a_peer_answers_is_outbid_within_reach) {
  table::Claim claim{table::SuspectClaim{"self", {1'000'000}, "n2"}, {}};
  claim.authority = table::Authority::answer;
  auto now_context = context();
  refute.on_outcome(now_context, table->apply(now(), claim));
  EXPECT_EQ(incarnation(), 1'000'001u);
}

// Our incarnation is the last but one that others believe.
class RefuteAtTheEndTest : public RefuteTest {
 protected:
  RefuteAtTheEndTest() {
    const table::Claim claim{alive("self", table::kIncarnationMax - 2, 1), {}, table::Claim::Kind::own};
    EXPECT_TRUE(table->apply(now(), claim).accepted());
  }
  std::vector<std::string> warnings() {
    std::vector<std::string> lines;
    for (auto& line : sent()) {
      if (line.starts_with("notify warning")) lines.push_back(line);
    }
    return lines;
  }
};

TEST_F(RefuteAtTheEndTest, the_last_incarnation_is_used_and_then_accusations_are_refused_and_reported) {
  accuse(table::SuspectClaim{"self", {table::kIncarnationMax - 2}, "n2"});
  EXPECT_EQ(incarnation(), table::kIncarnationMax - 1);
  EXPECT_TRUE(warnings().empty());
  accuse(table::SuspectClaim{"self", {table::kIncarnationMax - 1}, "n2"});
  EXPECT_EQ(incarnation(), table::kIncarnationMax - 1);
  EXPECT_EQ(status("self"), Status::alive) << "what others say of us changes nothing here";
  EXPECT_EQ(counters[Count::dropped_incarnation], 1u);
  EXPECT_EQ(counters[Count::refutations], 1u);
  EXPECT_EQ(warnings().size(), 1u);
  accuse(table::DeadClaim{"self", {table::kIncarnationMax - 1}, "n2"});
  EXPECT_EQ(counters[Count::dropped_incarnation], 2u);
  EXPECT_TRUE(warnings().empty()) << "once in a minute";
}

TEST_F(RefuteAtTheEndTest, an_accusation_beyond_the_end_is_refused_and_reported) {
  for (const std::uint32_t beyond : {table::kIncarnationMax, UINT32_MAX}) {
    accuse(table::SuspectClaim{"self", {beyond}, "n2"});
    EXPECT_EQ(incarnation(), table::kIncarnationMax - 2);
    const auto said = warnings();
    ASSERT_EQ(said.size(), 1u);
    EXPECT_NE(said[0].find("claims of this node an incarnation of " + std::to_string(beyond)), std::string::npos);
    steady += std::chrono::minutes(1);
  }
}

TEST_F(RefuteAtTheEndTest, tags_and_returns_end_there_with_an_error) {
  auto now_context = context();
  EXPECT_TRUE(refute.set_meta(now_context, to_bytes(as_bytes("last"))));
  const auto refused = refute.set_meta(now_context, to_bytes(as_bytes("more")));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::wrong_state);
  EXPECT_EQ(meta(), "last");
  EXPECT_TRUE(refute.come_back(now_context)) << "nobody left";
  const table::Claim leave{table::DeadClaim{"self", {incarnation()}, "self"}, {}, table::Claim::Kind::own};
  EXPECT_TRUE(table->apply(now(), leave).accepted());
  EXPECT_FALSE(refute.come_back(now_context));
  EXPECT_EQ(status("self"), Status::left);
}

TEST_F(RefuteTest, a_leave_intent_is_left_to_the_serf_layer) {
  accuse(table::IntentClaim{"self", {9}, table::Intent::leaving});
  EXPECT_EQ(incarnation(), 1u);
  EXPECT_EQ(counters[Count::refutations], 0u);
}

TEST_F(RefuteTest, other_tags_are_published_with_the_next_incarnation) {
  auto now_context = context();
  EXPECT_TRUE(refute.set_meta(now_context, to_bytes(as_bytes("new"))));
  EXPECT_EQ(incarnation(), 2u);
  EXPECT_EQ(meta(), "new");
  drain();
  accuse(table::SuspectClaim{"self", {2}, "n2"});
  EXPECT_EQ(meta(), "new") << "a refutation carries the present tags";
}

TEST_F(RefuteTest, a_member_that_has_left_comes_back_with_the_next_incarnation) {
  auto now_context = context();
  EXPECT_TRUE(refute.come_back(now_context));
  EXPECT_EQ(incarnation(), 1u) << "nobody left";
  const table::Claim leave{table::DeadClaim{"self", {1}, "self"}, {}, table::Claim::Kind::own};
  EXPECT_TRUE(table->apply(now(), leave).accepted());
  accuse(table::SuspectClaim{"self", {1}, "n2"});
  EXPECT_EQ(status("self"), Status::left) << "who has left does not refute";
  EXPECT_TRUE(refute.come_back(now_context));
  EXPECT_EQ(incarnation(), 2u);
  EXPECT_EQ(status("self"), Status::alive);
}

}  // namespace
}  // namespace hearsay::swim
