#include "membership/component/context.h"

#include "support/component_fixture.h"

namespace hearsay::component {
namespace {

class ContextTest : public tests::ComponentFixture {};

TEST_F(ContextTest, a_claim_counts_at_once_and_its_outcome_is_offered_in_order) {
  auto now_context = context();
  EXPECT_TRUE(now_context.submit({alive("n2", 1, 2), {}}).accepted());
  EXPECT_EQ(status("n2"), Status::alive);
  EXPECT_TRUE(now_context.submit({table::SuspectClaim{"n2", {1}, "n3"}, {}}).accepted());
  std::string order;
  drain([&](const Outcome& outcome) { order += std::string(name_of(outcome.after)) + " "; });
  EXPECT_EQ(order, "alive suspect ");
}

TEST_F(ContextTest, claims_made_while_outcomes_are_offered_queue_behind_them) {
  auto now_context = context();
  now_context.submit({alive("n2", 1, 2), {}});
  now_context.submit({alive("n3", 1, 3), {}});
  std::string order;
  drain([&](const Outcome& outcome) {
    order += std::string(table->name(outcome.member)) + ":" + name_of(outcome.after) + " ";
    if (outcome.appeared) now_context.submit({table::SuspectClaim{table->name(outcome.member), {1}, "self"}, {}});
  });
  EXPECT_EQ(order, "n2:alive n3:alive n2:suspect n3:suspect ");
}

TEST_F(ContextTest, claims_over_the_bound_are_dropped_and_counted) {
  outcomes = std::make_unique<Outcomes>(2);
  auto now_context = context();
  for (std::uint32_t i = 1; i <= 5; ++i) now_context.submit({alive("n2", i, 2), {}});
  EXPECT_EQ(counters[Count::dropped_claim_limit], 3u);
  EXPECT_EQ(table->row(id("n2")).incarnation, 2u);
  EXPECT_EQ(drain(), 2);
}

TEST_F(ContextTest, newcomers_that_a_full_table_does_not_take_are_counted) {
  config.limits.members_max = 2;
  rebuild();
  auto now_context = context();
  now_context.submit({alive("n2", 1, 2), {}});
  now_context.submit({alive("n3", 1, 3), {}});
  now_context.submit({alive("n2", 2, 2), {}});
  EXPECT_EQ(counters[Count::dropped_members_limit], 1u);
}

TEST_F(ContextTest, a_member_that_cannot_be_told_apart_or_reached_is_no_member) {
  Admission admission;
  auto now_context = context();
  now_context.admission = &admission;
  for (const char* name : {"n2 ", " n2", "n2\u200b"}) now_context.submit({alive(name, 1, 2), {}});
  auto everybody = alive("n3", 1, 3);
  const std::uint8_t multicast[] = {224, 0, 0, 1};
  everybody.addr = multicast;
  now_context.submit({everybody, {}});
  EXPECT_EQ(counters[Count::dropped_admission], 4u);
  EXPECT_EQ(table->size(), 1u);
  EXPECT_EQ(admission.latest().size(), 4u);
}

TEST_F(ContextTest, a_members_word_brings_in_so_many_newcomers_and_an_answer_all) {
  Admission admission;
  auto now_context = context();
  now_context.admission = &admission;
  const auto tell = [&](const std::string& name, table::Trust trust) {
    table::Claim claim{alive(name, 1, 2), {}};
    claim.evidence.heard_from = tests::ip(9);
    claim.trust = trust;
    return now_context.submit(claim).kind;
  };
  for (unsigned i = 0; i < kNewcomersBurst; ++i)
    EXPECT_EQ(tell("a" + std::to_string(i), table::Trust::member), Outcome::Kind::accepted);
  EXPECT_EQ(tell("b", table::Trust::member), Outcome::Kind::unverified);
  EXPECT_EQ(tell("b", table::Trust::proven), Outcome::Kind::accepted);
}

TEST_F(ContextTest, an_answer_to_a_link_local_address_takes_the_interface_it_came_from) {
  const Address heard = *parse_address("[fe80::2%3]:40000", 0);
  const auto named = reply_to(*table, heard, parse_address("fe80::2", 0)->ip_view(), 7946);
  EXPECT_EQ(to_string(named.peer.to), "[fe80::2%3]:7946");
  EXPECT_TRUE(named.trusted);
  const auto other = reply_to(*table, heard, parse_address("fe80::9", 0)->ip_view(), 7946);
  EXPECT_EQ(to_string(other.peer.to), "[fe80::2%3]:40000");
  EXPECT_FALSE(other.trusted) << "nobody shall make us send rumors to strangers";
}

TEST_F(ContextTest, one_input_causes_a_bounded_number_of_sends) {
  auto now_context = context();
  for (std::size_t i = 0; i < kDatagramsMax + 5; ++i) now_context.out.send_bare({tests::ip(2)}, wire::Nack{{1}});
  EXPECT_EQ(out->items().size(), kDatagramsMax);
  EXPECT_EQ(counters[Count::dropped_output_limit], 5u);
}

}  // namespace
}  // namespace hearsay::component
