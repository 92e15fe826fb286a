#include "membership/crash/confirmations.h"

#include <algorithm>

#include "support/component_fixture.h"

namespace hearsay::crash {
namespace {

using std::chrono::seconds;
using wire::Finding;

TEST(Rule, so_many_must_agree_and_nobody_may_find_it_alive) {
  const auto says = [](std::size_t agree, std::size_t lives, std::size_t missing, bool due) {
    return rule({agree, lives, missing}, 3, due);
  };
  EXPECT_EQ(says(3, 0, 0, false), Ruling::down);
  EXPECT_EQ(says(3, 0, 1, false), Ruling::open) << "the last one may know better";
  EXPECT_EQ(says(3, 0, 1, true), Ruling::down) << "and has had its time";
  EXPECT_EQ(says(2, 0, 0, true), Ruling::open);
  EXPECT_EQ(says(9, 1, 0, true), Ruling::up);
  EXPECT_EQ(says(0, 1, 9, false), Ruling::up);
  EXPECT_EQ(rule({5, 0, 0}, 0, true), Ruling::open) << "too few are there to tell";
}

class ConfirmationsTest : public tests::ComponentFixture {
 protected:
  // n2 to n<last> are hearsay nodes.
  void cluster(std::uint8_t last) {
    for (std::uint8_t i = 2; i <= last; ++i) {
      add(i);
      table->heard_extension(id("n" + std::to_string(i)), true, true);
    }
  }
  std::optional<Duration> begin(bool closed, const std::vector<std::string>& watchers = {}) {
    std::vector<MemberId> ids;
    for (const auto& name : watchers) ids.push_back(id(name));
    auto now_context = context();
    const auto patience = confirmations.begin(now_context, id("n2"), closed, ids);
    take_calls();
    if (closed && is_gone) refuse("n2");
    return patience;
  }
  // The members that were asked since the last call.
  std::vector<std::string> take_calls() {
    std::vector<std::string> called;
    for (std::size_t i = 0; i < out->items().size(); ++i) {
      const auto call = wire::decode_tcp_probe_request(message<wire::User>(i).payload.subspan(2));
      EXPECT_TRUE(call);
      EXPECT_EQ(call->subject, "n2");
      number = call->number;
      const Address to = std::get<component::Outbox::Datagram>(out->items()[i]).peer.to;
      const std::string name = "n" + std::to_string(to.ip_view()[3]);
      if (name != call->subject) called.push_back(name);
    }
    out->clear();
    probers.insert(probers.end(), called.begin(), called.end());
    return called;
  }
  void answer(const std::string& prober, Finding finding) {
    auto now_context = context();
    confirmations.on_answer(now_context, id(prober), {number, prober, finding});
  }
  void refuse(const std::string& prober) {
    auto now_context = context();
    confirmations.on_refused(now_context, id(prober));
  }
  void wait() {
    steady = confirmations.next_deadline();
    auto now_context = context();
    confirmations.on_time(now_context);
  }

