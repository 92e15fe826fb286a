#include "services/events/direct_sender.h"

#include <algorithm>

#include "membership/component/packing.h"
#include "services/events/recent.h"

namespace hearsay::services {

using component::Context;

namespace {

constexpr Duration kGossipForPacket = std::chrono::seconds(1);
// Serf repairs a missed event within 30 s, so more than 512 in that time are a stream, however small they are.
constexpr Duration kGossipForEventMin = kGossipForPacket / 8;
constexpr Duration kStreamBacklog = 2 * kGossipForPacket;

// 4,000 packets a second for all members, and 400 different ones for each, so that no socket's buffer overflows.
constexpr Duration kDirectStep = std::chrono::milliseconds(20);
constexpr std::size_t kDirectPacketsPerStep = 80;
constexpr std::size_t kDirectPacketsPerStepAndMember = 8;

// Serf agents and earlier releases do not pull a lost packet in time. Gossip makes up for it the less, the smaller
// the zone is.
std::size_t direct_copies(std::size_t members) { return members < 10 ? 3 : members < 100 ? 2 : 1; }

bool is_offer(const Bytes& message) { return message[1] == wire::kHearsayUserType; }

}  // namespace

void DirectSender::measure_load(const Context& context, std::size_t bytes) {
  if (due_ == kNever && context.now.steady >= drained_at_) drop_first(messages_.size());
  const Duration for_bytes = kGossipForPacket *
                             static_cast<Duration::rep>(std::min(bytes, context.rumors.message_bytes_max())) /
                             static_cast<Duration::rep>(context.rumors.message_bytes_max());
  // The limit ends a stream soon after a burst of any size.
  drained_at_ = std::min(later(std::max(drained_at_, context.now.steady), std::max(for_bytes, kGossipForEventMin)),
                         context.after(2 * kStreamBacklog));
  send_if_stream(context);
}

void DirectSender::add(const Context& context, LamportTime time, ByteView message) {
  if (context.rumors.may_announce_events()) return;
  // Before a stream begins, gossip has carried all but the last few.
  if (due_ == kNever && messages_.size() >= std::size_t{kStreamBacklog / kGossipForEventMin}) drop_first(1);
  // Only a gateway gets here, because it cannot slow down the members of other zones.
  if (messages_.size() >= kEventTimesMax) return context.counters.add(Count::dropped_rumor_limit);
  messages_.push_back(to_bytes(message));
  times_.push_back(time);
  send_if_stream(context);
}

void DirectSender::add_offer(const Context& context, LamportTime time, ByteView offer) {
  // In a larger zone, gossip repeats it often enough, and not all members should fetch the event from this one.
  constexpr std::size_t kMembersMax = 99;
  if (context.members.near_up() <= kMembersMax) return add(context, time, offer);
  // Serf agents understand no offers, so they need a round. If packets wait, their round will include this event.
  if (!context.rumors.may_announce_events() && is_stream(context) && due_ == kNever)
    repairs_.on_sent(context, time);
}

bool DirectSender::is_stream(const Context& context) const { return drained_at_ > context.after(kStreamBacklog); }

void DirectSender::send_if_stream(const Context& context) {
  if (due_ == kNever && !messages_.empty() && is_stream(context)) due_ = context.after(kDirectStep);
}

std::uint64_t DirectSender::lag(Time now, LamportTime clock) const {
  return std::max(due_ == kNever ? 0 : clock.value - times_.front().value, repairs_.lag(now, clock));
}

void DirectSender::on_time(Context& context, const RecentEvents& recent, LamportTime clock) {
  repairs_.on_time(context, recent, clock);
  second_offers_.on_time(context);
  if (context.now.steady < due_) return;
  std::size_t budget = kDirectPacketsPerStep;
  for (std::size_t packet = 0; packet < kDirectPacketsPerStepAndMember && !messages_.empty(); ++packet) {
    if (recipients_.empty()) begin_packet(context);
    for (; !recipients_.empty() && budget > 0; recipients_.pop_back(), --budget) {
      if (takes_direct_events(context.members, recipients_.back())) send_packet(context, recipients_.back());
    }
    if (!recipients_.empty()) break;
    repairs_.on_sent(context, times_[in_packet_ - 1]);
    drop_first(in_packet_);
  }
  due_ = messages_.empty() ? kNever : context.after(kDirectStep);
}

void DirectSender::begin_packet(const Context& context) {
  in_packet_ = component::count_for_one_packet(context, std::span<const Bytes>(messages_));
  for (const Bytes& message : std::span(messages_).first(in_packet_)) {
    if (is_offer(message)) second_offers_.add(context, message);
  }
  for (std::size_t copy = 0; copy < direct_copies(context.members.near_up()); ++copy) {
    for (const MemberId id : context.members.nearby()) {
      if (takes_direct_events(context.members, id)) recipients_.push_back(id);
    }
  }
}

void DirectSender::send_packet(Context& context, MemberId recipient) const {
  const component::Peer peer = component::peer_of(context.members, recipient);
  std::vector<ByteView> packet;
  for (const Bytes& message : std::span(messages_).first(in_packet_)) {
    if (!is_offer(message) || peer.audience == broadcast::Audience::hearsay) packet.emplace_back(message);
  }
  if (!packet.empty()) context.out.send_encoded(peer, std::span<const ByteView>(packet));
}

void DirectSender::drop_first(std::size_t events) {
  messages_.erase(messages_.begin(), messages_.begin() + static_cast<std::ptrdiff_t>(events));
  times_.erase(times_.begin(), times_.begin() + static_cast<std::ptrdiff_t>(events));
}

}  // namespace hearsay::services
