#include "membership/crash/isolation.h"

#include "support/component_fixture.h"

namespace hearsay::crash {
namespace {

using std::chrono::seconds;

class IsolationDetectorTest : public tests::ComponentFixture {
 protected:
  IsolationDetectorTest() {
    for (std::uint8_t last = 2; last <= 6; ++last) {
      add(last);
      table->heard_from(id("n" + std::to_string(last)), steady);
    }
  }
  void fail(const std::string& name) {
    const Incarnation incarnation{table->row(id(name)).incarnation};
    tell(submit(table::DeadClaim{name, incarnation, "other"}));
  }
  void back(std::uint8_t last) {
    const std::string name = "n" + std::to_string(last);
    tell(submit(alive(name, table->row(id(name)).incarnation + 1, last)));
  }
  void tell(const component::Outcome& outcome) {
    auto now_context = context();
    isolation_detector.on_outcome(now_context, outcome);
  }
  std::size_t warnings() { return sent().size(); }

  IsolationDetector isolation_detector;
};

TEST_F(IsolationDetectorTest, processes_that_have_ended_cause_no_doubt) {
  for (const char* name : {"n2", "n3", "n4", "n5"}) {
    table::Claim claim{table::DeadClaim{name, Incarnation{table->row(id(name)).incarnation}, "other"}, {}};
    claim.evidence.source = Evidence::Source::refused;
    tell(table->apply(now(), claim));
  }
  EXPECT_FALSE(isolation_detector.cut_off());
}

TEST_F(IsolationDetectorTest, the_doubt_ends_when_a_new_member_joins) {
  for (const char* name : {"n2", "n3", "n4", "n5"}) fail(name);
  ASSERT_TRUE(isolation_detector.cut_off());
  tell(submit(alive("n7", 1, 7)));
  EXPECT_FALSE(isolation_detector.cut_off());
}

TEST_F(IsolationDetectorTest, a_member_that_loses_most_within_a_minute_is_cut_off_until_they_are_back) {
  for (const char* name : {"n2", "n3", "n4"}) {
    EXPECT_FALSE(isolation_detector.cut_off());
    fail(name);
  }
  EXPECT_FALSE(isolation_detector.cut_off()) << "three are left of six";
  steady += seconds(30);
  fail("n5");
  ASSERT_TRUE(isolation_detector.cut_off());
  EXPECT_EQ(isolation_detector.cut_off()->since, steady);
  EXPECT_EQ(isolation_detector.cut_off()->lost, 4u);
  EXPECT_EQ(warnings(), 1u);
  fail("n6");
  EXPECT_EQ(isolation_detector.cut_off()->lost, 5u);
  EXPECT_EQ(warnings(), 0u) << "told once";
  back(2);
  back(3);
  EXPECT_TRUE(isolation_detector.cut_off());
  back(4);
  EXPECT_FALSE(isolation_detector.cut_off());
  EXPECT_EQ(warnings(), 1u);
}

TEST_F(IsolationDetectorTest, a_member_that_was_never_heard_is_no_loss) {
  for (std::uint8_t last = 10; last < 30; ++last) add(last);
  for (int last = 10; last < 30; ++last) fail("n" + std::to_string(last));
  EXPECT_FALSE(isolation_detector.cut_off());
  for (std::uint8_t last = 30; last < 50; ++last) add(last);
  for (const char* name : {"n2", "n3", "n4", "n5"}) fail(name);
  EXPECT_TRUE(isolation_detector.cut_off()) << "nor does it hide one";
}

TEST_F(IsolationDetectorTest, a_member_that_is_forgotten_is_missed_no_more) {
  for (const char* name : {"n2", "n3", "n4", "n5"}) fail(name);
  ASSERT_TRUE(isolation_detector.cut_off());
  steady += seconds(3600);
  for (const char* name : {"n2", "n3"}) {
    EXPECT_TRUE(isolation_detector.cut_off());
    tell(submit(table::ForgetClaim{name}));
  }
  EXPECT_TRUE(isolation_detector.cut_off()) << "two are lost, and two are up";
  tell(submit(table::ForgetClaim{"n4"}));
  EXPECT_FALSE(isolation_detector.cut_off());
}

TEST_F(IsolationDetectorTest, losses_over_a_long_time_are_losses) {
  for (const char* name : {"n2", "n3", "n4", "n5", "n6"}) {
    fail(name);
    steady += seconds(61);
  }
  EXPECT_FALSE(isolation_detector.cut_off());
}

TEST_F(IsolationDetectorTest, one_that_crashes_again_and_again_is_one) {
  for (int i = 0; i < 30; ++i) {
    fail("n2");
    steady += seconds(1);
    back(2);
  }
  EXPECT_FALSE(isolation_detector.cut_off());
  EXPECT_EQ(warnings(), 0u);
}

TEST_F(IsolationDetectorTest, a_member_that_has_left_has_lost_nobody) {
  table::Claim leave{table::DeadClaim{"self", {1}, "self"}, {}, table::Claim::Kind::own};
  ASSERT_TRUE(table->apply(now(), leave).accepted());
  for (const char* name : {"n2", "n3", "n4", "n5", "n6"}) fail(name);
  EXPECT_FALSE(isolation_detector.cut_off());
  EXPECT_EQ(warnings(), 0u);
}

}  // namespace
}  // namespace hearsay::crash
