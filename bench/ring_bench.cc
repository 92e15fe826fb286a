// The owner of a key among a thousand members: the cost of a lookup, and of a change of the members.
#include <benchmark/benchmark.h>

#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/ring.h"

namespace hearsay {
namespace {

std::vector<Member> ring_members(std::int64_t count) {
  std::vector<Member> members(static_cast<std::size_t>(count));
  for (std::size_t i = 0; i < members.size(); ++i) members[i].name = "n" + std::to_string(i);
  return members;
}

// Uses random keys, so that the ring does not stay in the nearest cache.
void ring_owner(benchmark::State& state) {
  const RingMap map(ring_members(state.range(0)), {.slots = static_cast<std::uint32_t>(state.range(1))});
  base::Rng rng(1);
  std::string key = "user:0123456789abcdef";
  for (auto _ : state) {
    std::uint64_t drawn = rng.next();
    for (std::size_t i = 5; i < key.size(); ++i, drawn >>= 4) key[i] = "0123456789abcdef"[drawn & 15];
    benchmark::DoNotOptimize(map.owner(key));
  }
}
BENCHMARK(ring_owner)->ArgNames({"members", "slots"})->Args({10, 0})->Args({1000, 0})->Args({1000, 16384});

void ring_owners_of_three(benchmark::State& state) {
  const RingMap map(ring_members(state.range(0)), {.replicas = 3});
  base::Rng rng(1);
  for (auto _ : state) {
    const std::uint64_t drawn = rng.next();
    benchmark::DoNotOptimize(map.owners({reinterpret_cast<const char*>(&drawn), sizeof drawn}));
  }
}
BENCHMARK(ring_owners_of_three)->ArgName("members")->Arg(1000);

void ring_build(benchmark::State& state) {
  const MemberList members(std::make_shared<const std::vector<Member>>(ring_members(state.range(0))));
  for (auto _ : state) benchmark::DoNotOptimize(RingMap(members));
}
BENCHMARK(ring_build)->ArgName("members")->Arg(100)->Arg(1000)->Unit(benchmark::kMillisecond);

void ring_moved_by_a_newcomer(benchmark::State& state) {
  const RingMap before(ring_members(state.range(0)));
  const RingMap after(ring_members(state.range(0) + 1));
  for (auto _ : state) benchmark::DoNotOptimize(moved(before, after));
}
BENCHMARK(ring_moved_by_a_newcomer)->ArgName("members")->Arg(1000)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace hearsay
