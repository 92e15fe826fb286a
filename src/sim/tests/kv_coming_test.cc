// A node returns to the shared configuration with old values, or with a wrong clock.
#include <gtest/gtest.h>

#include "support/kv_fixture.h"

namespace hearsay::sim {
namespace {

class ComingBack : public SharedConfiguration {
 protected:
  std::uint32_t alive(Place at) const {
    return cluster_->node(at).info().members[static_cast<std::size_t>(Status::alive)];
  }
  // It has written alone while its clock was 30 days ahead, and is back with the right time.
  void come_from_next_month() {
    SimulatedCluster& cluster = build(2);
    put(0, "app/limit", "250");
    until_equal(seconds(10));
    cut([](Place place) { return place == 1; });
    cluster.run_for(minutes(2));
    ASSERT_EQ(alive(1), 1u);
    cluster.jump_wall(1, hours(30 * 24));
    put(1, "app/limit", "260");
    put(1, "app/own", "1");
    cluster.run_for(seconds(1));
    ASSERT_EQ(get(1, "app/limit"), "260") << "nobody is there to say what time it is";
    cluster.jump_wall(1, -hours(30 * 24));
    cluster.crash(1);
    cluster.run_for(seconds(1));
    restart(1);
    cluster.network().heal();
    join(1);
    cluster.run_for(seconds(10));
    ASSERT_EQ(alive(1), 2u);
  }
};

TEST_F(ComingBack, a_member_is_behind_until_its_entries_have_been_compared) {
  SimulatedCluster& cluster = build(3);
  put(0, "k", "old");
  until_equal(seconds(10));
  cluster.crash(2);
  put(0, "k", "new");
  cluster.run_for(seconds(30));
  restart(2);
  EXPECT_EQ(get(2, "k"), "old");
  join(2);
  bool was_behind = false;
  for (int i = 0; i < 1000; ++i) {
    cluster.run_for(milliseconds(1));
    if (alive(2) < 2) continue;
    was_behind = was_behind || figures(2).behind;
    ASSERT_TRUE(figures(2).behind || get(2, "k") == "new") << "after " << i << " ms";
  }
  EXPECT_TRUE(was_behind);
  EXPECT_FALSE(figures(2).behind);
}

TEST_F(ComingBack, a_member_that_nobody_answers_is_behind_for_seconds_only) {
  SimulatedCluster& cluster = build(2);
  put(0, "k", "old");
  until_equal(seconds(10));
  cluster.crash(1);
  put(0, "k", "new");
  cluster.run_for(seconds(30));
  restart(1);
  join(1);
  while (alive(1) < 2) cluster.run_for(milliseconds(1));
  EXPECT_TRUE(figures(1).behind);
  cut([](Place place) { return place == 1; });
  cluster.run_for(seconds(4));
  EXPECT_FALSE(figures(1).behind);
}

TEST_F(ComingBack, a_member_that_was_there_first_is_not_behind_when_others_come) {
  for (const bool has_written : {true, false}) {
    SimulatedCluster& cluster = build(1);
    if (has_written) put(0, "k", "1");
    cluster.run_for(seconds(10));
    const Place newcomer = add();
    join(newcomer);
    for (int i = 0; i < 1000; ++i) {
      cluster.run_for(milliseconds(1));
      ASSERT_FALSE(figures(0).behind);
    }
    EXPECT_EQ(alive(0), 2u);
    until_equal(seconds(20));
    EXPECT_EQ(get(newcomer, "k"), has_written ? "1" : "-");
  }
}

TEST_F(ComingBack, a_write_that_others_would_not_take_is_refused) {
  SimulatedCluster& cluster = build(2);
  cluster.jump_wall(1, hours(30 * 24));
  put(1, "app/limit", "260");  // the first write, before any node has told the time
  cluster.run_for(seconds(2));
  ASSERT_EQ(refused_.size(), 1u);
  EXPECT_EQ(refused_[0].cause, "this machine's clock is 30 days ahead, and others take nothing dated so");
  EXPECT_EQ(get(1, "app/limit"), "-");
  cluster.jump_wall(1, -hours(30 * 24));
  put(0, "app/limit", "250");
  until_equal(seconds(10));
  cluster.run_for(seconds(10));
  put(1, "app/limit", "270");
  until_equal(seconds(10));
  EXPECT_EQ(get(0, "app/limit"), "270");
}

TEST_F(ComingBack, a_member_that_holds_something_that_others_do_not_take_does_not_hold_their_later_writes) {
  come_from_next_month();
  put(0, "app/limit", "280");
  cluster_->run_for(seconds(5));
  EXPECT_EQ(get(1, "app/limit"), "260");
  const KvVersion version = cluster_->node(0).read(ReadKv{"app/limit"})->version;
  cluster_->command(0, Ask(CommandId{9}, FindKvHolders{version, {}, seconds(3)}));
  cluster_->run_for(seconds(5));
  ASSERT_EQ(found_.size(), 1u);
  EXPECT_EQ(found_[0].answered, 1u) << "the one that was asked";
}

TEST_F(ComingBack, a_repair_brings_back_a_member_whose_clock_was_ahead) {
  come_from_next_month();
  put(0, "app/limit", "280");
  put(1, "app/limit", "270");
  cluster_->run_for(seconds(5));
  ASSERT_EQ(refused_.size(), 1u) << describe(refused_[0]);
  EXPECT_EQ(refused_[0].cure, "`hearsay kv repair` on this machine puts it right");
  cluster_->command(1, Ask(CommandId{5}, RepairKv{}));
  EXPECT_LT(until_equal(seconds(30)), seconds(10));
  for (const Place at : {0u, 1u}) {
    EXPECT_EQ(get(at, "app/limit"), "280") << "what others hold counts";
    EXPECT_EQ(get(at, "app/own"), "1") << "nobody else had it";
    const auto age = cluster_->node(0).read(ReadKv{"app/limit"})->version.written() -
                     cluster_->node(at).read(ReadKv{"app/own"})->version.written();
    EXPECT_LT(std::abs(age / seconds(1)), 60) << "dated now";
  }
  const auto history = cluster_->node(1).read(ReadKvHistory{"app/limit"});
  EXPECT_EQ(history.front().value, "280");
  EXPECT_TRUE(std::ranges::any_of(history, [](const KvUpdate& update) { return update.value == "260"; }));
  put(1, "app/limit", "290");
  until_equal(seconds(10));
  EXPECT_EQ(get(0, "app/limit"), "290");
  EXPECT_EQ(refused_.size(), 1u);
}

TEST_F(ComingBack, clocks_that_differ_are_told_of_before_they_date_everything) {
  SimulatedCluster& cluster = build(2);
  cluster.jump_wall(1, hours(23));
  put(0, "k", "1");
  until_equal(seconds(10));
  cluster.run_for(seconds(30));
  ASSERT_FALSE(warnings_.empty());
  EXPECT_TRUE(warnings_[0].contains("23 hours")) << warnings_[0];
  EXPECT_LE(warnings_.size(), 2u) << "once on each";
}

TEST_F(ComingBack, a_deletion_that_was_forgotten_by_a_clock_that_is_ahead_counts_in_the_end) {
  tombstone_age_ = minutes(1);
  SimulatedCluster& cluster = build(2);
  put(1, "dead", "old");
  until_equal(seconds(10));
  cut([](Place place) { return place == 1; });
  put(0, "dead", std::nullopt);
  cluster.run_for(minutes(5));
  EXPECT_EQ(figures(0).deleted, 0u) << "forgotten";
  cluster.jump_wall(1, -hours(7));
  cluster.network().heal();
  EXPECT_LT(until_equal(minutes(10)), minutes(4));
  EXPECT_EQ(get(1, "dead"), "-");
}

}  // namespace
}  // namespace hearsay::sim
