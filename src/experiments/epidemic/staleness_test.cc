// How old the heartbeats are that real nodes hold, compared with the mathematics of epidemics: news is older than
// a rounds with the probability (N - E[I_a]) / (N - 1), where I_a of N nodes know it after a rounds.
//
// E[I_a] comes from the mathematical model (experiments/epidemic, timing `unsync`: timers of period 1 with random
// phases). There the source acts first at a random time of its first period, but a node sends a heartbeat as soon
// as it raises it. So a heartbeat from a rounds ago has had a + u periods if others ask for it (pull), and a + u +
// v if its owner sends it (push), with u and v uniform. Push-pull is in between. Nodes choose their peers from a
// shuffled cycle, which is slightly better than at random.
//
// In the model contacts follow each other: the second passes on what the first brought. Nodes send both before an
// answer can arrive, so push-pull with a fanout of 2 falls behind the model as the cluster grows.
//
// HEARSAY_NODES=1000 also measures this many nodes and prints all figures; it takes minutes.
#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>

#include "experiments/epidemic/summary.h"
#include "experiments/epidemic/trial.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t kAges = 12;
using Shares = std::vector<double>;  // [a]: of all pairs, those whose news is older than a rounds

// What real nodes hold: `observers` of them are asked about all others, `times` times.
Shares measured(ExchangeMode mode, std::uint8_t fanout, Place nodes, Place observers, int times,
                std::size_t ages = kAges) {
  SimulatedCluster cluster({});
  std::uint64_t heard = 0;
  cluster.on_notice = [&](Place, const Notice& notice) {
    if (const auto* why = std::get_if<Explanation>(&notice.body)) heard = why->heartbeat->heartbeat;
  };
  for (Place place = 0; place < nodes; ++place) {
    Config config = Config::of(Profile::lan);
    config.name = "n" + std::to_string(place);
    config.family = Family::heartbeat;
    config.heartbeat.mode = mode;
    config.heartbeat.fanout = fanout;
    cluster.add(config);
    if (place == 0) continue;
    cluster.command(place, Join{CommandId{}, {"10.0.0.1"}});
    cluster.run_for(milliseconds(20));
  }
  cluster.run_for(seconds(40));
  Shares older(ages);
  double pairs = 0;
  for (int time = 0; time < times; ++time) {
    cluster.run_for(milliseconds(1370));
    for (Place place = 0; place < nodes; ++place) {
      const std::uint64_t own = cluster.node(place).info().heartbeat->heartbeat;
      for (Place other = 0; other < observers; ++other) {
        if (other == place) continue;
        cluster.command(other, Why{CommandId{1}, cluster.config(place).name});
        const std::uint64_t age = own - heard;
        ++pairs;
        for (std::size_t a = 0; a < ages && a < age; ++a) ++older[a];
      }
    }
  }
  for (double& share : older) share /= pairs;
  return older;
}

// The model. `first_tells`: for news that its owner sends as soon as it exists.
Shares law(ExchangeMode mode, std::uint8_t fanout, Place nodes, bool first_tells) {
  epidemic::Settings settings;
  settings.nodes = static_cast<std::uint32_t>(nodes);
  settings.fanout = fanout;
  settings.timing = epidemic::Timing::unsync;
  settings.mode = mode == ExchangeMode::push   ? epidemic::Mode::push
                  : mode == ExchangeMode::pull ? epidemic::Mode::pull
                                               : epidemic::Mode::push_pull;
  std::vector<epidemic::Trial> trials;
  epidemic::Arrivals arrivals;
  for (std::uint64_t trial = 0; trial < 2000; ++trial) trials.push_back(run_trial(settings, trial, arrivals));
  const auto summary = summarise(settings, trials, arrivals);
  const auto fresh = [&](std::size_t half) {  // E[N - I] after this many halves of a period
    const auto& informed = summary.informed;
    return static_cast<double>(nodes) - (half < informed.size() ? informed[half] : informed.back());
  };
  Shares older;
  for (std::size_t a = 0; a < kAges; ++a) {
    const std::size_t half = 2 * a + (first_tells ? 1 : 0);
    const double mean = (fresh(half) + 2 * fresh(half + 1) + fresh(half + 2)) / 4;
    older.push_back(mean / (static_cast<double>(nodes) - 1));
  }
  return older;
}

void compare(ExchangeMode mode, Place nodes, bool print, std::uint8_t fanout = 2) {
  const Shares found = measured(mode, fanout, nodes, std::min<Place>(nodes, 20), 20);
  const Shares slow = law(mode, fanout, nodes, false);
  const Shares quick = law(mode, fanout, nodes, true);
  for (std::size_t a = 0; a < kAges; ++a) {
    if (print) {
      std::printf("%-9s fanout %u N=%-4zu a=%-2zu measured %.4f, law %.4f (asked) %.4f (told)\n", name_of(mode),
                  unsigned{fanout}, nodes, a, found[a], slow[a], quick[a]);
    }
    const double least = mode == ExchangeMode::pull ? slow[a] : quick[a];
    const double most = mode == ExchangeMode::push ? quick[a] : slow[a];
    EXPECT_LE(found[a], most + 0.05) << name_of(mode) << " N=" << nodes << " a=" << a;
    EXPECT_GE(found[a], least - 0.1) << name_of(mode) << " N=" << nodes << " a=" << a;
  }
}

TEST(Staleness, whole_nodes_obey_the_law_of_epidemics_in_all_modes) {
  const char* wanted = std::getenv("HEARSAY_NODES");
  const bool print = wanted != nullptr;
  for (const ExchangeMode mode : {ExchangeMode::push, ExchangeMode::pull, ExchangeMode::push_pull}) {
    for (const Place nodes : {10u, 100u}) compare(mode, nodes, print);
    const std::uint8_t fanout = mode == ExchangeMode::push_pull ? 1 : 2;
    if (print) compare(mode, std::strtoull(wanted, nullptr, 10), true, fanout);
  }
  compare(ExchangeMode::push_pull, 100, print, 1);
  // SYN and ACK carry news both ways. With ten members, all counters fit.
  compare(ExchangeMode::digest, 10, print);
}

// A datagram holds the counters of some forty members, so news has to wait for its slice.
TEST(Staleness, digests_of_more_members_than_fit_a_datagram_keep_to_their_own_law) {
  const Config config = Config::of(Profile::lan);
  HeartbeatConfig digest = config.heartbeat;
  digest.mode = ExchangeMode::digest;
  const char* wanted = std::getenv("HEARSAY_NODES");
  const Place nodes = wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 100;
  const auto law = static_cast<std::size_t>(
      age_of_news(digest, static_cast<std::uint32_t>(nodes), config.packet_bytes) / digest.interval);
  const Shares found = measured(ExchangeMode::digest, digest.fanout, nodes, 20, 20, law + 1);
  for (std::size_t a = 0; wanted != nullptr && a <= law; ++a)
    std::printf("digest N=%zu a=%zu %.5f\n", nodes, a, found[a]);
  EXPECT_EQ(found[law], 0) << "one in a million pairs may be older than " << law << " rounds";
  EXPECT_GT(found[law / 6], 0) << "a law that is too generous makes detection slow";
}

}  // namespace
}  // namespace hearsay::sim
