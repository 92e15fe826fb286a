// What a member costs at rest, and how soon a large cluster knows of joins, updates and crashes.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class LargeCluster : public testing::Test {
 protected:
  void add_nodes(Place nodes, bool joined) {
    Config config = Config::of(Profile::lan);
    const auto known = joined ? members_of(config, nodes) : std::vector<Member>();
    for (Place added = 0; added < nodes; ++added) {
      config.name = "n" + std::to_string(cluster_.size());
      cluster_.add(config, known);
    }
  }
  void join(Place place, Place seed) {
    cluster_.command(place, Join{CommandId{1}, {to_string(cluster_.node(seed).info().self.address)}});
  }
  // How many running nodes see another number of members with this status.
  Place disagreeing(Status status, Place members) const {
    Place count = 0;
    for (Place place = 0; place < cluster_.size(); ++place) {
      if (cluster_.is_up(place) && cluster_.node(place).info().members[static_cast<std::size_t>(status)] != members)
        ++count;
    }
    return count;
  }
  // For each node.
  std::uint64_t average(Count count) const {
    std::uint64_t sum = 0;
    for (Place place = 0; place < cluster_.size(); ++place) sum += cluster_.node(place).info().counters[count];
    return sum / cluster_.size();
  }

  SimulatedCluster cluster_{SimulatedCluster::Options{}};
};

TEST_F(LargeCluster, a_member_at_rest_sends_sixty_bytes_a_second) {
  add_nodes(100, true);
  cluster_.run_for(seconds(10));
  const auto datagrams = average(Count::datagram_bytes_out);
  const auto streams = average(Count::stream_bytes_out);
  cluster_.run_for(seconds(100));
  EXPECT_LE((average(Count::datagram_bytes_out) - datagrams) / 100, 60u);
  EXPECT_LE((average(Count::stream_bytes_out) - streams) / 100, 5u);
}

TEST_F(LargeCluster, a_crowd_that_joins_at_once_knows_itself_after_a_second_and_with_little_gossip) {
  add_nodes(200, false);
  for (Place place = 1; place < 200; ++place) join(place, 0);
  cluster_.run_for(milliseconds(1100));
  EXPECT_EQ(disagreeing(Status::alive, 200), 0u);
  cluster_.run_for(seconds(10));
  EXPECT_LT(average(Count::datagram_bytes_out), 20'000u);
}

TEST_F(LargeCluster, older_members_learn_of_a_crowd_that_has_several_seeds) {
  add_nodes(10, true);
  add_nodes(120, false);
  for (Place place = 10; place < 130; ++place) join(place, place % 3);
  cluster_.run_for(seconds(10));
  EXPECT_EQ(disagreeing(Status::alive, 130), 0u);
}

TEST_F(LargeCluster, a_crowd_finds_itself_when_its_seed_crashes) {
  add_nodes(10, true);
  add_nodes(90, false);
  for (Place place = 10; place < 100; ++place) join(place, 0);
  cluster_.run_for(milliseconds(100));
  cluster_.crash(0);
  cluster_.run_for(seconds(20));
  EXPECT_EQ(disagreeing(Status::alive, 99), 0u);
}

TEST_F(LargeCluster, most_hear_of_an_update_before_the_next_round) {
  add_nodes(200, true);
  cluster_.run_for(seconds(5));
  Place heard = 0;
  cluster_.on_notice = [&](Place, const Notice& notice) {
    const auto* change = std::get_if<MemberChange>(&notice.body);
    if (change != nullptr && change->what == MemberChange::What::updated) ++heard;
  };
  cluster_.command(7, SetTags{{}, {{"role", "db"}}});
  cluster_.run_for(milliseconds(20));
  EXPECT_GE(heard, 190u);
  cluster_.run_for(milliseconds(380));
  EXPECT_EQ(heard, 200u);
}

TEST_F(LargeCluster, more_crashes_than_a_packet_holds_are_known_within_a_second) {
  add_nodes(400, true);
  cluster_.run_for(seconds(5));
  for (Place place = 320; place < 400; ++place) cluster_.crash(place);
  cluster_.run_for(seconds(1));
  EXPECT_EQ(disagreeing(Status::failed, 80), 0u);
}

}  // namespace
}  // namespace hearsay::sim
