// A ring that follows the members of its cluster.
#include <gmock/gmock.h>

#include "hearsay/ring.h"
#include "hearsay/testing.h"
#include "support/ring.h"

namespace hearsay {
namespace {

using std::chrono::seconds;

// Knows of the ring only what it is told.
struct Follower {
  explicit Follower(Membership& membership, const RingOptions& options = {})
      : ring(membership, options, [this](const RingMap& before, const RingMap& after) {
          now.hear(moved(before, after));
          home.hear(moved(before.home(), after.home()));
          ++changes;
        }) {}
  HeardRing now;
  HeardRing home;
  int changes = 0;
  Ring ring;
};

class RingFollow : public testing::TestWithParam<Family> {
 protected:
  static Config config() {
    Config config;
    config.family = GetParam();
    return config;
  }
};
INSTANTIATE_TEST_SUITE_P(Families, RingFollow, testing::Values(Family::swim, Family::heartbeat),
                         [](const auto& family) { return std::string(name_of(family.param)); });

TEST_P(RingFollow, every_moved_range_is_told_once_through_crash_join_return_and_leave) {
  VirtualCluster cluster({"ada", "bob", "cleo", "dan"}, config());
  Follower ada(cluster["ada"], {.replicas = 2});
  EXPECT_NE(ada.ring.owner("key"), nullptr) << "at once";
  const auto expect_told = [&](int changes) {
    EXPECT_EQ(ada.now.owners(), owners_of(ada.ring.map()));
    EXPECT_EQ(ada.home.owners(), owners_of(ada.ring.map().home()));
    EXPECT_EQ(ada.changes, changes);
  };
  cluster.run_for(seconds(1));
  expect_told(1);
  const auto all_there = owners_of(ada.ring.map());

  cluster.crash("cleo");
  cluster.run_for(seconds(30));
  expect_told(2);
  EXPECT_EQ(ada.home.owners(), all_there) << "a failure moves no data";
  EXPECT_NE(ada.now.owners(), all_there);

  cluster.start("eve");
  cluster.run_for(seconds(10));
  expect_told(3);
  EXPECT_EQ(ada.now.owners(), owners_of(Ring(cluster["eve"], {.replicas = 2}).map())) << "a newcomer knows it, too";

  cluster.start("cleo");
  cluster.run_for(seconds(10));
  expect_told(4);
  EXPECT_EQ(ada.now.owners(), ada.home.owners());

  cluster["eve"].leave({});
  cluster.run_for(seconds(10));
  expect_told(5);
  EXPECT_EQ(ada.now.owners(), all_there);
}

TEST(RingFollow, a_leaving_member_is_told_when_most_new_owners_know_and_can_still_hand_over) {
  const std::vector<std::string> names{"ada", "bob", "cleo", "dan", "eve", "fay", "gus"};
  int knew = 0;  // of six others in each of ten runs
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    VirtualCluster cluster(names, {}, seed);
    std::vector<std::unique_ptr<Ring>> others;
    for (const auto& name : names) {
      if (name != "ada") others.push_back(std::make_unique<Ring>(cluster[name]));
    }
    bool leaves = false;
    bool heard = false;
    bool has_left = false;
    const Ring ada(cluster["ada"], {}, [&](const RingMap&, const RingMap& after) {
      if (!leaves) return;
      heard = true;
      EXPECT_FALSE(has_left);
      EXPECT_EQ(after.shares().size(), names.size() - 1);
      for (const auto& other : others) knew += other->map().same_owners(after) ? 1 : 0;
    });
    cluster.run_for(seconds(5));
    leaves = true;
    cluster["ada"].leave([&](const auto&) { has_left = true; });
    cluster.run_for(seconds(10));
    EXPECT_TRUE(heard);
    EXPECT_TRUE(has_left);
  }
  EXPECT_GE(knew, 50) << "58 when this was written; none while it was told at once";
}

TEST(RingFollow, its_listener_ends_with_it) {
  VirtualCluster cluster({"ada", "bob"});
  int changes = 0;
  {
    const Ring ring(cluster["ada"], {}, [&](const RingMap&, const RingMap&) { ++changes; });
  }
  cluster.crash("bob");
  cluster.run_for(seconds(30));
  EXPECT_EQ(changes, 0);
}

}  // namespace
}  // namespace hearsay
