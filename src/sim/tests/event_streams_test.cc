// Every member gets each event of a stream that was accepted, or says that it has missed some.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "hearsay/events.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using namespace std::chrono_literals;

struct EventStream {
  Family family = Family::swim;
  Place nodes = 4;
  Place senders = 1;
  int per_second = 200;  // of all senders together
  std::size_t bytes = 20;
  double loss = 0;
  bool has_zones = false;
};

class StreamCluster {
 public:
  explicit StreamCluster(const EventStream& stream) : cluster(options_of(stream)), stream_(stream) {
    Config config = Config::of(Profile::lan);
    config.family = stream.family;
    config.compression = false;
    received.resize(stream.nodes);
    cluster.on_notice = [this](Place at, const Notice& notice) { hear(at, notice); };
    for (Place place = 0; place < stream.nodes; ++place) {
      config.name = name_of(place);
      if (stream.has_zones) config.zone = place % 2 == 0 ? "a" : "b";
      cluster.add(config);
      if (place > 0) cluster.command(place, Join{CommandId{}, {to_string(address_of(0))}});
    }
    cluster.run_for(30s);
  }
  // Like clients, the senders wait for each answer. They all fire at the same moments.
  void fire_for(Duration lasts) {
    for (const Duration end = cluster.elapsed() + lasts; cluster.elapsed() < end;) {
      for (Place at = 0; at < stream_.senders; ++at) {
        if (!waiting_.insert(at).second) continue;
        const FireEvent event{std::to_string(++fired_), std::string(stream_.bytes, 'x')};
        cluster.command(at, Ask(CommandId{fired_}, event));
      }
      cluster.run_for(Duration(1s) * stream_.senders / stream_.per_second);
    }
  }

  SimulatedCluster cluster;
  std::size_t accepted = 0;
  std::vector<std::size_t> received;
  std::vector<std::string> warnings;

 private:
  static SimulatedCluster::Options options_of(const EventStream& stream) {
    Network::Options network;
    network.loss = stream.loss;
    return {1, network};
  }
  void hear(Place at, const Notice& notice) {
    if (notice.as<UserEvent>() != nullptr) ++received[at];
    if (const auto* warning = notice.as<Warning>()) warnings.push_back(warning->text);
    if (const auto* done = notice.as<CommandDone>(); done != nullptr && waiting_.erase(at) > 0 && !done->error)
      ++accepted;
  }

  const EventStream stream_;
  std::uint64_t fired_ = 0;
  std::set<Place> waiting_;
};

void expect_all_arrive(const EventStream& stream, std::size_t accepted_min) {
  SCOPED_TRACE(testing::Message() << (stream.family == Family::swim ? "swim, " : "heartbeat, ") << stream.nodes
                                  << " nodes, " << stream.senders << " senders, " << stream.bytes << " bytes, loss "
                                  << stream.loss);
  StreamCluster run(stream);
  run.fire_for(5s);
  run.cluster.run_for(90s);
  EXPECT_GE(run.accepted, accepted_min);
  EXPECT_THAT(run.received, testing::Each(run.accepted));
  EXPECT_THAT(run.warnings, testing::IsEmpty());
}

TEST(EventStreams, reach_all_members_whatever_the_number_and_size_of_the_events) {
  for (const Family family : {Family::swim, Family::heartbeat}) {
    for (const Place senders : {1u, 8u}) {
      expect_all_arrive({family, 8, senders, 3000, 20, 0.05}, 512);
      expect_all_arrive({family, 8, senders, 200, 1000, 0.05}, 512);
      expect_all_arrive({family, 8, senders, 200, 2000, 0.05}, 30);
      expect_all_arrive({family, 8, senders, 200, 60'000, 0.05}, 8);
    }
  }
}

TEST(EventStreams, reach_other_zones) {
  for (const Place senders : {1u, 10u}) {
    for (const std::size_t bytes : {20u, 1000u, 2000u, 60'000u})
      expect_all_arrive({.nodes = 10, .senders = senders, .bytes = bytes, .loss = 0.05, .has_zones = true}, 8);
  }
}

TEST(EventStreams, a_zone_that_was_cut_off_for_seconds_gets_more_than_fits_into_a_list) {
  StreamCluster run({.nodes = 6, .bytes = 60'000, .has_zones = true});
  for (const Place near : {0u, 2u, 4u}) {
    for (const Place far : {1u, 3u, 5u}) run.cluster.network().block(near, far);
  }
  run.fire_for(4s);
  run.cluster.run_for(5s);
  run.cluster.network().heal();
  run.cluster.run_for(90s);
  EXPECT_GT(run.accepted, 10u);
  EXPECT_THAT(run.received, testing::Each(run.accepted));
}

TEST(EventStreams, a_member_that_was_away_for_too_long_says_how_many_it_has_missed) {
  for (const std::size_t bytes : {20u, 1000u}) {
    StreamCluster run({.bytes = bytes});
    for (Place other = 0; other < 3; ++other) run.cluster.network().block(other, 3);
    run.fire_for(4s);
    run.cluster.network().heal();
    run.cluster.run_for(120s);
    EXPECT_LT(run.received[3], run.accepted);
    EXPECT_EQ(run.cluster.node(3).info().counters[Count::events_missed], run.accepted - run.received[3]);
    EXPECT_EQ(run.cluster.node(2).info().counters[Count::events_missed], 0u);
    EXPECT_THAT(run.warnings, testing::Contains(testing::HasSubstr("this member has missed about")));
  }
}

}  // namespace
}  // namespace hearsay::sim
