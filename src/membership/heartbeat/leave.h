// Leaving ends the generation. A few peers are told in each of a few rounds, and pass it on. They are also asked
// for an echo; until one has come, there are more rounds.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "membership/component/leavers.h"
#include "membership/heartbeat/heartbeat_table.h"
#include "membership/heartbeat/peer_choice.h"

namespace hearsay::heartbeat {

inline constexpr unsigned kLeaveRounds = 4;
inline constexpr unsigned kLeaveRoundsMax = 20;
inline constexpr std::size_t kLeaveFanoutMin = 3;
// A node that knows nobody waits so long for the answer to a join. That join has told others that it is alive.
inline constexpr Duration kLeaveJoinWait = std::chrono::seconds(1);

class Leave {
 public:
  Leave(base::Rng rng, HeartbeatTable& heartbeats, std::function<bool()> is_joining)
      : rng_(rng), heartbeats_(&heartbeats), is_joining_(std::move(is_joining)) {}

  void on_command(component::Context& context, CommandId command);
  bool running() const { return next_ != kNever; }
  void on_time(component::Context& context);
  Time next_deadline() const { return next_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, next_, awaits_join_until_, rounds_, leavers_);
  }

 private:
  base::Rng rng_;
  HeartbeatTable* heartbeats_;
  std::function<bool()> is_joining_;
  Time next_ = kNever;
  Time awaits_join_until_{};
  unsigned rounds_ = 0;
  component::Leavers leavers_;
  PeerCycle cycle_;
  std::vector<MemberId> picked_;  // scratch
};

}  // namespace hearsay::heartbeat
