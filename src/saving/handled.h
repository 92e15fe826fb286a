// Lets the application get each event and each query at most once, across restarts and crashes.
//
// A notice of either is recorded, and held back until the record is on the disk. One write covers all notices that
// came during the previous write. After a restart, other members send recent events again and repeat their queries;
// those in the record are removed here. Lamport times cannot replace the record, because they do not tell what a
// member missed while it was cut off.
//
// The answer to FireEvent waits for the disk, too. Otherwise the next run could give an equal event the same time,
// and all members would take it for a copy.
#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <vector>

#include "hearsay/node.h"
#include "saving/saved.h"

namespace hearsay::saving {

// Notices wait for a write for at most this many steps. A pause of the process uses up only one of them.
inline constexpr Duration kDiskWaitStep = std::chrono::milliseconds(500);
inline constexpr unsigned kDiskWaitSteps = 6;
// If more notices wait, the oldest is passed on.
inline constexpr std::size_t kHeldMax = 2048;

// What the driver must pass on now, in this order.
struct Released {
  std::vector<Notice> notices;    // to the application
  std::vector<Command> commands;  // to the node
};

class Handled {
 public:
  Handled() = default;
  explicit Handled(const SavedEvents& last);

  // False: the application must not get this notice now.
  bool admit(const Notice& notice);
  // Events that the application has not got yet are left to the next run, and so are all later ones.
  void stop();
  bool is_stopped() const { return is_stopped_; }

  // Whether notices wait for a write that has not begun, and may begin now.
  bool wants_write() const;
  // The record for the write with this number, which begins now. Numbers grow. `clock`: of the node's events.
  SavedEvents take(Time now, std::uint64_t write, EventProgress progress, LamportTime clock);
  // This write and all earlier ones have ended, or failed.
  void on_written(std::uint64_t write);

  // When to call release(); a time in the past: now.
  Time next_deadline() const;
  Released release(Time now);

 private:
  struct Held {
    Notice notice;
    std::uint64_t write = 0;  // the one that has its record; 0: it has not begun
  };
  void leave_to_next_run(const UserEvent& event);
  bool is_written(const Held& held) const { return held.write != 0 && held.write <= written_; }

  LamportTime since_{};       // events_ is complete from this time on
  std::set<EventId> events_;  // passed on, held, or coalesced
  std::deque<std::uint64_t> queries_;
  // The record of earlier runs. Within this run, the node itself drops copies.
  std::set<EventId> earlier_events_;
  std::set<std::uint64_t> earlier_queries_;
  std::deque<Held> held_;
  std::vector<UserEvent> left_;  // for the next run
  std::vector<Command> commands_;
  std::uint64_t awaited_ = 0;  // the write that notices wait for
  std::uint64_t written_ = 0;
  unsigned steps_ = 0;  // of the wait for awaited_
  Time step_ends_ = kNever;
  bool is_stopped_ = false;
};

}  // namespace hearsay::saving
