// How processes and machines end, and what their peers notice.
#include "sim/driver/simulated_cluster.h"

#include <gmock/gmock.h>

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::IsEmpty;
using testing::SizeIs;

// Two nodes. The first one's inputs are recorded. A join opens a stream, which stays open until the peer answers.
class SimulatedClusterTest : public testing::Test {
 protected:
  SimulatedClusterTest() : cluster_({}) {
    for (Place place = 0; place < 2; ++place) {
      Config config = Config::of(Profile::lan);
      config.name = name_of(place);
      cluster_.add(config);
    }
    cluster_.record(0, &recorder_);
  }

  void join(Place place, Place other) {
    cluster_.command(place, Join{CommandId{++commands_}, {to_string(address_of(other))}});
  }
  void run_for(Duration duration) { cluster_.run_for(duration); }
  // The first node connects to the second. Attempts that fail at the deadline have failed after half a minute.
  std::vector<StreamFailed> dial(Duration duration = seconds(30)) {
    join(0, 1);
    run_for(duration);
    return recorder_.heard<StreamFailed>();
  }
  template <class Kind>
  std::vector<Kind> heard() const {
    return recorder_.heard<Kind>();
  }

  SimulatedCluster cluster_;
  Recorder recorder_;
  std::uint64_t commands_ = 0;
};

TEST_F(SimulatedClusterTest, a_member_that_accepts_is_told_where_it_was_reached) {
  join(1, 0);
  run_for(seconds(1));
  ASSERT_FALSE(heard<StreamOpened>().empty());
  EXPECT_TRUE(heard<StreamOpened>()[0].inbound);
  EXPECT_EQ(heard<StreamOpened>()[0].local, address_of(0));
}

TEST_F(SimulatedClusterTest, a_process_that_stands_still_accepts_and_is_silent) {
  cluster_.pause(1);
  EXPECT_THAT(dial(seconds(2)), IsEmpty());
  EXPECT_THAT(heard<StreamOpened>(), SizeIs(1));
  EXPECT_THAT(heard<StreamClosed>(), IsEmpty());
  EXPECT_THAT(heard<Recorder::Undelivered>(), IsEmpty());
  EXPECT_EQ(cluster_.node(0).members().size(), 1u) << "nobody has answered";
  cluster_.resume(1);
  run_for(seconds(1));
  EXPECT_EQ(cluster_.node(0).members().size(), 2u);
}

TEST_F(SimulatedClusterTest, a_process_that_ends_closes_its_streams_and_then_its_kernel_refuses) {
  cluster_.pause(1);
  dial(seconds(1));
  cluster_.crash(1);
  run_for(milliseconds(1));
  ASSERT_THAT(heard<StreamClosed>(), SizeIs(1));
  EXPECT_EQ(heard<StreamClosed>()[0].why, "") << "a kernel closes in order";
  const auto failed = dial(milliseconds(1));
  ASSERT_THAT(failed, SizeIs(1));
  EXPECT_EQ(failed[0].fault, NetFault::refused);
}

TEST_F(SimulatedClusterTest, a_kernel_says_seldom_that_nobody_hears_a_datagram) {
  dial(seconds(1));
  cluster_.crash(1);
  const auto ping = [&](int times) {
    for (int i = 0; i < times; ++i) cluster_.intrude(1, address_of(0), Bytes{1});
    run_for(milliseconds(1));
    return heard<Recorder::Undelivered>().size();
  };
  ASSERT_EQ(ping(1), 1u);
  EXPECT_EQ(heard<Recorder::Undelivered>()[0].to, address_of(1));
  EXPECT_EQ(heard<Recorder::Undelivered>()[0].error, NetFault::refused);
  EXPECT_EQ(ping(20), 6u) << "six at once";
  cluster_.restart(1);
  run_for(seconds(20));
  EXPECT_EQ(heard<Recorder::Undelivered>().size(), 6u) << "somebody is there again";
}

TEST_F(SimulatedClusterTest, what_is_said_on_a_stream_during_a_cut_is_heard_afterwards) {
  cluster_.pause(1);
  dial(milliseconds(10));
  cluster_.network().block(1, 0);
  cluster_.crash(1);
  run_for(seconds(2));
  EXPECT_THAT(heard<StreamClosed>(), IsEmpty());
  cluster_.network().unblock(1, 0);
  run_for(seconds(5));
  EXPECT_THAT(heard<StreamClosed>(), SizeIs(1));
}

