#include "membership/join/reap.h"

#include <deque>

#include "membership/component/ephemeral.h"
#include "support/component_fixture.h"

namespace hearsay::join {
namespace {

using std::chrono::hours;

class ReapTest : public tests::ComponentFixture {
 protected:
  ReapTest() { add(2); }
  template <class Body>
  void say(const Body& body) {
    const auto outcome = submit(body);
    auto now_context = context();
    reap.on_outcome(now_context, outcome);
  }
  void run() {
    auto now_context = context();
    reap.on_time(now_context);
    drain([&](const component::Outcome& outcome) { reap.on_outcome(now_context, outcome); });
  }
  Reap reap;
};

TEST_F(ReapTest, a_failed_member_is_forgotten_after_its_time) {
  say(table::DeadClaim{"n2", {1}, "n3"});
  EXPECT_EQ(reap.next_deadline(), steady + hours(72));
  steady += hours(72);
  run();
  EXPECT_FALSE(id("n2").valid());
  EXPECT_EQ(reap.next_deadline(), kNever);
}

TEST_F(ReapTest, a_left_member_is_forgotten_sooner) {
  say(table::DeadClaim{"n2", {1}, "n2"});
  EXPECT_EQ(reap.next_deadline(), steady + hours(24));
}

TEST_F(ReapTest, a_failed_member_that_is_forced_out_is_forgotten_as_left) {
  say(table::DeadClaim{"n2", {1}, "n3"});
  steady += hours(1);
  say(table::IntentClaim{"n2", {7}, table::Intent::leaving});
  EXPECT_EQ(reap.next_deadline(), steady + hours(24));
}

TEST_F(ReapTest, a_member_that_comes_back_is_not_forgotten) {
  say(table::DeadClaim{"n2", {1}, "n3"});
  say(alive("n2", 2, 2));
  EXPECT_EQ(reap.next_deadline(), kNever);
}

TEST_F(ReapTest, the_claim_still_names_the_member_when_its_outcome_is_offered) {
  const std::string name(100, 'x');
  submit(alive(name, 1, 3));
  say(table::DeadClaim{name, {1}, "n2"});
  steady += hours(72);
  auto now_context = context();
  reap.on_time(now_context);
  EXPECT_EQ(drain([&](const component::Outcome& outcome) {
              EXPECT_EQ(std::get<table::ForgetClaim>(outcome.claim->body).name, name);
            }),
            1);
}

TEST_F(ReapTest, members_that_join_a_zone_which_stays_cut_off_do_not_pile_up_without_a_limit) {
  config.zone = "servers";
  rebuild();
  std::deque<std::string> names;
  const auto join = [&](std::size_t count) {
    for (; count > 0; --count) {
      auto job = alive(names.emplace_back("job" + std::to_string(names.size())), 1, 2);
      job.port = static_cast<std::uint16_t>(names.size());
      const auto outcome = submit(job);
      table->set_zone(outcome.member, "jobs", true, std::nullopt);
      auto now_context = context();
      reap.on_outcome(now_context, outcome);
    }
  };
  join(1);
  table->set_cut_off("jobs", steady);
  join(kJoinedDuringCutMax + 1);
  EXPECT_EQ(table->count(Status::left), 0u) << "a large zone may just be starting";
  steady += hours(1);
  join(1);
  EXPECT_EQ(table->count(Status::left), 2u);
  EXPECT_EQ(table::status_of(table->row(id("job1"))), Status::left);
  EXPECT_TRUE(table->is_unreachable(id("job0"))) << "it was there before the cut";
}

TEST_F(ReapTest, an_ephemeral_member_that_restarts_in_a_zone_which_is_cut_off_gets_its_whole_time_again) {
  config.zone = "servers";
  rebuild();
  const Bytes tags = wire::encode_tags({{std::string(kEphemeralTag), "yes"}});
  table::AliveClaim job = alive("job", 1, 2);
  job.meta = tags;
  table->set_zone(submit(job).member, "jobs", true, std::nullopt);
  table->set_cut_off("jobs", steady);
  const auto pass = [&](Duration time) {
    auto now_context = context();
    reap.on_zone_changed(now_context);
    steady += time;
    run();
  };
  pass(kUnreachableEphemeralKept - std::chrono::seconds(1));
  job.incarnation = Incarnation{17};
  say(job);
  pass(kUnreachableEphemeralKept - std::chrono::seconds(1));
  EXPECT_TRUE(table->find("job").valid());
  pass(std::chrono::seconds(1));
  EXPECT_FALSE(table->find("job").valid());
}

}  // namespace
}  // namespace hearsay::join
