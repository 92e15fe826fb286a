// Sessions have longer heads than release 0.4, but leave the same room for queries.
#include <gtest/gtest.h>

#include "hearsay/events.h"
#include "hearsay/queries.h"
#include "sim/tests/theft/identity_cluster.h"

namespace hearsay::largest_rumor_test {

using namespace std::chrono_literals;
using sim::Place;

class LargestRumor : public sim::IdentityCluster {
 protected:
  std::map<Place, std::size_t> largest_heard;

 private:
  void on_notice(Place place, const Notice& notice) override {
    if (const auto* query = notice.as<QueryAsked>())
      largest_heard[place] = std::max(largest_heard[place], query->payload.size());
  }
};

TEST_P(LargestRumor, a_query_may_fill_a_packet) {
  settings.packet_bytes = 1024;
  settings.compression = false;
  found();
  for (const char* name : {"n1", "n2"}) add(ask(0, Invite{name}).text);
  cluster.run_for(10s);
  std::size_t largest_packet = 0;
  cluster.on_sent = [&](Place, Place, ByteView bytes, bool) {
    largest_packet = std::max(largest_packet, bytes.size());
  };
  for (int event = 0; event < 20; ++event) attempt(1, FireEvent{"e", std::string(200, 'x')}, 1ms);
  cluster.run_for(10s);
  EXPECT_LE(largest_packet, settings.packet_bytes);

  std::size_t bytes = 1024;
  while (attempt(1, Query{"q", std::string(bytes, 'x')}).error) --bytes;
  cluster.run_for(1s);
  EXPECT_EQ(largest_heard[2], bytes);
  EXPECT_GT(largest_packet, settings.packet_bytes - 8u) << "it fills the packet, as with release 0.4";
  EXPECT_LE(largest_packet, settings.packet_bytes + 40u);
}

INSTANTIATE_TEST_SUITE_P(Seeds, LargestRumor, testing::Values(1));

}  // namespace hearsay::largest_rumor_test
