// The states of nodes reach all members: small changes by gossip, large ones and newcomers in bulk, and lost ones
// within a few comparisons. In the end all nodes know the same of all nodes.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "base/rng.h"
#include "hearsay/state.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

std::string name(Place place) { return "n" + std::to_string(place); }

class States : public testing::Test {
 protected:
  SimulatedCluster& build(Place nodes, const Network::Options& network = {}, Family family = Family::swim) {
    cluster_ = std::make_unique<SimulatedCluster>(SimulatedCluster::Options{1, network});
    cluster_->on_notice = [this](Place at, const Notice& notice) { hear(at, notice); };
    for (Place place = 0; place < nodes; ++place) add(family);
    cluster_->run_for(seconds(20));
    return *cluster_;
  }
  void add(Family family = Family::swim) {
    Config config = Config::of(Profile::lan);
    config.family = family;
    config.name = name(cluster_->size());
    const Place place = cluster_->add(config);
    if (place > 0) cluster_->command(place, Join{CommandId{}, {to_string(cluster_->node(0).info().self.address)}});
    cluster_->run_for(milliseconds(50));
  }
  // All nodes know each other from the start.
  void build_joined(Place nodes, Family family) {
    cluster_ = std::make_unique<SimulatedCluster>(SimulatedCluster::Options{});
    cluster_->on_notice = [this](Place at, const Notice& notice) { hear(at, notice); };
    Config config = Config::of(Profile::lan);
    config.family = family;
    const auto known = members_of(config, nodes);
    for (Place place = 0; place < nodes; ++place) {
      config.name = name(place);
      cluster_->add(config, known);
    }
    cluster_->run_for(seconds(10));
  }
  void write(Place place, std::string key, std::optional<std::string> value, Duration ttl = {}) {
    cluster_->command(place, Ask(CommandId{7}, WriteState{{{std::move(key), std::move(value), ttl, {}}}}));
  }
  std::string read(Place at, Place of) const {
    const auto state = cluster_->node(at).read(ReadState{name(of)});
    std::string text;
    if (!state) return "-";
    for (const auto& item : state->items) text += item.key + "=" + item.value + " ";
    return text;
  }
  // How many running nodes know of this one what it says itself.
  Place agreeing(Place of) const {
    Place count = 0;
    for (Place at = 0; at < cluster_->size(); ++at)
      if (cluster_->is_up(at) && read(at, of) == read(of, of)) ++count;
    return count;
  }
  // Waits until all agree on this one, but at most this long.
  Duration until_all_know(Place of, Duration at_most) {
    const Duration begin = cluster_->elapsed();
    while (agreeing(of) < up() && cluster_->elapsed() - begin < at_most) cluster_->run_for(milliseconds(50));
    return cluster_->elapsed() - begin;
  }
  Place up() const {
    Place count = 0;
    for (Place at = 0; at < cluster_->size(); ++at)
      if (cluster_->is_up(at)) ++count;
    return count;
  }
  std::uint64_t total(Count count) const {
    std::uint64_t sum = 0;
    for (Place at = 0; at < cluster_->size(); ++at) {
      if (cluster_->is_up(at)) sum += cluster_->node(at).counters()[count];
    }
    return sum;
  }

  // Writes and waits. Returns when this many really hold the write, and stores what the watch reported.
  Duration write_and_watch(Place place, Holders wanted, Duration timeout) {
    holders_.reset();
    write(place, "load", std::to_string(cluster_->elapsed().count()));
    cluster_->command(place, Ask(CommandId{9}, WatchState{0, wanted, timeout}));
    const Duration begin = cluster_->elapsed();
    Duration held{};
    while (!holders_ && cluster_->elapsed() - begin < 2 * timeout) {
      cluster_->run_for(milliseconds(50));
      if (held == Duration::zero() && agreeing(place) >= needed(wanted, static_cast<std::uint32_t>(up())))
        held = cluster_->elapsed() - begin;
    }
    return held;
  }
  std::uint64_t extension_bytes() const {
    std::uint64_t sum = 0;
    for (Place at = 0; at < cluster_->size(); ++at)
      if (cluster_->is_up(at)) sum += cluster_->node(at).sent()[MessageKind::extension].bytes;
    return sum;
  }

