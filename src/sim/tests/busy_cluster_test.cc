// Under a steady load, each write reaches each member about once, and soon.
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <map>

#include "base/rng.h"
#include "hearsay/state.h"
#include "support/kv_fixture.h"

namespace hearsay::sim {
namespace {

class BusyCluster : public SharedConfiguration {
 protected:
  static constexpr Place kNodes = 100;
  static constexpr Place kSurvivors = 67;  // only these write
  static constexpr std::size_t kValueBytes = 100;

  void start(double loss, Place nodes = kNodes) {
    Network::Options network;
    network.loss = loss;
    build(nodes, Family::swim, network);
  }
  // Values that cannot be compressed, on random members.
  void write_steadily(int per_second, Duration lasts) {
    const Duration pause = Duration(seconds(1)) / per_second;
    for (Duration passed{}; passed < lasts; passed += pause) {
      std::string value(kValueBytes, ' ');
      for (char& byte : value) byte = static_cast<char>(rng_.bounded(256));
      const std::string key = "k" + std::to_string(++writes_);
      put(rng_.bounded(std::min<Place>(kSurvivors, cluster_->size())), key, value);
      spreading_[key] = {cluster_->elapsed()};
      pass(pause);
    }
  }
  void pass(Duration duration) {
    for (const Duration end = cluster_->elapsed() + duration; cluster_->elapsed() < end;) {
      cluster_->run_for(std::min<Duration>(milliseconds(10), end - cluster_->elapsed()));
      for (auto write = spreading_.begin(); write != spreading_.end();) {
        Place& next = write->second.first_lacking;
        while (next < cluster_->size() && (!cluster_->is_up(next) || get(next, write->first) != "-")) ++next;
        if (next == cluster_->size()) took_.push_back(cluster_->elapsed() - write->second.since);
        write = next == cluster_->size() ? spreading_.erase(write) : std::next(write);
      }
    }
  }
  // Until the last member had a write.
  Duration percentile(std::size_t percent) {
    std::ranges::sort(took_);
    return took_.at((took_.size() - 1) * percent / 100);
  }
  void print_times() {
    std::cout << "half of the writes were everywhere after " << percentile(50) / milliseconds(1)
              << " ms, and nine tenths after " << percentile(90) / milliseconds(1) << " ms\n";
  }
  std::uint64_t bytes_for_each() const {
    std::uint64_t bytes = 0;
    for (Place at = 0; at < cluster_->size(); ++at) {
      const Counters& counters = cluster_->node(at).info().counters;
      bytes += counters[Count::datagram_bytes_out] + counters[Count::stream_bytes_out];
    }
    return bytes / cluster_->size();
  }

  struct Spreading {
    Duration since{};
    Place first_lacking = 0;
  };
  base::Rng rng_{1};
  std::size_t writes_ = 0;
  std::map<std::string, Spreading> spreading_;
  std::vector<Duration> took_;
};

TEST_F(BusyCluster, values_that_are_published_in_a_row_need_no_comparison) {
  start(0);
  for (const char* key : {"a", "b", "c", "d", "e"})
    cluster_->command(0, Ask(CommandId{}, WriteState{{{key, std::string(150, 'v')}}}));
  pass(seconds(1));
  for (Place at = 0; at < kNodes; ++at)
    EXPECT_EQ(cluster_->node(at).read(ReadState{name_of(0)}).value_or(NodeState{}).items.size(), 5u) << at;
}

TEST_F(BusyCluster, a_write_costs_little_more_than_its_size_and_the_traffic_ends_with_the_load) {
  start(0);
  const std::uint64_t before = bytes_for_each();
  write_steadily(20, seconds(20));
  pass(seconds(2));
  const std::uint64_t after = bytes_for_each();
  EXPECT_TRUE(spreading_.empty());
  print_times();
  std::cout << (after - before) / writes_ << " bytes for each write and member\n";
  EXPECT_LT(percentile(90), seconds(1));
  EXPECT_LT((after - before) / writes_, 5 * kValueBytes);
  pass(seconds(10));
  EXPECT_LT(bytes_for_each() - after, 3000u);
}

TEST_F(BusyCluster, writes_reach_all_soon_although_packets_are_lost_and_a_third_of_the_members_die) {
  start(0.1);
  write_steadily(20, seconds(5));
  for (Place place = kSurvivors; place < kNodes; ++place) cluster_->power_off(place);
  write_steadily(20, seconds(10));
  pass(seconds(10));
  EXPECT_TRUE(spreading_.empty());
  print_times();
  // A fifth above the virtual times of release 0.4 (script/bench robustness).
  EXPECT_LE(percentile(50), milliseconds(230));
  EXPECT_LE(percentile(90), milliseconds(500));
}

TEST_F(BusyCluster, a_value_that_a_member_publishes_just_before_it_ends_reaches_the_others) {
  start(0, 12);
  write_steadily(100, seconds(2));
  // Its packets arrive, but it will not live to see a request.
  for (Place other = 1; other < cluster_->size(); ++other) cluster_->network().block(other, 0);
  cluster_->command(0, Ask(CommandId{}, WriteState{{{"phase", "ended"}}}));
  pass(config_.swim.gossip_interval);
  cluster_->power_off(0);
  pass(seconds(2));
  for (Place at = 1; at < cluster_->size(); ++at) EXPECT_TRUE(cluster_->node(at).read(ReadState{"n0"})) << at;
}

TEST_F(BusyCluster, more_writes_than_gossip_carries_fill_no_queue_and_accuse_nobody) {
  start(0, 12);
  std::uint32_t queued_most = 0;
  for (int half_second = 0; half_second < 6; ++half_second) {
    write_steadily(2000, milliseconds(500));
    for (Place at = 0; at < cluster_->size(); ++at)
      queued_most = std::max(queued_most, cluster_->node(at).info().rumors_queued);
  }
  EXPECT_LT(until_equal(seconds(60)), seconds(15));
  EXPECT_LE(queued_most, config_.limits.rumors_max / 2);
  EXPECT_TRUE(refused_.empty());
  for (Place at = 0; at < cluster_->size(); ++at)
    EXPECT_EQ(cluster_->node(at).info().self.incarnation, Incarnation{1});
}

}  // namespace
}  // namespace hearsay::sim
