// The join of the heartbeat protocol: over a stream, a node says who it is and gets the whole table. The peer
// refuses an address that another member has, a generation that is too high to believe, and an interval that does
// not fit ours. Its answer gives the reason. It also tells the newcomer what is known of itself, so that a node
// that lost its disk begins above its earlier generations.
#pragma once

#include <string>

#include "membership/heartbeat/heartbeat_table.h"

namespace hearsay::heartbeat {

// Intervals may differ by this factor. Beyond it, one node's usual silence is a failure to the other.
inline constexpr int kIntervalRatioMax = 4;

class JoinRequest final : public component::Introduction, public component::Reception {
 public:
  explicit JoinRequest(HeartbeatTable& heartbeats) : heartbeats_(&heartbeats) {}

  // Answers name these (join/absentees).
  void tell_absent(component::AbsentMembers absent) { absent_ = std::move(absent); }
  StreamId introduce(component::Context& context, const Address& peer, std::string_view node) override;
  StreamId ask_for(component::Context& context, const Address& peer, std::string_view node, SeqNo number,
                   Time deadline) override;
  void readmit(component::Context& context, const table::AliveClaim& newcomer, Incarnation held) override;
  void welcome(component::Context& context, StreamId stream, std::string_view newcomer) override;
  // Returns false if the sender may not join. It has been told why.
  bool accepts(component::Context& context, const component::Origin& origin, const wire::Heartbeat& look) const;
  // REQUIRES: accepts(context, origin, look)
  void on_request(component::Context& context, const component::Origin& origin, const wire::Heartbeat& look);
  void on_answer(component::Context& context, const component::Origin& origin, const wire::Heartbeat& reply);

 private:
  StreamId ask(component::Context& context, const Address& peer, std::string_view node, Time deadline);
  // Why the sender may not join; empty if it may.
  std::string objection(component::Context& context, const component::Origin& origin,
                        const wire::Heartbeat& look) const;

  HeartbeatTable* heartbeats_;
  component::AbsentMembers absent_;
};

}  // namespace hearsay::heartbeat
