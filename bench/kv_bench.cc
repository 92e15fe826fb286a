// The shared configuration with a million entries: the cost of a write, and how two members find the few entries in
// which they differ. That runs under virtual time: bytes and round trips are exact, and the measured time is that
// of both members' processors.
#include <benchmark/benchmark.h>

#include <cmath>

#include "hearsay/kv.h"
#include "sim/driver/simulated_cluster.h"
#include "wire/kv.h"

namespace hearsay {
namespace {

using std::chrono::milliseconds;

constexpr int kEntries = 1'000'000;

std::string key_of(int number) { return "app/service-" + std::to_string(number); }

struct Twins {
  Twins() {
    cluster.on_notice = [this](sim::Place, const Notice& notice) {
      const auto* done = std::get_if<CommandDone>(&notice.body);
      const auto* answer = done == nullptr ? nullptr : std::any_cast<KvRepair>(&done->answer);
      if (answer != nullptr) found = *answer;
    };
    Config config = Config::of(Profile::lan);
    const auto known = sim::members_of(config, 2);
    auto kept = std::make_shared<KvToKeep>();
    for (int i = 0; i < kEntries; ++i)
      kept->entries.push_back(
          {key_of(i), "value " + std::to_string(i), {static_cast<std::uint64_t>(i + 1) << 16, "n9", 1}});
    kept->known.push_back({"n9", 1, std::uint64_t{kEntries} << 16, {}});
    for (const char* name : {"n0", "n1"}) {
      config.name = name;
      const auto place = cluster.add(config, known);
      cluster.command(place, Ask(CommandId{}, RestoreKv{kept}));
    }
    cluster.run_for(milliseconds(100));
  }
  void write(int number) {
    const std::string value = std::to_string(++writes);
    payload += wire::encoded_bytes(wire::KvRecord{.key = key_of(number), .value = value, .writer = "n0"});
    cluster.command(0, Ask(CommandId{}, WriteKv{{{key_of(number), value, {}, {}}}}));
  }
  sim::SimulatedCluster cluster{sim::SimulatedCluster::Options{}};
  std::optional<KvRepair> found;
  int writes = 1'000'000;
  std::size_t payload = 0;  // bytes written since the last repair
};

Twins& twins() {
  static Twins twins;
  return twins;
}

// Expected bytes for a Merkle tree with 16 children per node and 8-byte hashes, down to ranges of about 16 entries.
double formula(double differences) {
  double sum = 0;
  for (int level = 0; level < 5; ++level) {
    const double ranges = std::pow(16.0, level);
    sum += 16 * 8 * ranges * (1 - std::pow(1 - 1 / ranges, differences));
  }
  return sum;
}

void repair(benchmark::State& state, RepairBy by) {
  Twins& both = twins();
  const auto differences = static_cast<int>(state.range(0));
  for (auto _ : state) {
    state.PauseTiming();
    Config config = both.cluster.config(1);
    config.kv.repair_by = by;
    both.cluster.command(1, Reconfigure{CommandId{}, config});
    both.cluster.network().block(0, 1);
    both.cluster.network().block(1, 0);
    both.payload = 0;
    for (int i = 0; i < differences; ++i) both.write(static_cast<int>(std::int64_t{i} * 7'919 % kEntries));
    both.cluster.run_for(milliseconds(1));
    both.cluster.network().heal();
    both.found.reset();
    state.ResumeTiming();
    both.cluster.command(1, Ask(CommandId{1}, RepairKv{"n0"}));
    while (!both.found) both.cluster.run_for(milliseconds(1));
  }
  const auto bytes = static_cast<double>(both.found->bytes - both.payload);
  state.counters["found"] = static_cast<double>(both.found->received);
  state.counters["bytes"] = bytes;
  state.counters["round_trips"] = both.found->round_trips;
  if (by == RepairBy::tree && differences > 0) state.counters["of_formula"] = bytes / formula(differences);
}
void kv_repair_by_sketch(benchmark::State& state) { repair(state, RepairBy::sketch); }
void kv_repair_by_tree(benchmark::State& state) { repair(state, RepairBy::tree); }
BENCHMARK(kv_repair_by_sketch)
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond)
    ->Arg(0)
    ->RangeMultiplier(10)
    ->Range(1, 10'000);
BENCHMARK(kv_repair_by_tree)
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond)
    ->Arg(0)
    ->RangeMultiplier(10)
    ->Range(1, 10'000);

void kv_write(benchmark::State& state) {
  Twins& both = twins();
  int number = 0;
  for (auto _ : state) both.write((number += 7'919) % kEntries);
}
BENCHMARK(kv_write);

void kv_read(benchmark::State& state) {
  const Node& node = twins().cluster.node(0);
  int number = 0;
  for (auto _ : state) benchmark::DoNotOptimize(node.read(ReadKv{key_of((number += 7'919) % kEntries)}));
}
BENCHMARK(kv_read);

}  // namespace
}  // namespace hearsay
