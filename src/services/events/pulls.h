// Repairs a stream of events. While events keep coming, the lists of two members always differ, and forget quickly.
// So a node tells a random peer the ids of the events that it has seen, and gets only the others.
#pragma once

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/component/seen.h"
#include "wire/events.h"

namespace hearsay::services {

class EventPulls {
 public:
  // Call it for each new event, with the bytes of its name and payload.
  void on_event(const component::Context& context, std::size_t bytes);
  // This node compares its events with that member of another zone. After a short cut, all of our zone may lack
  // what no longer fits into a list, so the pulls at the end of a stream go there, too.
  void on_far_peer(MemberId peer) { far_peer_ = peer; }
  // Whether peers may still pull the events of a stream.
  bool is_streaming(Time now) const { return now < streaming_until_; }

  // Pulls events from this time on, if that is due.
  void on_time(component::Context& context, base::Rng& rng, const component::Seen& seen, LamportTime first);
  Time next_deadline() const { return due_; }

  bool opened(StreamId stream) const;
  // Returns the peer. REQUIRES: it was opened here.
  MemberId on_stream_end(StreamId stream);

  template <class Archive>
  void fields(Archive& archive) {
    archive(new_bytes_, counted_until_, streaming_until_, pause_, due_);
  }

 private:
  struct Pull {
    StreamId stream;
    MemberId peer;
  };
  bool can_pull_from(const component::Context& context, MemberId peer) const;
  void pull_from(component::Context& context, MemberId peer, const wire::EventPull& pull);

  std::vector<Pull> running_;
  MemberId far_peer_;
  std::size_t new_bytes_ = 0;  // since the last pull that they caused
  Time counted_until_{};       // then they are too old to belong to a stream
  Time streaming_until_{};
  Duration pause_{};
  Time due_ = kNever;
};

}  // namespace hearsay::services
