// Passes on the events that a node has fired or heard lately, when it is about to end (HandOverEvents).
//
// Their rumors are sent now, without waiting for gossip rounds; Serf agents get them only in this way. Hearsay
// nodes also get the list of recent events on a stream. It has the large events, too, and its answer is a
// confirmation.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "hearsay/events.h"
#include "membership/component/context.h"

namespace hearsay::services {

// After this time, comparisons have passed on an event that rumors missed.
inline constexpr Duration kEventFreshFor = std::chrono::seconds(30);

class HandOver {
 public:
  // Gossips an event of this node, and notes that.
  void gossip(component::Context& context, LamportTime time, ByteView message);
  // This node has fired or heard an event. The node that has sent it may have ended since, and rely on this one.
  void on_event(const component::Context& context, std::string_view name);
  // This node has fired an event that does not fit into a packet.
  void on_offered(const component::Context& context);

  bool is_needed(const component::Context& context) const;
  // `list`: the message with all recent events.
  void begin(const component::Context& context, CommandId command, Duration timeout, Bytes list);
  // False: the stream is not one of the hand-over.
  bool on_answer(const component::Context& context, StreamId stream);
  void on_stream_end(StreamId stream) { std::erase(streams_, stream); }
  void on_time(component::Context& context, base::Rng& rng);
  Time next_deadline() const { return due_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(fresh_until_, large_until_, due_, deadline_, confirmed_);
  }

 private:
  // False: none is left to send, or nobody to send it to.
  bool send_rumors(component::Context& context, base::Rng& rng);
  void send_list(component::Context& context, base::Rng& rng);
  Error unconfirmed_events() const;
  void finish(component::Context& context, const std::optional<Error>& error);

  Time fresh_until_{};                 // of the last event
  std::deque<std::string> names_;      // of the last events, the latest first
  Time large_until_{};                 // of our last large one
  std::vector<LamportTime> gossiped_;  // our events whose rumors may still wait

  std::vector<CommandId> commands_;
  Bytes list_;
  std::vector<MemberId> asked_;  // each gets the list once
  std::vector<StreamId> streams_;
  bool has_large_ = false;
  bool confirmed_ = false;
  Time due_ = kNever;
  Time deadline_ = kNever;
};

}  // namespace hearsay::services