  Confirmations confirmations{base::Rng(1)};
  bool is_gone = true;  // its kernel refuses our datagrams
  std::uint32_t number = 0;
  std::vector<std::string> probers;  // all that were asked
};

TEST_F(ConfirmationsTest, three_who_are_refused_say_that_the_process_is_gone) {
  cluster(9);
  ASSERT_TRUE(begin(true, {"n3", "n4", "self"}));
  ASSERT_EQ(probers.size(), kCalledAtOnce);
  EXPECT_EQ(probers[0] + probers[1], "n3n4") << "those who watch it as well come first";
  for (const auto& prober : probers) {
    EXPECT_EQ(status("n2"), Status::alive);
    answer(prober, Finding::refused);
  }
  EXPECT_EQ(status("n2"), Status::failed);
  EXPECT_FALSE(confirmations.runs(id("n2")));
  EXPECT_EQ(counters[Count::crashes_found], 1u);
  drain([&](const component::Outcome& outcome) {
    const Evidence& evidence = outcome.claim->evidence;
    EXPECT_EQ(evidence.source, Evidence::Source::refused);
    EXPECT_EQ(evidence.accuser, "self");
    EXPECT_EQ(evidence.confirmers.size(), kCalledAtOnce);
  });
}

TEST_F(ConfirmationsTest, those_who_do_not_answer_hold_it_up_only_for_a_moment) {
  cluster(9);
  begin(true);
  answer(probers[0], Finding::refused);
  answer(probers[1], Finding::refused);
  EXPECT_EQ(status("n2"), Status::alive);
  EXPECT_LE(confirmations.next_deadline() - steady, config.swim.probe_timeout);
  wait();
  EXPECT_EQ(status("n2"), Status::failed);
}

TEST_F(ConfirmationsTest, a_member_that_is_accepted_stops_the_verdict) {
  cluster(9);
  for (const Finding finding : {Finding::accepts, Finding::answers}) {
    probers.clear();
    begin(true);
    for (std::size_t i = 0; i + 1 < probers.size(); ++i) answer(probers[i], Finding::refused);
    answer(probers.back(), finding);
    EXPECT_EQ(status("n2"), Status::alive);
    EXPECT_FALSE(confirmations.runs(id("n2")));
  }
}

TEST_F(ConfirmationsTest, one_that_answers_itself_is_not_gone_whatever_its_machine_refuses) {
  cluster(9);
  is_gone = false;
  begin(true);
  for (const auto& prober : probers) answer(prober, Finding::refused);
  EXPECT_EQ(status("n2"), Status::alive) << "it has a moment to answer";
  answer("n2", Finding::answers);
  EXPECT_EQ(status("n2"), Status::alive);
  EXPECT_FALSE(confirmations.runs(id("n2")));
}

TEST_F(ConfirmationsTest, two_of_many_are_not_enough_however_long_it_takes) {
  cluster(9);
  begin(true);
  answer(probers[0], Finding::refused);
  answer(probers[0], Finding::refused);
  while (confirmations.runs(id("n2"))) {
    wait();
    take_calls();
  }
  EXPECT_EQ(status("n2"), Status::alive);
  EXPECT_EQ(probers.size(), 7u) << "all others were called, each once";
}

TEST_F(ConfirmationsTest, a_witness_that_is_gone_itself_is_replaced_at_once) {
  cluster(12);
  begin(true);
  const auto first = probers;
  for (const auto& prober : first) {
    refuse(prober);
    EXPECT_EQ(take_calls().size(), 1u) << prober;
    refuse(prober);
    EXPECT_EQ(take_calls().size(), 0u) << "once";
  }
  for (std::size_t i = kCalledAtOnce; i < probers.size(); ++i) answer(probers[i], Finding::refused);
  EXPECT_EQ(status("n2"), Status::failed);
}

TEST_F(ConfirmationsTest, of_three_members_both_others_must_agree_and_of_two_none_can_decide) {
  cluster(3);
  begin(true);
  EXPECT_EQ(probers, std::vector<std::string>{"n3"});
  answer("n3", Finding::refused);
  EXPECT_EQ(status("n2"), Status::failed);

  rebuild();
  cluster(2);
  begin(true);
  wait();
  EXPECT_EQ(status("n2"), Status::alive) << "that is for the family to find out";
  EXPECT_FALSE(confirmations.runs(id("n2")));
}

TEST_F(ConfirmationsTest, a_silent_machine_takes_three_who_waited) {
  cluster(9);
  const auto patience = begin(false);
  ASSERT_TRUE(patience);
  EXPECT_EQ(*patience, config.crash.silence_max - config.swim.probe_interval - config.swim.probe_timeout);
  for (const auto& prober : probers) answer(prober, Finding::silent);
  EXPECT_EQ(status("n2"), Status::alive) << "this node has still to find the same";
  auto now_context = context();
  confirmations.on_finding(now_context, id("n2"), Finding::silent);
  wait();
  EXPECT_EQ(status("n2"), Status::failed);
  drain([](const component::Outcome& outcome) {
    EXPECT_EQ(outcome.claim->evidence.source, Evidence::Source::unreachable);
  });
}

TEST_F(ConfirmationsTest, refusals_of_a_suspect_count_only_after_the_time_of_a_silence) {
  cluster(9);
  begin(false);
  auto now_context = context();
  confirmations.on_finding(now_context, id("n2"),
                           Finding::silent);  // our own lifeline still looks open: a firewall forgot it
  for (const auto& prober : probers) answer(prober, Finding::refused);
  EXPECT_EQ(status("n2"), Status::alive) << "a firewall may refuse for a moment";
  wait();
  EXPECT_EQ(status("n2"), Status::failed);
  drain([](const component::Outcome& outcome) {
    EXPECT_EQ(outcome.claim->evidence.source, Evidence::Source::refused);
    EXPECT_EQ(outcome.claim->evidence.confirmers.size(), kCalledAtOnce);
  });
}

TEST_F(ConfirmationsTest, silence_says_nothing_of_a_process_whose_line_has_ended) {
  cluster(9);
  begin(false);
  EXPECT_TRUE(begin(true)) << "that its line has ended says more";
  for (const auto& prober : probers) answer(prober, Finding::silent);
  EXPECT_EQ(status("n2"), Status::alive);
  EXPECT_FALSE(begin(false)) << "one at a time";
}

TEST_F(ConfirmationsTest, a_member_that_spoke_meanwhile_is_there) {
  cluster(9);
  begin(true);
  steady += std::chrono::milliseconds(1);
  table->heard_from(id("n2"), steady);
  for (const auto& prober : probers) answer(prober, Finding::refused);
  EXPECT_EQ(status("n2"), Status::alive);
  probers.clear();
  steady += seconds(1);
  begin(true);
  submit(alive("n2", 2, 2));
  for (const auto& prober : probers) answer(prober, Finding::refused);
  EXPECT_EQ(status("n2"), Status::alive) << "this is another life of it";
}

TEST_F(ConfirmationsTest, answers_that_nobody_asked_for_are_dropped) {
  cluster(20);
  begin(true);
  std::size_t others = 0;
  for (std::uint8_t last = 3; last <= 20; ++last) {
    const std::string name = "n" + std::to_string(last);
    if (std::ranges::contains(probers, name)) continue;
    answer(name, Finding::refused);
    ++others;
  }
  EXPECT_GT(others, 3u);
  EXPECT_EQ(status("n2"), Status::alive);
  ++number;
  answer(probers[0], Finding::refused);
  EXPECT_EQ(counters[Count::dropped_unexpected], 1u + others);
}

TEST_F(ConfirmationsTest, a_pause_of_ours_ends_them) {
  cluster(9);
  begin(true);
  confirmations.on_pause();
  EXPECT_FALSE(confirmations.runs(id("n2")));
  EXPECT_EQ(confirmations.next_deadline(), kNever);
}

}  // namespace
}  // namespace hearsay::crash
