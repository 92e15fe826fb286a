// The heartbeat protocol on one node: merging counters, answering a digest, sending the table, and memory per
// member. The node is complete, but its members exist only in its table.
#include <benchmark/benchmark.h>
#include <malloc.h>

#include <deque>
#include <string>
#include <vector>

#include "base/byte_io.h"
#include "base/check.h"
#include "sim/driver/simulated_cluster.h"
#include "wire/heartbeat.h"

namespace hearsay {
namespace {

constexpr std::size_t kEntriesPerPacket = 40;

class Table {
 public:
  explicit Table(std::size_t members) : members_(members), cluster_({}) {
    for (int i = 0; i < 2; ++i) {
      Config config = Config::of(Profile::lan);
      config.name = "node-0000" + std::to_string(i);
      config.family = Family::heartbeat;
      config.heartbeat.fanout = 1;
      config.heartbeat.interval = std::chrono::hours(1);  // the node starts no rounds
      config.limits.history_bytes_max = 4096;
      cluster_.add(config);
    }
    cluster_.command(0, Join{CommandId{1}, {to_string(cluster_.config(1).advertise)}});
    cluster_.run_for(std::chrono::seconds(5));
    now_ = cluster_.now(0);
    for (std::size_t i = 2; i < members; ++i) names_.push_back("node-" + std::to_string(10000 + i));
  }
  Node& node() { return cluster_.node(0); }
  void feed(ByteView bytes) { node().on_datagram(now_, cluster_.config(1).advertise, bytes); }
  // The address and tags of every member, as the second node would send them.
  void fill() {
    const std::uint8_t versions[] = {1, 5, 2, 2, 5, 5};
    for (std::size_t i = 0; i < names_.size(); i += 10) {
      wire::Heartbeat& message = begin(wire::HearsayType::beats);
      std::deque<Bytes> addresses;
      for (std::size_t k = i; k < std::min(i + 10, names_.size()); ++k) {
        const auto high = static_cast<std::uint8_t>(k >> 8);
        const auto& ip = addresses.emplace_back(Bytes{10, 1, high, static_cast<std::uint8_t>(k)});
        message.entries.push_back({names_[k], {1}, 1, 1, false, true, ip, 7946, versions, {}});
      }
      now_.steady += std::chrono::seconds(1);  // without keys, a member may introduce only so many each second
      feed(encoded());
    }
    CHECK(known() == members_);
  }
  // Counters of the next members in turn, each higher than the last time.
  const Bytes& counters(wire::HearsayType type) {
    wire::Heartbeat& message = begin(type);
    for (std::size_t i = 0; i < std::min(kEntriesPerPacket, names_.size()); ++i)
      message.entries.push_back({names_[(next_ + i) % names_.size()], {1}, ++beats_, 1});
    next_ += kEntriesPerPacket;
    return encoded();
  }
  const Bytes& plain(wire::HearsayType type) {
    begin(type);
    return encoded();
  }
  std::size_t sent_bytes() {
    std::size_t bytes = 0;
    for (const Action& action : node().actions()) {
      if (const auto* send = std::get_if<SendDatagram>(&action)) bytes += send->bytes.size();
    }
    return bytes;
  }
  std::size_t known() { return node().members().size(); }
  std::size_t members() const { return members_; }

 private:
  wire::Heartbeat& begin(wire::HearsayType type) {
    message_ = {};
    message_.type = type;
    message_.sender = cluster_.config(1).name;
    message_.generation = {1};
    message_.sequence = ++sequence_;
    return message_;
  }
  const Bytes& encoded() {
    bytes_.clear();
    base::ByteWriter out(bytes_);
    encode(out, message_);
    return bytes_;
  }

  std::size_t members_;
  sim::SimulatedCluster cluster_;
  Now now_;
  std::vector<std::string> names_;
  wire::Heartbeat message_;
  Bytes bytes_;
  std::uint64_t sequence_ = std::uint64_t{1} << 50;  // above the second node's own, which come from its clock
  std::uint64_t beats_ = 1;
  std::size_t next_ = 0;
};

// Large blocks are mapped, and counted apart.
std::size_t allocated_bytes() { return mallinfo2().uordblks + mallinfo2().hblkhd; }

// Encodes and merges a packet with 40 higher counters.
void counters_merge(benchmark::State& state) {
  Table table(static_cast<std::size_t>(state.range(0)));
  table.fill();
  for (auto _ : state) table.feed(table.counters(wire::HearsayType::beats));
  state.counters["per_entry"] =
      benchmark::Counter(static_cast<double>(kEntriesPerPacket),
                         benchmark::Counter::kIsIterationInvariantRate | benchmark::Counter::kInvert);
}
// The same with a digest (SYN), and with the answer (ACK).
void digest_answer(benchmark::State& state) {
  Table table(static_cast<std::size_t>(state.range(0)));
  table.fill();
  std::size_t bytes = 0;
  for (auto _ : state) {
    table.feed(table.counters(wire::HearsayType::syn));
    bytes = table.sent_bytes();
  }
  state.counters["bytes"] = static_cast<double>(bytes);
}
// Answers a pull with the whole table.
void table_tell(benchmark::State& state) {
  Table table(static_cast<std::size_t>(state.range(0)));
  table.fill();
  std::size_t bytes = 0;
  for (auto _ : state) {
    table.feed(table.plain(wire::HearsayType::pull));
    bytes = table.sent_bytes();
  }
  state.counters["bytes"] = static_cast<double>(bytes);
  state.counters["per_entry"] =
      benchmark::Counter(static_cast<double>(table.members()),
                         benchmark::Counter::kIsIterationInvariantRate | benchmark::Counter::kInvert);
}
// Adds a member with its facts, and measures the memory that it takes: row, name, address, counters, times.
void member_memory(benchmark::State& state) {
  double bytes = 0;
  for (auto _ : state) {
    Table table(static_cast<std::size_t>(state.range(0)));
    const auto before = allocated_bytes();
    table.fill();
    bytes = static_cast<double>(allocated_bytes() - before) / static_cast<double>(table.known() - 2);
  }
  state.counters["bytes_per_member"] = bytes;
}
BENCHMARK(counters_merge)->Arg(100)->Arg(1000);
BENCHMARK(digest_answer)->Arg(100)->Arg(1000);
BENCHMARK(table_tell)->Arg(100)->Arg(1000);
BENCHMARK(member_memory)->Arg(1000)->Arg(10000)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace hearsay
