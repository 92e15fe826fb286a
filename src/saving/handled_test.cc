#include "saving/handled.h"

#include <gtest/gtest.h>

#include "hearsay/queries.h"

namespace hearsay::saving {
namespace {

class HandledTest : public testing::Test {
 protected:
  using Names = std::vector<std::string>;
  static UserEvent event(std::uint64_t time, std::string name) { return {{time}, std::move(name), ""}; }
  bool admit(ServiceReport told) { return handled.admit({{now, {}}, std::move(told)}); }
  SavedEvents begin_write(EventProgress progress = {{1}, false}) {
    return handled.take(now, ++writes, std::move(progress), clock);
  }
  SavedEvents write(EventProgress progress = {{1}, false}) {
    SavedEvents saved = begin_write(std::move(progress));
    handled.on_written(writes);
    return saved;
  }
  Names released() {
    Names names;
    for (const Notice& notice : handled.release(now).notices) {
      const auto* query = notice.as<QueryAsked>();
      const auto* told = notice.as<UserEvent>();
      names.push_back(query != nullptr ? query->name : told != nullptr ? told->name : "answer");
    }
    return names;
  }
  Handled handled;
  Time now{std::chrono::hours(1)};
  LamportTime clock{10};
  std::uint64_t writes = 0;
};

TEST_F(HandledTest, an_event_waits_for_the_write_that_has_it_and_one_write_serves_many) {
  EXPECT_FALSE(admit(event(1, "a")));
  EXPECT_TRUE(handled.wants_write());
  begin_write();
  admit(event(2, "b"));
  admit(event(3, "c"));
  EXPECT_FALSE(handled.wants_write());
  EXPECT_EQ(released(), Names{});
  handled.on_written(writes);
  EXPECT_EQ(released(), Names{"a"});
  EXPECT_TRUE(handled.wants_write());
  write();
  EXPECT_EQ(released(), (Names{"b", "c"}));
}

TEST_F(HandledTest, later_runs_get_only_what_earlier_ones_missed) {
  admit(event(5, "ours"));
  handled = Handled(write({{1}, false, {}, {id_of(event(3, "coalesced"))}}));
  handled = Handled(write());
  for (const UserEvent& fired : {event(3, "coalesced"), event(4, "earlier"), event(5, "ours"), event(5, "theirs")})
    admit(fired);
  write();
  EXPECT_EQ(released(), (Names{"earlier", "theirs"}));
}

TEST_F(HandledTest, an_event_that_comes_again_stays_handled_while_the_clock_runs_away) {
  admit(event(5, "a"));
  handled = Handled(write());
  clock.value = 5000;
  EXPECT_TRUE(write({{1}, false, {event(5, "a")}}).waiting.empty());
  admit(event(5, "a"));
  write();
  EXPECT_EQ(released(), Names{});
}

TEST_F(HandledTest, what_was_not_passed_on_before_the_end_is_saved_for_the_next_run) {
  admit(event(1, "held"));
  begin_write();
  handled.stop();
  admit(event(2, "late"));
  const SavedEvents saved = write({{1}, false, {event(3, "in order")}});
  EXPECT_EQ(released(), Names{});
  EXPECT_TRUE(saved.handled.empty());
  EXPECT_EQ(saved.waiting, (std::vector{event(1, "held"), event(2, "late"), event(3, "in order")}));
}

TEST_F(HandledTest, a_disk_that_hangs_delays_events_once) {
  admit(event(1, "a"));
  begin_write();
  now += std::chrono::minutes(1);
  for (unsigned step = 1; step < kDiskWaitSteps; ++step) {
    EXPECT_EQ(released(), Names{}) << "a pause is not the fault of the disk";
    now = handled.next_deadline();
  }
  admit(event(2, "b"));
  EXPECT_EQ(released(), (Names{"a", "b"}));
  handled.on_written(writes);
  admit(event(3, "c"));
  EXPECT_EQ(released(), Names{}) << "the disk is back";
}

TEST_F(HandledTest, the_record_is_bounded_and_complete_from_its_first_time_on) {
  for (std::uint64_t i = 0; i <= kSavedHandledMax; ++i) admit(event(1 + i % 2, std::to_string(i)));
  const SavedEvents saved = write();
  EXPECT_EQ(saved.since, LamportTime{2});
  EXPECT_EQ(saved.handled.size(), kSavedHandledMax / 2);
}

TEST_F(HandledTest, a_query_that_is_repeated_after_a_restart_gets_no_answer) {
  QueryAsked query{1, "reload", "", "n2", {7}, std::chrono::seconds(9), 42};
  EXPECT_FALSE(admit(query));
  handled = Handled(write());
  admit(query);
  const Released again = handled.release(now);
  EXPECT_TRUE(again.notices.empty());
  EXPECT_EQ(again.commands.size(), 1u);
  ++query.id;
  admit(query);
  write();
  EXPECT_EQ(released(), Names{"reload"}) << "it is another one";
  query.name = "_hearsay_overview";
  EXPECT_TRUE(admit(query));
}

TEST_F(HandledTest, an_event_is_confirmed_after_its_time_is_saved) {
  EXPECT_FALSE(handled.admit({{}, CommandDone{{1}, 0, std::nullopt, FiredEvent{{9}}}}));
  EXPECT_TRUE(handled.admit({{}, CommandDone{{2}, 0, std::nullopt}}));
  write();
  EXPECT_EQ(released(), Names{"answer"});
}

}  // namespace
}  // namespace hearsay::saving