  std::unique_ptr<SimulatedCluster> cluster_;
  std::vector<std::pair<Place, std::string>> warnings_;
  std::vector<CatchUp> catch_ups_;       // by any node
  std::optional<StateHolders> holders_;  // of the last watch that ended
  std::map<std::pair<Place, std::string>, std::tuple<std::uint32_t, std::uint64_t>> heard_;
  int violations_ = 0;
  int refused_ = 0;

 private:
  void hear(Place at, const Notice& notice) {
    if (const auto* done = std::get_if<CommandDone>(&notice.body)) refused_ += done->error && done->id.value == 7;
    if (const auto* part = std::get_if<PartOfAnswer>(&notice.body))
      holders_ = *std::any_cast<StateHolders>(&part->part);
    if (const auto* done = std::get_if<CommandDone>(&notice.body); done != nullptr && !done->error) {
      if (const auto* told = std::any_cast<StateHolders>(&done->answer)) holders_ = *told;
    }
    if (const auto* warning = std::get_if<Warning>(&notice.body)) warnings_.emplace_back(at, warning->text);
    if (const auto* told = std::get_if<CatchUp>(&notice.body)) catch_ups_.push_back(*told);
    const auto* changed = notice.as<StateChanged>();
    if (changed == nullptr) return;
    auto& last = heard_[{at, changed->member}];
    const std::tuple now{changed->generation, changed->version};
    if (now < last) ++violations_;  // for every node, the versions of a run grow, and so does its generation
    last = now;
  }
};

TEST_F(States, nothing_is_sent_until_somebody_says_something_and_little_when_all_is_said) {
  SimulatedCluster& cluster = build(30);
  EXPECT_EQ(total(Count::state_comparisons), 0u);
  EXPECT_EQ(read(3, 0), "-");
  write(0, "dc", "eu");
  EXPECT_LT(until_all_know(0, seconds(10)), seconds(3));
  EXPECT_EQ(read(3, 0), "dc=eu ");
  cluster.run_for(seconds(5));
  const auto news = total(Count::state_news);
  const auto comparisons = total(Count::state_comparisons);
  cluster.run_for(seconds(10));
  EXPECT_EQ(total(Count::state_news), news);
  EXPECT_EQ(total(Count::state_news), 29u) << "each node hears it once";
  EXPECT_LE(total(Count::state_comparisons) - comparisons, 300u) << "at most one a second, each";
  cluster.run_for(seconds(30));
  const auto at_rest = total(Count::state_comparisons);
  cluster.run_for(seconds(32));
  EXPECT_EQ(total(Count::state_comparisons) - at_rest, 60u) << "one in 16 s, each, while nothing changes";
  EXPECT_EQ(total(Count::state_fetches), 0u);
}

