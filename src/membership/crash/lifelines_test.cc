#include "membership/crash/lifelines.h"

#include "support/component_fixture.h"

namespace hearsay::crash {
namespace {

using component::StreamEnd;
using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;

class LifelinesTest : public tests::ComponentFixture {
 protected:
  LifelinesTest() {
    add(2);
    add(3);
  }
  void watch(const std::vector<std::string>& names) {
    std::vector<MemberId> members;
    for (const auto& name : names) members.push_back(id(name));
    auto now_context = context();
    lifelines.watch(now_context, members);
  }
  // The member to which it connects now, as "10.0.0.2:7946 ", and the latest stream.
  std::string dialled() {
    auto now_context = context();
    if (steady >= lifelines.next_deadline()) lifelines.on_time(now_context);
    std::string line;
    for (const auto& item : out->items()) {
      const auto* request = std::get_if<component::Outbox::Request>(&item);
      if (request == nullptr) continue;
      stream = request->stream;
      line += to_string(request->to) + " ";
    }
    out->clear();
    return line;
  }
  bool answer(wire::HailAnswer what) {
    auto now_context = context();
    return lifelines.on_answer(now_context, on_stream(tests::ip(2), stream.value), what, restarts);
  }
  Lifelines::Refused end(StreamEnd how) { return lifelines.on_stream_end(context(), stream, how); }
  void open_line_to_n2() {
    watch({"n2"});
    EXPECT_EQ(dialled(), "10.0.0.2:7946 ");
    EXPECT_TRUE(answer(kept));
    steady += kOpenAtLeast;
  }
  // A hail arrives on this stream of the peer. Returns the answer.
  std::string hail(std::uint64_t theirs, std::uint8_t last, const wire::Hail& message, bool may_stay = true) {
    auto now_context = context();
    const bool answered =
        lifelines.on_request(now_context, on_stream(tests::ip(last, 40'000), theirs), message, may_stay);
    std::string said;
    for (const auto& line : sent()) said += line + "; ";
    EXPECT_EQ(answered, !said.empty());
    return said;
  }

  Restarts restarts;
  Lifelines lifelines;
  StreamId stream;
  const wire::HailAnswer kept{"n2", true, tests::ip(1, 40'000), tests::ip(2)};
};

TEST_F(LifelinesTest, with_heartbeats_a_member_that_keeps_closing_the_line_unanswered_is_joined) {
  config.family = Family::heartbeat;
  open_line_to_n2();
  end(StreamEnd::closed);
  const auto joins_after = [this](StreamEnd how) {
    steady = lifelines.next_deadline();
    dialled();
    end(how);
    return out->take_joins();
  };
  EXPECT_TRUE(joins_after(StreamEnd::closed).empty()) << "it may be about to join by itself";
  for (int attempt = 0; attempt < 5; ++attempt) EXPECT_TRUE(joins_after(StreamEnd::refused).empty());
  EXPECT_EQ(joins_after(StreamEnd::closed).at(0).peers.at(0), "n2/10.0.0.2:7946");
}

TEST_F(LifelinesTest, a_line_is_kept_and_nothing_travels_on_it) {
  open_line_to_n2();
  EXPECT_TRUE(lifelines.is_open(id("n2")));
  EXPECT_EQ(lifelines.open(), 1u);
  EXPECT_EQ(lifelines.next_deadline(), kNever);
  steady += hours(5);
  EXPECT_EQ(dialled(), "");
  watch({"n2"});
  EXPECT_EQ(sent(), std::vector<std::string>{}) << "it stays while it is wanted";
  watch({});
  EXPECT_EQ(sent(), std::vector<std::string>{"close 2"});
}

TEST_F(LifelinesTest, an_end_without_a_goodbye_is_looked_into_at_once_and_a_moment_later) {
  open_line_to_n2();
  EXPECT_LT(end(StreamEnd::closed).times, 2u);
  EXPECT_FALSE(lifelines.is_open(id("n2")));
  EXPECT_EQ(dialled(), "10.0.0.2:7946 ");
  EXPECT_LT(end(StreamEnd::refused).times, 2u) << "a supervisor may be starting it again";
  EXPECT_EQ(dialled(), "");
  EXPECT_EQ(lifelines.next_deadline(), steady + milliseconds(250));
  steady += milliseconds(250);
  EXPECT_EQ(dialled(), "10.0.0.2:7946 ");
  const auto refused = end(StreamEnd::refused);
  EXPECT_EQ(refused.member, id("n2"));
  EXPECT_TRUE(refused.lost);
  steady = lifelines.next_deadline();
  EXPECT_EQ(dialled(), "10.0.0.2:7946 ") << "it may come back";
}

TEST_F(LifelinesTest, a_line_that_was_reset_is_opened_again_and_nobody_is_gone) {
  open_line_to_n2();
  end(StreamEnd::closed);
  EXPECT_EQ(dialled(), "10.0.0.2:7946 ");
  EXPECT_TRUE(answer(kept));
  EXPECT_TRUE(lifelines.is_open(id("n2")));
  steady += kOpenAtLeast;
  end(StreamEnd::closed);
  dialled();
  EXPECT_LT(end(StreamEnd::refused).times, 2u) << "it counts from one again";
}

TEST_F(LifelinesTest, a_member_that_opens_lines_and_ends_them_is_dialled_with_pauses) {
  open_line_to_n2();
  end(StreamEnd::closed);
  EXPECT_EQ(dialled(), "10.0.0.2:7946 ");
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(answer(kept));
    end(StreamEnd::closed);
    EXPECT_EQ(dialled(), "");
    EXPECT_EQ(lifelines.next_deadline(), steady + kOpenAtLeast);
    steady += kOpenAtLeast;
    EXPECT_EQ(dialled(), "10.0.0.2:7946 ");
  }
}

TEST_F(LifelinesTest, only_refusals_in_a_row_tell_that_it_is_gone) {
  for (const StreamEnd other : {StreamEnd::own, StreamEnd::unreachable, StreamEnd::hangs, StreamEnd::closed}) {
    lifelines = {};
    open_line_to_n2();
    end(StreamEnd::closed);
    for (const StreamEnd how : {StreamEnd::refused, other, StreamEnd::refused, other, other}) {
      steady = lifelines.next_deadline();
      EXPECT_EQ(dialled(), "10.0.0.2:7946 ");
      EXPECT_LT(end(how).times, 2u) << static_cast<int>(other);
    }
  }
}

TEST_F(LifelinesTest, after_a_goodbye_a_refusal_is_no_surprise) {
  open_line_to_n2();
  EXPECT_EQ(lifelines.on_farewell(context(), stream, restarts), id("n2"));
  EXPECT_FALSE(lifelines.is_open(id("n2")));
  steady += milliseconds(250);
  EXPECT_EQ(dialled(), "10.0.0.2:7946 ");
  end(StreamEnd::refused);
  steady = lifelines.next_deadline();
  dialled();
  EXPECT_FALSE(end(StreamEnd::refused).lost);
  EXPECT_FALSE(lifelines.on_farewell(context(), StreamId{99}, restarts).valid());
}

TEST_F(LifelinesTest, a_farewell_does_not_count_for_a_later_run) {
  open_line_to_n2();
  wire::HailAnswer of_next_run = kept;  // as the answer to a probe
  of_next_run.began = 7;
  auto now_context = context();
  restarts.on_message(now_context, on_stream(tests::ip(2), 99), of_next_run);
  EXPECT_FALSE(lifelines.on_farewell(context(), stream, restarts).valid());

  steady += milliseconds(250);
  EXPECT_EQ(dialled(), "10.0.0.2:7946 ");
  EXPECT_TRUE(answer(of_next_run));
  EXPECT_EQ(lifelines.on_farewell(context(), stream, restarts), id("n2"));
}

TEST_F(LifelinesTest, where_something_stands_between_there_is_no_line) {
  wire::HailAnswer seen_elsewhere = kept, reached_elsewhere = kept, does_not_stay = kept;
  seen_elsewhere.caller = tests::ip(77);
  reached_elsewhere.reached = tests::ip(78);
  does_not_stay.stays = false;
  for (const auto& answered : {seen_elsewhere, reached_elsewhere, does_not_stay}) {
    lifelines = {};
    watch({"n2"});
    dialled();
    EXPECT_FALSE(answer(answered));
    EXPECT_FALSE(lifelines.is_open(id("n2")));
    EXPECT_EQ(lifelines.next_deadline(), steady + minutes(1));
  }
  config.also_at = {tests::ip(77)};
  steady = lifelines.next_deadline();
  dialled();
  EXPECT_TRUE(answer(seen_elsewhere)) << "this node is there too";
  EXPECT_FALSE(answer(does_not_stay)) << "it has changed its mind";
  EXPECT_FALSE(lifelines.is_open(id("n2")));
}

TEST_F(LifelinesTest, a_line_ends_when_one_of_its_ends_moves) {
  open_line_to_n2();
  EXPECT_FALSE(lifelines.leads_elsewhere(context(), id("n2")));
  table::Claim moved{alive("n2", 2, 22), {}};
  moved.kind = table::Claim::Kind::moved;
  ASSERT_TRUE(table->apply(now(), moved).accepted());
  EXPECT_TRUE(lifelines.leads_elsewhere(context(), id("n2")));
  watch({"n2"});
  EXPECT_EQ(sent(), std::vector<std::string>{"close 2"});
  EXPECT_EQ(dialled(), "10.0.0.22:7946 ");
  config.advertise = tests::ip(11);
  watch({"n2"});
  EXPECT_EQ(sent(), std::vector<std::string>{"close 4"});
  EXPECT_EQ(dialled(), "10.0.0.22:7946 ");
}

TEST_F(LifelinesTest, a_member_that_comes_back_is_dialled_soon) {
  open_line_to_n2();
  end(StreamEnd::closed);
  for (int i = 0; i < 20; ++i) {
    steady = lifelines.next_deadline();
    dialled();
    end(StreamEnd::refused);
  }
  EXPECT_EQ(lifelines.next_deadline(), steady + minutes(1)) << "ever more seldom";
  lifelines.hurry(context(), id("n2"));
  EXPECT_EQ(lifelines.next_deadline(), steady + milliseconds(250));
}

TEST_F(LifelinesTest, a_hail_is_answered_with_the_addresses_that_were_seen) {
  EXPECT_EQ(hail(1, 2, {"n2", "self", false}), "answer 1 hail-answer self caller=10.0.0.2:40000; ");
  EXPECT_EQ(lifelines.inbound(), 0u);
  EXPECT_EQ(hail(3, 2, {"n2", "self", true}), "answer 3 hail-answer self caller=10.0.0.2:40000 stays; ");
  EXPECT_EQ(lifelines.inbound(), 1u);
  EXPECT_EQ(hail(5, 3, {"n3", "self", true}, false), "answer 5 hail-answer self caller=10.0.0.3:40000; ");
  EXPECT_EQ(lifelines.inbound(), 1u);
}

TEST_F(LifelinesTest, strangers_and_who_means_another_get_no_answer) {
  EXPECT_EQ(hail(1, 9, {"n9", "self", true}), "");
  EXPECT_EQ(hail(1, 9, {"n2", "self", true}), "") << "n2 is elsewhere";
  EXPECT_EQ(hail(1, 2, {"n2", "other", true}), "");
  EXPECT_EQ(counters[Count::dropped_unexpected], 3u);
  EXPECT_EQ(lifelines.inbound(), 0u);
}

TEST_F(LifelinesTest, a_watcher_has_one_line_and_the_last_one_counts) {
  hail(1, 2, {"n2", "self", true});
  EXPECT_EQ(hail(3, 2, {"n2", "self", true}), "close 1; answer 3 hail-answer self caller=10.0.0.2:40000 stays; ");
  EXPECT_EQ(lifelines.inbound(), 1u);
  lifelines.on_stream_end(context(), StreamId{3}, StreamEnd::closed);
  EXPECT_EQ(lifelines.inbound(), 0u);
}

TEST_F(LifelinesTest, so_many_may_watch_and_no_more) {
  for (std::uint8_t last = 4; last < 4 + kInboundMax; ++last) {
    add(last);
    EXPECT_NE(hail(last, last, {"n" + std::to_string(last), "self", true}).find("stays"), std::string::npos);
  }
  EXPECT_EQ(hail(101, 2, {"n2", "self", true}), "answer 101 hail-answer self caller=10.0.0.2:40000; ");
  EXPECT_EQ(lifelines.inbound(), kInboundMax);
  EXPECT_EQ(counters[Count::dropped_watchers], 1u);
}

TEST_F(LifelinesTest, one_machine_has_half_of_the_lines_unless_it_is_our_own) {
  for (const auto& [machine, most] :
       {std::pair<std::uint8_t, std::size_t>{9, kInboundMax / 2}, {std::uint8_t{1}, kInboundMax}}) {
    lifelines = {};
    for (std::uint16_t i = 0; i < 2 * kInboundMax; ++i) {
      const std::string name = std::to_string(machine) + "-" + std::to_string(i);
      auto facts = alive(name, 1, machine);
      facts.port = static_cast<std::uint16_t>(8000 + i);
      submit(facts);
      hail(2 * std::uint64_t{i} + 1, machine, {name, "self", true});
    }
    EXPECT_EQ(lifelines.inbound(), most);
  }
}

TEST_F(LifelinesTest, a_goodbye_reaches_all_who_watch) {
  hail(1, 2, {"n2", "self", true});
  hail(3, 3, {"n3", "self", true});
  auto now_context = context();
  lifelines.say_goodbye(now_context, true);
  EXPECT_EQ(sent(), (std::vector<std::string>{"answer 1 farewell returns", "answer 3 farewell returns"}));
  EXPECT_EQ(lifelines.inbound(), 0u);
}

}  // namespace
}  // namespace hearsay::crash
