// Gossip (SWIM section 4.1, memberlist state.go gossip). Every accepted change becomes a rumor; if it came as a
// message, it is passed on byte for byte. In every gossip interval a few random peers get a packet of rumors.
// Rumors also travel on pings and acks. While there are none, the timer sleeps; it resumes in its old rhythm.
//
// News does not wait for the next round: a part of its transmissions is made at once. That happens once in an
// interval, or twice under a steady load, and only while all rumors fit into a packet. So a flood of news is still
// sent at the pace of rounds. Rumors that are announced hold no news back, and count as news only on the node that
// has made the change. While a node announces, its rounds are shorter, and each goes to one peer.
#pragma once

#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"

namespace hearsay::swim {

class GossipRound {
 public:
  explicit GossipRound(base::Rng rng) : rng_(rng) {}

  void start(component::Context& context);
  void on_message(component::Context& context, const component::Origin& origin, const wire::Alive& alive);
  void on_message(component::Context& context, const component::Origin& origin, const wire::Suspect& suspect);
  void on_message(component::Context& context, const component::Origin& origin, const wire::Dead& dead);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_time(component::Context& context);
  // Call after each input: looks for news, and restarts the timer if there are rumors again.
  void maybe_wake(const component::Context& context);
  Time next_deadline() const { return first_of(at_once_, asleep_ ? kNever : tick_); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, tick_, asleep_, queued_, at_once_, next_at_once_, told_lately_);
  }

 private:
  void send_at_once(component::Context& context);
  void send_round(component::Context& context);

  base::Rng rng_;
  Time tick_ = kNever;
  bool asleep_ = false;
  std::uint64_t queued_ = 0;  // RumorQueue::queued() after the last input
  Time at_once_ = kNever;
  Time next_at_once_{};                // the earliest time
  std::vector<MemberId> told_lately_;  // the next round prefers other peers
  std::vector<MemberId> picked_;       // scratch
  Bytes encoded_;                      // scratch
};

}  // namespace hearsay::swim
