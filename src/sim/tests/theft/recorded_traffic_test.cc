// A cluster with identities, whose datagrams somebody records.
#include <gtest/gtest.h>

#include "membership/engine/secrets.h"
#include "sim/tests/theft/identity_cluster.h"
#include "wire/pair_frame.h"

namespace hearsay::recorded_traffic_test {

using namespace std::chrono_literals;
using sim::Place;

constexpr Place kNodes = 4;

class RecordedTraffic : public sim::IdentityCluster {
 protected:
  void form() {
    cluster.on_sent = [this](Place from, Place to, ByteView bytes, bool) {
      recorded.push_back({from, to, to_bytes(bytes)});
    };
    found();
    for (Place place = 1; place < kNodes; ++place) add(ask(0, Invite{sim::name_of(place)}).text);
    cluster.run_for(10s);
    ASSERT_EQ(cluster.node(1).members().size(), kNodes);
    changes.clear();
  }

  // How many messages the receivers have read.
  std::uint64_t replay() {
    const auto messages_read = [this] {
      std::uint64_t sum = 0;
      for (Place place = 0; place < kNodes; ++place) sum += cluster.node(place).counters()[Count::messages_in];
      return sum;
    };
    cluster.run_for(1us);
    const std::uint64_t before = messages_read();
    // The last ones may still be on their way.
    for (const Datagram& datagram : std::span(recorded).first(recorded.size() - 4 * kNodes))
      cluster.intrude(datagram.to, sim::address_of(datagram.from), datagram.bytes);
    cluster.run_for(1us);
    return messages_read() - before;
  }

  struct Datagram {
    Place from;
    Place to;
    Bytes bytes;
  };
  std::vector<Datagram> recorded;
  std::string changes;

 private:
  void on_notice(Place, const Notice& notice) override {
    if (notice.as<MemberChange>() != nullptr) changes += describe(notice) + "\n";
  }
};

TEST_P(RecordedTraffic, none_has_the_permanent_key_and_none_is_read_again) {
  form();
  ASSERT_GT(recorded.size(), 50u);
  for (const Datagram& datagram : recorded)
    EXPECT_NE(static_cast<wire::Type>(datagram.bytes[0]), wire::Type::pair_sealed);
  EXPECT_EQ(replay(), 0u);
  EXPECT_GT(cluster.node(1).counters()[Count::dropped_repeated_frames], 10u);
  cluster.crash(1);
  cluster.restart(1, Incarnation{10});
  EXPECT_EQ(replay(), 0u);
  cluster.run_for(30s);
  EXPECT_EQ(cluster.node(0).info().members[static_cast<int>(Status::alive)], kNodes);
}

TEST_P(RecordedTraffic, link_keys_are_replaced_each_day_and_users_see_nothing_of_it) {
  form();
  const auto first = cluster.node(1).read(engine::ReadLinkKey{}).value();
  for (Place place = 0; place < kNodes; ++place) cluster.pause(place);
  cluster.run_for(24h - 1min);
  for (Place place = 0; place < kNodes; ++place) cluster.resume(place);
  cluster.run_for(30s);
  changes.clear();
  cluster.run_for(12min);
  EXPECT_NE(cluster.node(1).read(engine::ReadLinkKey{}).value(), first);
  EXPECT_EQ(changes, "");
  for (Place place = 0; place < kNodes; ++place)
    EXPECT_EQ(cluster.node(place).counters()[Count::dropped_sealed], 0u);
}

TEST_P(RecordedTraffic, a_member_whose_tags_take_all_the_room_can_have_sessions) {
  settings.tags = {{"long", std::string(490, 'x')}};
  settings.crypto.require_forward_secrecy = GetParam() % 2 == 0;
  form();
  EXPECT_EQ(cluster.node(0).read(ReadIdentities{}).outdated.empty(), settings.crypto.require_forward_secrecy);
  cluster.run_for(30s);
  EXPECT_EQ(changes, "");
}

INSTANTIATE_TEST_SUITE_P(Seeds, RecordedTraffic, testing::Range<std::uint64_t>(1, 3));

}  // namespace hearsay::recorded_traffic_test
