#include "membership/join/moves.h"

#include "support/component_fixture.h"

namespace hearsay::join {
namespace {

// n2 is known at 10.0.0.2; 10.0.0.9 calls itself n2, too.
class MovesTest : public tests::ComponentFixture {
 protected:
  MovesTest() {
    add(2);
    add(3);
  }
  struct Family final : component::Reception {
    StreamId ask_for(component::Context&, const Address& peer, std::string_view node, SeqNo number, Time) override {
      asked[to_string(peer)] = {StreamId{streams += 2}, number};
      EXPECT_TRUE(node == "n2" || node == "self") << node;
      return asked[to_string(peer)].first;
    }
    void readmit(component::Context&, const table::AliveClaim& newcomer, Incarnation held) override {
      told.push_back("readmit " + std::string(newcomer.name) + " over " + std::to_string(held.value));
    }
    void welcome(component::Context&, StreamId stream, std::string_view newcomer) override {
      told.push_back("welcome " + std::string(newcomer) + " on " + std::to_string(stream.value));
    }
    std::map<std::string, std::pair<StreamId, SeqNo>> asked;
    std::vector<std::string> told;
    std::uint64_t streams = 100;
  } family;
  Moves moves{base::Rng(1), family};

  // Offers all submitted claims to the component.
  void drain(component::Context& now_context) {
    while (!outcomes->empty()) {
      auto entry = outcomes->take();
      entry.outcome.claim = &entry.claim;
      if (entry.claim.is_name_conflict())
        conflicts.push_back(entry.claim.kind == table::Claim::Kind::join_refused ? "refused" : "seen");
      moves.on_outcome(now_context, entry.outcome);
    }
  }
  template <class F>
  void run(F f) {
    auto now_context = context();
    f(now_context);
    drain(now_context);
  }
  bool joins(std::string_view name = "n2", std::uint8_t last = 9, std::uint64_t stream = 1) {
    bool waits = false;
    run([&](component::Context& s) {
      waits = moves.on_join(s, on_stream(tests::ip(last), stream), alive(name, 7, last));
    });
    return waits;
  }
  void hears(std::string_view name, std::uint8_t last, table::Trust trust = table::Trust::proven,
             std::uint8_t from = 3) {
    run([&](component::Context& s) {
      table::Claim claim{alive(name, 7, last), {}};
      claim.evidence.heard_from = tests::ip(from);
      claim.trust = trust;
      s.submit(std::move(claim));
    });
  }
  void ends(std::uint8_t last, bool hangs = false) {
    run([&](component::Context& s) {
      moves.on_stream_end(s, family.asked.at(to_string(tests::ip(last))).first,
                          hangs ? component::StreamEnd::hangs : component::StreamEnd::refused);
    });
  }
  void answers(std::uint8_t last) {
    run([&](component::Context& s) { moves.on_answer(s, family.asked.at(to_string(tests::ip(last))).first); });
  }
  std::vector<std::string> conflicts;
};

TEST_F(MovesTest, a_member_that_comes_back_elsewhere_gets_in_when_nobody_is_at_the_old_place) {
  ASSERT_TRUE(joins());
  EXPECT_TRUE(family.told.empty()) << "the old place was not heard yet";
  ends(2);
  EXPECT_EQ(family.told, (std::vector<std::string>{"readmit n2 over 1", "welcome n2 on 1"}));
  EXPECT_EQ(table->row(id("n2")).verdict, table::Verdict::left);
  EXPECT_TRUE(conflicts.empty());
}

TEST_F(MovesTest, a_dead_members_name_is_free_at_once) {
  submit(table::DeadClaim{"n2", {1}, "n3"});
  ASSERT_TRUE(joins());
  ends(2);
  EXPECT_EQ(family.told.size(), 2u);
}

TEST_F(MovesTest, a_name_whose_holder_answers_is_refused) {
  ASSERT_TRUE(joins());
  answers(2);
  EXPECT_TRUE(family.told.empty());
  EXPECT_EQ(conflicts, std::vector<std::string>{"refused"});
  EXPECT_EQ(counters[Count::dropped_name_conflict], 1u);
  EXPECT_EQ(table->address(id("n2")), tests::ip(2));
}

TEST_F(MovesTest, an_answer_by_datagram_counts_from_that_place_and_with_that_number_only) {
  ASSERT_TRUE(joins());
  const SeqNo number = family.asked.at(to_string(tests::ip(2))).second;
  auto now_context = context();
  EXPECT_FALSE(moves.on_answer(now_context, tests::ip(2), SeqNo{number.value + 1}));
  EXPECT_FALSE(moves.on_answer(now_context, tests::ip(8), number));
  EXPECT_FALSE(moves.on_answer(now_context, tests::ip(2), number, "n5"));
  EXPECT_TRUE(moves.on_answer(now_context, tests::ip(2), number));
  drain(now_context);
  EXPECT_EQ(conflicts, std::vector<std::string>{"refused"});
}

TEST_F(MovesTest, a_process_that_hangs_keeps_its_name) {
  ASSERT_TRUE(joins());
  ends(2, true);
  EXPECT_EQ(conflicts, std::vector<std::string>{"refused"});
}

TEST_F(MovesTest, our_own_name_is_refused_at_once) {
  ASSERT_TRUE(joins("self"));
  EXPECT_EQ(conflicts, std::vector<std::string>{"refused"});
  EXPECT_TRUE(family.asked.empty());
}

TEST_F(MovesTest, with_the_policy_warn_the_newcomer_is_answered_and_the_conflict_is_told) {
  config.name_conflict = ConflictPolicy::warn;
  ASSERT_TRUE(joins());
  answers(2);
  EXPECT_EQ(family.told, std::vector<std::string>{"welcome n2 on 1"});
  EXPECT_EQ(conflicts, std::vector<std::string>{"seen"});
  EXPECT_EQ(table->address(id("n2")), tests::ip(2)) << "and nobody takes a living member's place";
}

TEST_F(MovesTest, a_member_that_joins_at_its_known_place_or_with_a_new_name_does_not_wait) {
  EXPECT_FALSE(joins("n2", 2));
  EXPECT_FALSE(joins("n9"));
  submit(table::DeadClaim{"n3", {1}, "n3"});
  steady += std::chrono::minutes(1);
  EXPECT_FALSE(joins("n3")) << "it left long ago";
}

TEST_F(MovesTest, a_member_that_is_said_to_have_left_just_now_is_asked_before_another_gets_its_name) {
  submit(table::DeadClaim{"n2", {1}, "n2"});
  hears("n2", 9, table::Trust::member);
  EXPECT_EQ(moves.running(), 1u);
  answers(2);
  EXPECT_EQ(moves.running(), 0u);
  EXPECT_EQ(table->address(id("n2")), tests::ip(2));
}

// The news of its leave often arrives first.
TEST_F(MovesTest, a_member_that_left_and_is_told_of_elsewhere_is_let_in_when_nobody_is_at_the_old_place) {
  submit(table::DeadClaim{"n2", {1}, "n2"});
  hears("n2", 9);
  ends(2);
  EXPECT_EQ(family.told, std::vector<std::string>{"readmit n2 over 1"});
}

TEST_F(MovesTest, a_stranger_that_speaks_for_another_place_is_asked_there) {
  run([&](component::Context& s) { moves.on_join(s, on_stream(tests::ip(7), 1), alive("n2", 7, 9)); });
  ends(2);
  EXPECT_EQ(moves.running(), 1u);
  ends(9);
  EXPECT_TRUE(family.told.empty());
  EXPECT_EQ(table->row(id("n2")).verdict, table::Verdict::alive);
}

TEST_F(MovesTest, several_joins_wait_for_one_question_and_another_claimant_is_refused) {
  ASSERT_TRUE(joins("n2", 9, 1));
  ASSERT_TRUE(joins("n2", 9, 3));
  ASSERT_TRUE(joins("n2", 8, 5));
  EXPECT_EQ(conflicts, std::vector<std::string>{"refused"}) << "the one at 10.0.0.8";
  EXPECT_EQ(moves.running(), 1u);
  ends(2);
  EXPECT_EQ(family.told, (std::vector<std::string>{"readmit n2 over 1", "welcome n2 on 1", "welcome n2 on 3"}));
}

TEST_F(MovesTest, a_rumor_of_a_move_is_believed_when_the_member_is_there_and_not_here) {
  hears("n2", 9);
  ASSERT_EQ(family.asked.size(), 2u);
  ends(2);
  EXPECT_TRUE(family.told.empty());
  answers(9);
  EXPECT_EQ(family.told, std::vector<std::string>{"readmit n2 over 1"});
}

TEST_F(MovesTest, an_old_rumor_changes_nothing) {
  hears("n2", 9);
  ends(9);
  EXPECT_EQ(moves.running(), 0u);
  EXPECT_TRUE(family.told.empty());
  EXPECT_TRUE(conflicts.empty());
}

TEST_F(MovesTest, two_nodes_with_one_name_are_told_of_once_in_a_while) {
  for (int i = 0; i < 5; ++i) {
    hears("n2", 9);
    if (moves.running() == 0) continue;
    answers(2);
    answers(9);
  }
  EXPECT_EQ(conflicts, std::vector<std::string>{"seen"});
  steady += std::chrono::seconds(10);
  hears("n2", 9);
  EXPECT_EQ(moves.running(), 1u);
}

TEST_F(MovesTest, a_member_that_claims_our_name_is_looked_for_and_we_are_here) {
  hears("self", 9);
  ASSERT_EQ(family.asked.size(), 1u);
  answers(9);
  EXPECT_EQ(conflicts, std::vector<std::string>{"seen"});
}

TEST_F(MovesTest, a_member_that_has_our_name_refuses_us_and_so_is_there) {
  hears("self", 9);
  const StreamId stream = family.asked.at(to_string(tests::ip(9))).first;
  run([&](component::Context& s) { moves.on_refusal(s, stream, "this is n9, not self"); });
  EXPECT_EQ(moves.running(), 1u);
  run([&](component::Context& s) {
    moves.on_refusal(s, stream, "name conflict: self is 10.0.0.9:7946, which answers");
  });
  EXPECT_EQ(conflicts, std::vector<std::string>{"seen"});
}

TEST_F(MovesTest, a_strangers_word_makes_us_ask_nobody_but_itself_and_the_member) {
  hears("n2", 9, table::Trust::stranger, 7);
  EXPECT_TRUE(family.asked.empty());
  hears("n2", 9, table::Trust::stranger, 9);
  EXPECT_EQ(family.asked.size(), 2u);
}

TEST_F(MovesTest, so_many_names_at_once_and_no_more) {
  config.limits.members_max = 1000;
  std::vector<std::string> names;
  for (std::size_t i = 0; i <= kMovesMax; ++i) names.push_back("m" + std::to_string(i));
  for (const std::string& name : names) submit(alive(name, 1, 4));
  struct Silent final : component::Reception {
    StreamId ask_for(component::Context&, const Address&, std::string_view, SeqNo, Time) override { return {2}; }
    void readmit(component::Context&, const table::AliveClaim&, Incarnation) override {}
    void welcome(component::Context&, StreamId, std::string_view) override {}
  } silent;
  Moves busy{base::Rng(1), silent};
  auto now_context = context();
  for (const std::string& name : names)
    EXPECT_TRUE(busy.on_join(now_context, on_stream(tests::ip(9), 1), alive(name, 7, 9)));
  EXPECT_EQ(busy.running(), kMovesMax);
}

}  // namespace
}  // namespace hearsay::join