TEST_F(States, a_transfer_that_others_have_overtaken_does_not_hold_up_the_next_large_change) {
  Network::Options network;
  network.jitter = milliseconds(20);
  build(5, network);
  for (int round = 0; round < 60; ++round) {
    for (Place place = 0; place < 5; ++place) {
      for (int key = 0; key < 4; ++key)
        write(place, std::to_string(key), std::to_string(round) + std::string(400, 'v'));
    }
    for (Place place = 0; place < 5; ++place) EXPECT_LT(until_all_know(place, seconds(60)), seconds(8)) << round;
    write(0, "large", std::to_string(round) + std::string(5'000, 'v'));
    EXPECT_LT(until_all_know(0, seconds(60)), seconds(8)) << round;
  }
}

TEST_F(States, large_values_and_newcomers_go_over_streams) {
  SimulatedCluster& cluster = build(20);
  std::string services(100'000, 's');
  write(4, "services", services);
  EXPECT_LT(until_all_know(4, seconds(60)), seconds(10));
  for (Place place = 0; place < 20; ++place) {
    for (int key = 0; key < 20; ++key) write(place, "key" + std::to_string(key), std::string(100, 'v'));
  }
  cluster.run_for(seconds(30));
  for (Place place = 0; place < 20; ++place) EXPECT_EQ(agreeing(place), 20u) << place;
  add();
  const auto news = total(Count::state_news);
  cluster.run_for(seconds(5));
  for (Place place = 0; place < 20; ++place) EXPECT_EQ(read(20, place), read(place, place));
  EXPECT_LT(total(Count::state_news) - news, 60u) << "in bulk";
  EXPECT_GT(total(Count::state_fetches), 0u);
}

TEST_F(
    States,
    a_member_that_joins_a_cluster_with_more_than_one_answer_holds_gets_all_piece_by_piece_and_says_how_far_it_is) {
  SimulatedCluster& cluster = build(12);
  for (Place place = 0; place < 12; ++place) {
    for (int key = 0; key < 5; ++key) write(place, "key" + std::to_string(key), std::string(180'000, 'v'));
  }
  cluster.run_for(seconds(60));
  for (Place place = 0; place < 12; ++place) ASSERT_EQ(agreeing(place), 12u) << place;
  ASSERT_GT(cluster.node(0).info().of<StateFigures>().bytes, 9u << 20) << "more than one answer may hold";
  catch_ups_.clear();
  add();
  std::set<std::uint32_t> seen;
  for (int step = 0; step < 200; ++step) {
    for (const CatchUp& running : cluster.node(12).info().catch_ups) {
      seen.insert(running.members);
      EXPECT_EQ(running.members_total, 12u);
      EXPECT_NEAR(static_cast<double>(running.bytes_total), 12 * 900'000, 2'000);
    }
    cluster.run_for(milliseconds(50));
  }
  EXPECT_GE(seen.size(), 5u) << "pieces of a megabyte";
  for (Place place = 0; place < 12; ++place) EXPECT_TRUE(read(12, place) == read(place, place)) << place;
  ASSERT_EQ(catch_ups_.size(), 2u);
  EXPECT_EQ(catch_ups_[0].stage, CatchUp::Stage::running);
  EXPECT_EQ(catch_ups_[1].stage, CatchUp::Stage::ended);
  EXPECT_EQ(catch_ups_[1].members, 12u);
  EXPECT_GE(catch_ups_[1].took, seconds(1)) << "at a bounded rate";
  EXPECT_EQ(cluster.node(12).counters()[Count::catch_ups], 1u);
}

TEST_F(States, what_was_written_deleted_and_lost_is_the_same_everywhere_in_the_end) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    const bool disk = seed % 2 == 0;  // without a disk, runs with the same generation have no certain order
    Network::Options network;
    network.loss = 0.1;
    heard_.clear();
    SimulatedCluster& cluster = build(12, network);
    base::Rng rng(seed);
    for (int step = 0; step < 300; ++step) {
      cluster.run_for(milliseconds(200));
      const Place place = rng.bounded(12);
      const auto what = rng.bounded(20);
      if (what == 0 && place != 0) {
        const auto generation = cluster.node(place).info().of<StateFigures>().generation;
        cluster.crash(place);
        cluster.run_for(seconds(1));
        cluster.restart(place, Incarnation{1}, LamportTime{1}, disk ? generation + 1 : 1);
        cluster.command(place, Join{CommandId{}, {"10.0.0.1"}});
        for (auto& [key, last] : heard_) {
          if (key.first == place) last = {};
        }
      } else if (what < 5) {
        const std::string key = "k" + std::to_string(rng.bounded(4));
        if (read(place, place).contains(key)) write(place, key, std::nullopt);
      } else {
        const std::string key = "k" + std::to_string(rng.bounded(4));
        const auto ttl = rng.chance(0.2) ? seconds(3) : seconds(0);
        write(place, key, std::to_string(step), ttl);
      }
    }
    cluster.run_for(seconds(40));
    for (Place place = 0; place < 12; ++place) EXPECT_EQ(agreeing(place), 12u) << place;
    EXPECT_TRUE(!disk || violations_ == 0) << violations_;
    violations_ = 0;
    EXPECT_EQ(refused_, 0);
    EXPECT_EQ(total(Count::dropped_generation), 0u);
  }
}

TEST_F(States, a_member_that_is_forgotten_takes_its_state_along) {
  SimulatedCluster& cluster = build(5);
  write(4, "dc", "eu");
  until_all_know(4, seconds(10));
  cluster.crash(4);
  cluster.run_for(seconds(60));
  EXPECT_EQ(read(0, 4), "dc=eu ") << "what a failed member said is remembered";
  cluster.command(0, ForceLeave{CommandId{}, "n4", true});
  cluster.run_for(seconds(10));
  for (Place at = 0; at < 4; ++at) EXPECT_EQ(read(at, 4), "-") << at;
  EXPECT_EQ(cluster.node(0).info().of<StateFigures>().bytes, 0u);
}

TEST_F(States, an_owner_whose_generation_nobody_believes_is_told_why_and_the_cure) {
  SimulatedCluster& cluster = build(5);
  write(4, "dc", "eu");
  until_all_know(4, seconds(10));
  cluster.crash(4);
  cluster.run_for(seconds(1));
  warnings_.clear();
  cluster.restart(4, Incarnation{2}, LamportTime{1}, (1u << 20) + 10);
  cluster.command(4, Join{CommandId{}, {"10.0.0.1"}});
  cluster.run_for(seconds(5));
  write(4, "dc", "us");
  cluster.run_for(seconds(20));
  EXPECT_EQ(read(0, 4), "dc=eu ");
  EXPECT_GT(total(Count::dropped_generation), 0u);
  ASSERT_EQ(warnings_.size(), 1u) << "once in a minute";
  EXPECT_EQ(warnings_[0].first, 4u);
  EXPECT_NE(warnings_[0].second.find("is more than 2^20 above 1,"), std::string::npos) << warnings_[0].second;
  EXPECT_NE(warnings_[0].second.find("hearsay repair-generation"), std::string::npos);
}

// 95 % are known to hold a version after at most twice the time that it takes to reach them, and a gossip interval.
TEST_F(States, a_member_that_waits_learns_soon_whom_a_version_has_reached) {
  for (const auto& [nodes, family] : {std::pair{Place{100}, Family::swim}, std::pair{Place{100}, Family::heartbeat},
                                      std::pair{Place{1000}, Family::swim}}) {
    SCOPED_TRACE(nodes);
    build_joined(nodes, family);
    const Duration held = write_and_watch(0, {true, 95}, seconds(30));
    ASSERT_TRUE(holders_);
    EXPECT_GE(holders_->held, nodes * 95 / 100);
    EXPECT_EQ(holders_->members, nodes);
    EXPECT_EQ(holders_->others, 0u);
    EXPECT_LE(holders_->took, 2 * held + milliseconds(200));
    EXPECT_LE(holders_->questions, 2u);
    EXPECT_LE(holders_->answer_bytes, nodes * 32);
    std::printf(
        "%zu nodes, %s: 95 %% hold it after %lld ms and are known to after %lld ms; %llu bytes of answers\n", nodes,
        name_of(family), static_cast<long long>(held / milliseconds(1)),
        static_cast<long long>(holders_->took / milliseconds(1)),
        static_cast<unsigned long long>(holders_->answer_bytes));
  }
}

// What a watch costs all nodes together: the same write, without and with a watch.
TEST_F(States, a_watch_costs_each_member_less_than_a_kilobyte) {
  SimulatedCluster& cluster = build(100);
  write(0, "dc", "eu");
  cluster.run_for(seconds(10));
  const auto at_rest = extension_bytes();
  write(0, "dc", "us");
  cluster.run_for(seconds(20));
  const auto without = extension_bytes() - at_rest;
  write_and_watch(0, {true, 95}, seconds(10));
  cluster.run_for(seconds(20) - holders_->took);
  const auto with = extension_bytes() - at_rest - without;
  EXPECT_GT(with, without);
  EXPECT_LT(with - without, 100 * 1024u);
  EXPECT_EQ(total(Count::state_answers), 99u);
  std::printf("100 nodes: a watch took %llu bytes in all\n", static_cast<unsigned long long>(with - without));
}

TEST_F(States, lost_questions_and_answers_are_made_up_for_and_who_is_silent_is_named) {
  Network::Options network;
  network.loss = 0.2;
  build(30, network);
  write_and_watch(3, {}, seconds(60));
  ASSERT_TRUE(holders_);
  EXPECT_EQ(holders_->held, 30u);
  EXPECT_EQ(holders_->missing, std::vector<std::string>{});
  SimulatedCluster& calm = build(30);
  calm.pause(7);
  write_and_watch(3, {}, seconds(2));
  ASSERT_TRUE(holders_);
  EXPECT_EQ(holders_->missing, std::vector<std::string>{"n7"});
  EXPECT_EQ(holders_->held, 29u);
}

}  // namespace
}  // namespace hearsay::sim
