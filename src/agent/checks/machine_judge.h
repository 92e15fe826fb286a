// Judges the figures of a machine: pure functions, without clock or system.
//
// What is bad for a moment, or normal while people compile or copy files, is no error. To get better takes a fifth
// more than not getting worse, so that nothing alternates around a limit.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <string>

#include "agent/checks/probe.h"
#include "hearsay/time.h"

namespace hearsay::agent {

struct DiskFigures {
  std::string error;  // why the system does not tell the rest; empty: it does
  bool read_only = false;
  std::uint64_t bytes = 0;  // 0: this file system has no size
  std::uint64_t bytes_free = 0;
  std::uint64_t inodes = 0;  // 0: it makes them as needed
  std::uint64_t inodes_free = 0;
};
// `before`: what it was judged last.
Probed judge_disk(const DiskFigures& disk, Health before);

struct MemoryFigures {
  std::uint64_t bytes = 0;  // of the machine or, if that is closer to its end, of a control group; 0: not known
  std::uint64_t bytes_available = 0;
  bool is_group = false;
};
Probed judge_memory(const MemoryFigures& memory, Health before);

struct LoadFigures {
  double average = 0;  // programs that run or want to, over five minutes
  unsigned processors = 1;
  std::optional<double> waiting_percent{};  // the time in which one of them had to wait (/proc/pressure/cpu)
};
// Never critical. A compiler on all processors already makes others wait all the time, so that alone is no error.
Probed judge_load(const LoadFigures& load, Health before);

// Takes another health only after it was found twice in a row.
class SteadyHealth {
 public:
  const Probed& take(Probed found);

 private:
  std::optional<Probed> now_;
  Health candidate_ = Health::passing;
};

// Whether the agent gets to run: how late its timer was, told each second.
class TimerDelays {
 public:
  Probed on_beat(Duration late);

 private:
  std::bitset<60> late_;
  bool warns_ = false;
};

// Finds jumps of the clock against the steady time.
class ClockJumps {
 public:
  Probed look(const Now& now);

 private:
  std::optional<Now> before_;
  Duration jump_{};
  std::optional<Time> warns_until_;
};

}  // namespace hearsay::agent
