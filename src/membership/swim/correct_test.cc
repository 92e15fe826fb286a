#include "membership/swim/correct.h"

#include "support/component_fixture.h"

namespace hearsay::swim {
namespace {

using std::chrono::seconds;

class CorrectTest : public tests::ComponentFixture {
 protected:
  CorrectTest() {
    add(2);
    submit(table::DeadClaim{"n2", {5}, "n3"});
  }
  std::vector<std::string> hear(std::uint32_t incarnation, std::uint8_t last = 2) {
    const auto outcome = submit(alive("n2", incarnation, last));
    auto now_context = context();
    correct.on_outcome(now_context, outcome);
    return sent();
  }
  // Advances the time and returns what is sent then.
  std::vector<std::string> pass(Duration duration) {
    steady += duration;
    auto now_context = context();
    if (correct.next_deadline() <= steady) correct.on_time(now_context);
    return sent();
  }
  void answers_a_probe(std::string_view name) {
    component::ProbeReport report;
    report.member = id(name);
    report.answer = OwnProbe::Answer::direct;
    auto now_context = context();
    correct.on_probe(now_context, report);
  }
  struct NoState : component::UserState {
    void write(component::Context&, Bytes&) override {}
    std::uint64_t hash(const component::Context&) const override { return 0; }
    void merge(component::Context&, const component::Origin&, ByteView, bool,
               std::span<const std::string_view>) override {}
  } no_state;
  PushPull push_pull{base::Rng(1), no_state};
  Correct correct{base::Rng(2), push_pull};
};

TEST_F(CorrectTest, a_dead_member_that_returns_with_an_old_incarnation_is_told_what_is_said_of_it) {
  steady += seconds(10);
  EXPECT_EQ(hear(1), std::vector<std::string>{"10.0.0.2:7946 suspect n2 inc=5 from=self"});
  EXPECT_TRUE(hear(1).empty()) << "once per probe interval";
  steady += seconds(1);
  EXPECT_EQ(hear(5).size(), 1u);
  EXPECT_TRUE(hear(6).empty()) << "a higher one is believed";
}

TEST_F(CorrectTest, echoes_of_the_time_before_the_death_are_not_answered) { EXPECT_TRUE(hear(1).empty()); }

TEST_F(CorrectTest, another_address_is_not_written_to) {
  steady += seconds(10);
  EXPECT_TRUE(hear(1, 9).empty());
}

TEST_F(CorrectTest, old_news_of_a_member_that_is_up_is_not_answered) {
  steady += seconds(10);
  submit(alive("n2", 6, 2));
  EXPECT_TRUE(hear(1).empty());
}

TEST_F(CorrectTest, a_member_that_was_told_and_does_not_refute_is_asked_for_its_table) {
  steady += seconds(10);
  EXPECT_EQ(hear(1).size(), 1u);
  const auto asked = pass(seconds(1));
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_TRUE(asked[0].starts_with("request 10.0.0.2:7946 push-pull")) << asked[0];
  EXPECT_TRUE(pass(seconds(10)).empty()) << "once for each time that it is told";
}

TEST_F(CorrectTest, a_member_that_refutes_is_not_asked) {
  steady += seconds(10);
  EXPECT_EQ(hear(1).size(), 1u);
  submit(alive("n2", 6, 2));
  EXPECT_TRUE(pass(seconds(1)).empty());
}

// A Serf agent has logged its refutation, but never sent it.
TEST_F(CorrectTest, a_suspect_that_answers_is_asked_for_its_table) {
  for (std::uint8_t last = 3; last <= 5; ++last) add(last);
  for (const auto* name : {"n3", "n5"}) submit(table::SuspectClaim{name, {1}, "n9"});
  table->heard_extension(id("n5"), true, true);
  for (const auto* name : {"n3", "n4", "n5"}) answers_a_probe(name);
  const auto asked = pass(seconds(1));
  ASSERT_EQ(asked.size(), 1u) << "nobody suspects n4, and n5 is a hearsay node";
  EXPECT_TRUE(asked[0].starts_with("request 10.0.0.3:7946 push-pull")) << asked[0];
}

// After a partition, each half's tables list members of the other half as dead that have just returned.
TEST_F(CorrectTest, a_member_that_is_accused_on_a_peers_word_is_asked_for_its_table) {
  for (std::uint8_t last = 10; last < 16; ++last) {
    const std::string name = "n" + std::to_string(last);
    add(last);
    table::Claim claim{table::SuspectClaim{name, {1}, "self"}, {}};
    claim.evidence.source = Evidence::Source::push_pull;
    auto now_context = context();
    correct.on_outcome(now_context, table->apply(now(), claim));
  }
  EXPECT_EQ(pass(seconds(1)).size(), 4u);
  EXPECT_EQ(pass(seconds(1)).size(), 2u) << "not all at once";
  EXPECT_EQ(correct.next_deadline(), kNever);
}

}  // namespace
}  // namespace hearsay::swim
