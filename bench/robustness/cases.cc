// Simulates steady writes among 100 members, with packet loss and while a third of them die. Prints a line of JSON
// for each case. compare.py also builds this file against earlier commits, so it uses only what release 0.4 has.
#include <algorithm>
#include <iostream>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/kv.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Place kNodes = 100;
constexpr Place kSurvivors = 67;  // only these write
constexpr std::size_t kValueBytes = 100;
constexpr std::size_t kWritesMin = 200;  // of each case, from as many seeds as that takes
constexpr Duration kWarmUp = seconds(3);
constexpr Duration kMeasured = seconds(5);  // about as long as the deaths go unnoticed

struct Case {
  int writes_per_second = 0;
  int loss_percent = 0;
  bool third_dies = false;
};

struct Results {
  std::vector<Duration> times;  // until the last member had a write
  std::uint64_t bytes = 0;
  std::uint64_t datagrams = 0;
};

SimulatedCluster::Options options_for(const Case& what, std::uint64_t seed) {
  Network::Options network;
  network.loss = what.loss_percent / 100.0;
  return {seed, network};
}

class Run {
 public:
  Run(const Case& what, std::uint64_t seed, Results& results)
      : case_(what), results_(results), rng_(seed), cluster_(options_for(what, seed)) {
    Config config;
    const auto members = members_of(config, kNodes);
    for (Place place = 0; place < kNodes; ++place) {
      config.name = "n" + std::to_string(place);
      cluster_.add(config, members);
    }
    cluster_.run_for(seconds(5));
  }

  void measure() {
    for (const Duration end = cluster_.elapsed() + kWarmUp; cluster_.elapsed() < end; pause()) write();
    for (Place place = kSurvivors; case_.third_dies && place < kNodes; ++place) cluster_.power_off(place);
    const std::uint64_t bytes = bytes_sent();
    const std::uint64_t datagrams = sum_of(Count::datagrams_out);
    for (const Duration end = cluster_.elapsed() + kMeasured; cluster_.elapsed() < end; pause())
      spreading_.push_back({write(), cluster_.elapsed()});
    results_.bytes += (bytes_sent() - bytes) / kSurvivors;
    results_.datagrams += (sum_of(Count::datagrams_out) - datagrams) / kSurvivors;
    while (!spreading_.empty()) pause();
  }

 private:
  struct Spreading {
    std::string key;
    Duration since{};
    Place first_lacking = 0;
  };

  // Returns the key. The value cannot be compressed.
  std::string write() {
    std::string value(kValueBytes, ' ');
    for (char& byte : value) byte = static_cast<char>(rng_.bounded(256));
    std::string key = "k" + std::to_string(++writes_);
    cluster_.command(rng_.bounded(kSurvivors), Ask(CommandId{writes_}, WriteKv{{{key, value}}}));
    return key;
  }

  // Until the next write.
  void pause() {
    const Duration end = cluster_.elapsed() + rng_.within(Duration(seconds(2)) / case_.writes_per_second);
    while (cluster_.elapsed() < end) {
      cluster_.run_for(std::min<Duration>(milliseconds(2), end - cluster_.elapsed()));
      for (Spreading& write : spreading_) follow(write);
      std::erase_if(spreading_, [](const Spreading& write) { return write.first_lacking == kNodes; });
    }
  }

  void follow(Spreading& write) {
    Place& next = write.first_lacking;
    while (next < kNodes && (!cluster_.is_up(next) || cluster_.node(next).read(ReadKv{write.key}))) ++next;
    if (next == kNodes) results_.times.push_back(cluster_.elapsed() - write.since);
  }

  std::uint64_t bytes_sent() const { return sum_of(Count::datagram_bytes_out) + sum_of(Count::stream_bytes_out); }
  std::uint64_t sum_of(Count count) const {
    std::uint64_t sum = 0;
    for (Place place = 0; place < kSurvivors; ++place) sum += cluster_.node(place).info().counters[count];
    return sum;
  }

  const Case case_;
  Results& results_;
  base::Rng rng_;
  SimulatedCluster cluster_;
  std::uint64_t writes_ = 0;
  std::vector<Spreading> spreading_;
};

void print_case(const Case& what) {
  Results results;
  for (std::uint64_t seed = 1; results.times.size() < kWritesMin; ++seed) Run(what, seed, results).measure();
  std::ranges::sort(results.times);
  const std::size_t writes = results.times.size();
  std::cout << R"({"rate": )" << what.writes_per_second << R"(, "loss": )" << what.loss_percent
            << R"(, "third_dies": )" << what.third_dies << R"(, "median_ms": )"
            << results.times[writes / 2] / milliseconds(1) << R"(, "p90_ms": )"
            << results.times[writes * 9 / 10] / milliseconds(1) << R"(, "bytes": )" << results.bytes / writes
            << R"(, "datagrams": )" << static_cast<double>(results.datagrams) / static_cast<double>(writes) << "}\n"
            << std::flush;
}

}  // namespace
}  // namespace hearsay::sim

int main() {
  for (const int rate : {3, 6, 10, 13, 20, 50}) {
    for (const bool third_dies : {false, true}) {
      for (const int loss_percent : {0, 10}) hearsay::sim::print_case({rate, loss_percent, third_dies});
    }
  }
}
