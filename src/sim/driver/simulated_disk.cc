#include "sim/driver/simulated_disk.h"

#include <utility>

namespace hearsay::sim {

void SimulatedDisk::write(const std::string& file, std::function<void()> store, std::function<void()> done) {
  auto& writes = waiting_[file];
  writes.push_back({std::move(store), {}});
  if (done) writes.back().done.push_back(std::move(done));
  if (writes.size() == 1) begin_write(file);
}

void SimulatedDisk::write_latest(const std::string& file, std::function<void()> store) {
  auto& writes = waiting_[file];
  if (writes.size() < 2) return write(file, std::move(store));
  writes.back().store = std::move(store);
}

void SimulatedDisk::when_written(const std::string& file, std::function<void()> done) {
  auto& writes = waiting_[file];
  if (writes.empty()) return cluster_.later(place_, {}, std::move(done));
  writes.back().done.push_back(std::move(done));
}

void SimulatedDisk::begin_write(const std::string& file) {
  cluster_.later(place_, rng_.within(2 * delay_), [this, file] {
    if (maybe_crash()) return;
    auto& writes = waiting_[file];
    const Write write = std::move(writes.front());
    writes.pop_front();
    write.store();
    if (maybe_crash()) return;
    for (const auto& done : write.done) cluster_.later(place_, std::chrono::milliseconds(1), done);
    if (!writes.empty()) begin_write(file);
  });
}

bool SimulatedDisk::maybe_crash() {
  if (!crash_ || !rng_.chance(0.3)) return false;
  std::exchange(crash_, nullptr)();
  return true;
}

void SimulatedDisk::end(bool in_order) {
  crash_ = nullptr;
  const auto unwritten = std::exchange(waiting_, {});
  if (!in_order) return;
  for (const auto& [file, writes] : unwritten) {
    for (const Write& write : writes) write.store();
  }
}

}  // namespace hearsay::sim