TEST_F(SimulatedClusterTest, a_machine_without_power_says_nothing) {
  cluster_.pause(1);
  dial(seconds(1));
  cluster_.power_off(1);
  run_for(seconds(1));
  EXPECT_THAT(heard<StreamClosed>(), IsEmpty());
  join(0, 1);
  run_for(seconds(1));
  EXPECT_THAT(heard<StreamFailed>(), IsEmpty());
  run_for(seconds(30));
  ASSERT_FALSE(heard<StreamFailed>().empty());
  EXPECT_EQ(heard<StreamFailed>()[0].fault, NetFault::unreachable);
  EXPECT_THAT(heard<Recorder::Undelivered>(), IsEmpty());
}

// The first node gets a request from a node that loses its power, and answers.
TEST_F(SimulatedClusterTest, a_stream_of_a_former_life_is_reset_when_something_is_written_on_it) {
  for (const bool runs_again : {false, true}) {
    cluster_.pause(0);
    join(1, 0);
    run_for(milliseconds(10));
    cluster_.power_off(1);
    run_for(milliseconds(10));
    if (runs_again) cluster_.restart(1);
    cluster_.resume(0);
    run_for(milliseconds(10));
    ASSERT_THAT(heard<StreamClosed>(), SizeIs(runs_again ? 1 : 0));
    if (!runs_again) cluster_.restart(1);
  }
  EXPECT_EQ(heard<StreamClosed>()[0].why, "reset by the peer");
}

TEST_F(SimulatedClusterTest, a_process_that_dies_slowly_is_accepted_for_until_its_memory_is_gone) {
  cluster_.pause(1);
  dial(milliseconds(10));
  cluster_.crash(1, milliseconds(600));
  join(0, 1);
  run_for(milliseconds(500));
  EXPECT_THAT(heard<StreamOpened>(), SizeIs(2));
  EXPECT_THAT(heard<StreamClosed>(), IsEmpty());
  EXPECT_THAT(heard<Recorder::Undelivered>(), IsEmpty());
  run_for(milliseconds(200));
  EXPECT_THAT(heard<StreamClosed>(), SizeIs(2));
  join(0, 1);
  run_for(milliseconds(10));
  ASSERT_FALSE(heard<StreamFailed>().empty());
  EXPECT_EQ(heard<StreamFailed>()[0].fault, NetFault::refused);
}

TEST_F(SimulatedClusterTest, a_firewall_that_rejects_looks_as_if_nobody_were_there) {
  cluster_.network().reject(0, 1);
  cluster_.network().reject(1, 0);
  const auto failed = dial(milliseconds(10));
  ASSERT_THAT(failed, SizeIs(1));
  EXPECT_EQ(failed[0].fault, NetFault::refused);
}

// The first node gets a request, then the firewall is set up, then it answers.
TEST_F(SimulatedClusterTest, a_firewall_that_rejects_resets_an_open_stream_when_a_byte_travels) {
  cluster_.pause(0);
  join(1, 0);
  run_for(milliseconds(10));
  cluster_.network().reject(0, 1);
  cluster_.network().reject(1, 0);
  run_for(seconds(1));
  EXPECT_THAT(heard<StreamClosed>(), IsEmpty());
  cluster_.resume(0);
  run_for(milliseconds(10));
  ASSERT_THAT(heard<StreamClosed>(), SizeIs(1));
  EXPECT_EQ(heard<StreamClosed>()[0].why, "reset by the peer");
}

TEST_F(SimulatedClusterTest, a_datagram_that_a_firewall_rejects_comes_back) {
  dial(seconds(1));
  cluster_.network().reject(0, 1);
  run_for(seconds(10));
  ASSERT_FALSE(heard<Recorder::Undelivered>().empty());
  EXPECT_EQ(heard<Recorder::Undelivered>()[0].error, NetFault::refused);
}

TEST_F(SimulatedClusterTest, without_descriptors_a_node_can_dial_nobody) {
  cluster_.set_starved(0, true);
  const auto failed = dial(milliseconds(1));
  ASSERT_THAT(failed, SizeIs(1));
  EXPECT_EQ(failed[0].fault, NetFault::own);
  cluster_.set_starved(0, false);
  EXPECT_THAT(dial(milliseconds(10)), SizeIs(1)) << "no other one";
}

TEST_F(SimulatedClusterTest, a_forwarder_accepts_in_the_name_of_the_dead_and_closes_a_moment_later) {
  cluster_.set_forwarded(1, true);
  cluster_.crash(1);
  EXPECT_THAT(dial(milliseconds(10)), IsEmpty());
  EXPECT_THAT(heard<StreamOpened>(), SizeIs(1));
  EXPECT_THAT(heard<StreamClosed>(), SizeIs(1));
}

}  // namespace
}  // namespace hearsay::sim
