// The data directory of a simulated agent. Each write takes a while, and is all or nothing. The process is told
// later still, so it can end before a write, and between a write and its answer. What was not written by then is
// lost. Writes to one file keep their order; different files do not wait for each other.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/voting.h"
#include "saving/saved.h"
#include "sim/driver/kv_disk.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {

// What has reached the disk.
struct DataDirectory {
  std::optional<saving::SavedState> state;
  std::optional<saving::SavedKeys> keys;
  KvDisk kv;
  std::optional<KeptVote> vote;
  std::optional<Bytes> identity;
};

class SimulatedDisk {
 public:
  // A write takes `delay` on average.
  SimulatedDisk(SimulatedCluster& cluster, Place place, Duration delay, base::Rng rng)
      : cluster_(cluster), place_(place), delay_(delay), rng_(rng) {}

  DataDirectory directory;

  // Calls `store` when the write reaches the disk, and then `done`.
  void write(const std::string& file, std::function<void()> store, std::function<void()> done = {});
  // The same, but it replaces a write of that file that has not begun.
  void write_latest(const std::string& file, std::function<void()> store);
  // Calls `done` after all present writes of this file.
  void when_written(const std::string& file, std::function<void()> done);

  // Calls `crash` during one of the next writes: just before it reaches the disk, or just after. Null: no more.
  void crash_at_write(std::function<void()> crash) { crash_ = std::move(crash); }
  // The process ends. In order, it first waits for its writes.
  void end(bool in_order);

 private:
  struct Write {
    std::function<void()> store;
    std::vector<std::function<void()>> done;
  };
  void begin_write(const std::string& file);
  // Returns true if the process has crashed.
  bool maybe_crash();

  SimulatedCluster& cluster_;
  Place place_;
  Duration delay_;
  base::Rng rng_;
  std::map<std::string, std::deque<Write>> waiting_;  // by file; the first one has begun
  std::function<void()> crash_;
};

}  // namespace hearsay::sim
