// Sends a stream of events straight to each member of the zone, if they cannot be announced: beside Serf agents and
// earlier releases, and in the heartbeat protocol.
//
// Plain gossip passes on about one packet of events a second, and members drop an event once 512 later ones have
// come. So the member that fires a stream, or brings it into its zone, does not rely on others. Lost packets
// are made up for by repair_rounds.h, and by gossip and comparisons, which continue.
#pragma once

#include <vector>

#include "membership/component/context.h"
#include "services/events/repair_rounds.h"
#include "services/events/second_offers.h"

namespace hearsay::services {

class DirectSender {
 public:
  // Call it for each new event of any member.
  void measure_load(const component::Context& context, std::size_t bytes);
  // This node is responsible for the event that was measured last. It is sent if it turns out to be in a stream.
  void add(const component::Context& context, LamportTime time, ByteView message);
  // The same for the offer of an event that is larger than a packet.
  void add_offer(const component::Context& context, LamportTime time, ByteView offer);
  // How far the clock has moved on since the oldest event that some members have not been sent, or only in a
  // packet.
  std::uint64_t lag(Time now, LamportTime clock) const;

  void on_time(component::Context& context, const RecentEvents& recent, LamportTime clock);
  // False: the stream is not one of this sender's.
  bool on_stream_end(StreamId stream) { return repairs_.on_stream_end(stream); }
  Time next_deadline() const { return first_of(due_, second_offers_.next_deadline(), repairs_.next_deadline()); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(times_, in_packet_, drained_at_, due_);
  }

 private:
  bool is_stream(const component::Context& context) const;
  void send_if_stream(const component::Context& context);
  void begin_packet(const component::Context& context);
  void send_packet(component::Context& context, MemberId recipient) const;
  void drop_first(std::size_t events);

  std::vector<Bytes> messages_;       // the oldest first
  std::vector<LamportTime> times_;    // of these messages
  std::size_t in_packet_ = 0;         // how many of them are being sent
  std::vector<MemberId> recipients_;  // that still lack that packet
  Time drained_at_{};                 // when plain gossip will have carried all events so far
  Time due_ = kNever;
  SecondOffers second_offers_;
  RepairRounds repairs_;
};

}  // namespace hearsay::services
