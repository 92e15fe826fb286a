// Fetches events that are larger than a packet. A rumor offers such an event. A node that lacks it requests it on a
// stream from the sender of the rumor, and then offers it, too. So each node sends it to only a few others.
#pragma once

#include <vector>

#include "membership/component/context.h"
#include "wire/events.h"

namespace hearsay::services {

// Limits for wanted events, for simultaneous requests, and for the known holders of an event. What is lost because
// of them is found when nodes compare their events.
inline constexpr std::size_t kWantedMax = 64;
inline constexpr std::size_t kFetchesMax = 4;
inline constexpr std::size_t kFetchHoldersMax = 4;
// Limit for wanted events that the same member offers. Each member gets one request at a time.
inline constexpr std::size_t kWantedOfOneMax = 16;

class Fetches {
 public:
  // REQUIRES: this node lacks the event.
  void on_offer(component::Context& context, const Address& holder, const wire::EventName& event);
  // The event has arrived, in this or another way.
  void on_event(component::Context& context, LamportTime time, std::uint64_t hash);
  // A stream of ours has ended. False: it did not bring its event, and no other holder is known. REQUIRES: it was
  // opened here.
  bool on_stream_end(component::Context& context, StreamId stream);
  bool opened(StreamId stream) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(wanted_);
  }

 private:
  struct Wanted {
    wire::EventName event;
    std::vector<Address> holders;  // not asked yet
    StreamId stream{};
    Address from{};  // the holder at the other end of the stream
    template <class Archive>
    void fields(Archive& archive) {
      archive(event.time, event.hash, stream);
    }
  };
  void fetch(component::Context& context);
  bool is_busy(const Address& holder) const;

  std::vector<Wanted> wanted_;
};

}  // namespace hearsay::services
