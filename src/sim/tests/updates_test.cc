// Updates that gossip misses. Rumors are sent so often that most updates reach every node. The others are repaired
// within a probe or two. Without packet loss, no update may wait for a table exchange.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/rng.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Place kUpdateNodes = 50;
constexpr std::size_t kUpdates = 1000;
constexpr Duration kEvery = milliseconds(333);
constexpr Duration kWaitMax = seconds(3);

// Publishes tag updates at random nodes, and measures how long each took until all knew it (or a later one).
class Updates {
 public:
  Updates() : cluster_({}) {
    cluster_.on_notice = [this](Place at, const Notice& notice) { hear(at, notice); };
    for (Place place = 0; place < kUpdateNodes; ++place) {
      Config config = Config::of(Profile::lan);
      config.name = "n" + std::to_string(place);
      places_[config.name] = place;
      cluster_.add(config);
      if (place > 0) cluster_.command(place, Join{CommandId{}, {"10.0.0.1"}});
      cluster_.run_for(milliseconds(50));
    }
    cluster_.run_for(seconds(60));
  }

  void run(std::size_t count) {
    base::Rng rng(7);
    for (std::size_t number = 0; number < count; ++number) {
      const Place place = rng.bounded(kUpdateNodes);
      const std::uint32_t incarnation = cluster_.node(place).info().self.incarnation.value + 1;
      waiting_[{place, incarnation}] = {cluster_.elapsed(), {}};
      cluster_.command(place, SetTags{CommandId{}, {{"update", std::to_string(number)}}});
      cluster_.run_for(kEvery);
    }
    cluster_.run_for(seconds(60));
  }
  std::uint64_t total(Count count) {
    std::uint64_t sum = 0;
    for (Place place = 0; place < kUpdateNodes; ++place) sum += cluster_.node(place).info().counters[count];
    return sum;
  }
  std::size_t unfinished() const { return waiting_.size(); }
  SimulatedCluster& cluster() { return cluster_; }
  std::vector<Duration> took;  // in the order in which they ended

 private:
  struct Waiting {
    Duration since{};
    std::set<Place> known;
  };

  void hear(Place at, const Notice& notice) {
    const auto* change = std::get_if<MemberChange>(&notice.body);
    if (change == nullptr || change->what == MemberChange::What::forgotten) return;
    const Place subject = places_.at(change->member.name);
    for (auto update = waiting_.lower_bound({subject, 0}); update != waiting_.end();) {
      const auto [of, incarnation] = update->first;
      if (of != subject || incarnation > change->member.incarnation.value) break;
      update->second.known.insert(at);
      if (update->second.known.size() < kUpdateNodes) {
        ++update;
        continue;
      }
      took.push_back(cluster_.elapsed() - update->second.since);
      update = waiting_.erase(update);
    }
  }

  SimulatedCluster cluster_;
  std::map<std::string, Place> places_;
  std::map<std::pair<Place, std::uint32_t>, Waiting> waiting_;
};

TEST(Updates, of_a_thousand_none_waits_longer_than_three_seconds) {
  Updates updates;
  const Duration began = updates.cluster().elapsed();
  const auto bytes = updates.total(Count::datagram_bytes_out);
  const auto stream_bytes = updates.total(Count::stream_bytes_out);
  const auto pulls = updates.total(Count::view_pulls);
  updates.run(kUpdates);
  EXPECT_EQ(updates.unfinished(), 0u);
  ASSERT_EQ(updates.took.size(), kUpdates);
  std::ranges::sort(updates.took);
  const auto ms = [](Duration d) { return std::chrono::duration_cast<milliseconds>(d).count(); };
  const double node_seconds = static_cast<double>(ms(updates.cluster().elapsed() - began)) / 1000 * kUpdateNodes;
  const auto each = [&](std::uint64_t sum) { return static_cast<double>(sum) / node_seconds; };
  EXPECT_LE(ms(updates.took[kUpdates / 2]), 1000);
  EXPECT_LE(ms(updates.took.back()), ms(kWaitMax));
  // The cost of views that always differ, because news takes a moment to spread.
  EXPECT_LE(each(updates.total(Count::view_pulls) - pulls), 1.0);
  EXPECT_LE(each(updates.total(Count::datagram_bytes_out) - bytes), 2500.0);
  EXPECT_LE(each(updates.total(Count::stream_bytes_out) - stream_bytes), 200.0);
}

TEST(Updates, views_that_differ_in_old_news_are_repaired_without_the_periodic_exchange) {
  Config config;
  config.swim.push_pull_interval = {};
  SimulatedCluster cluster({});
  const auto members = members_of(config, 3);
  const auto add = [&](std::span<const Member> known) {
    config.name = members[cluster.size()].name;
    cluster.add(config, known);
  };
  add(std::span(members).first(2));
  add(std::span(members).first(2));
  cluster.run_for(seconds(30));
  add(std::span(members).last(2));
  cluster.network().block(0, 2);                                // so n2 can learn of n0 only from the table of n1
  cluster.command(2, SetTags{CommandId{1}, {{"new", "yes"}}});  // or n1 would ask its unknown prober for its table
  cluster.run_for(seconds(5));
  ASSERT_FALSE(cluster.node(2).member("n0").has_value());
  cluster.run_for(seconds(15));
  EXPECT_TRUE(cluster.node(2).member("n0").has_value());
}

}  // namespace
}  // namespace hearsay::sim
