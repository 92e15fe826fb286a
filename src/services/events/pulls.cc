#include "services/events/pulls.h"

#include <algorithm>

#include "services/events/recent.h"
#include "services/service.h"
#include "wire/encoded.h"
#include "wire/state.h"

namespace hearsay::services {

using component::Context;

namespace {

// A node pulls whenever a quarter of its list is new, so it has several chances for each event.
constexpr std::size_t kBytesBetweenPulls = kEventsBytesMax / 4;
// The usual comparisons are enough for events that take longer to fill that quarter.
constexpr Duration kStreamWithin = std::chrono::seconds(10);
// For the end of a stream, pulls continue with pauses that double.
constexpr Duration kFirstPullPause = std::chrono::seconds(1);
constexpr Duration kLastPullPause = std::chrono::seconds(8);
// Long enough for several push/pulls of a Serf agent.
constexpr Duration kStreamKeptFor = std::chrono::minutes(2);
// More than one, so that a peer that hangs does not hold up the next pull.
constexpr std::size_t kPullsMax = 4;

// If there are too many ids, it leaves out the oldest times.
wire::EventPull pull_for(const component::Seen& seen, LamportTime first) {
  wire::EventPull pull{first, {}};
  for (LamportTime time{first.value + kEventTimesMax}; time.value-- > first.value;) {
    const auto hashes = seen.identities_at(time);
    if (pull.seen.size() + hashes.size() > wire::EventPull::kIdsMax) {
      pull.first = {time.value + 1};
      break;
    }
    for (const std::uint64_t hash : hashes) pull.seen.push_back(wire::EventPull::id_of(time, hash));
  }
  return pull;
}

}  // namespace

void EventPulls::on_event(const Context& context, std::size_t bytes) {
  if (context.now.steady >= counted_until_) {
    new_bytes_ = 0;
    counted_until_ = context.after(kStreamWithin);
  }
  new_bytes_ += std::max(bytes + kEventExtraBytes, kSmallEventBytes);
  if (new_bytes_ < kBytesBetweenPulls) return;
  counted_until_ = {};
  streaming_until_ = context.after(kStreamKeptFor);
  pause_ = kFirstPullPause;
  due_ = context.now.steady;
}

void EventPulls::on_time(Context& context, base::Rng& rng, const component::Seen& seen, LamportTime first) {
  if (context.now.steady < due_) return;
  due_ = pause_ <= kLastPullPause ? context.after(pause_) : kNever;
  const bool has_stream_ended = pause_ > kFirstPullPause;
  pause_ *= 2;
  std::vector<MemberId> picked;
  broadcast::pick_peers(
      context.members, rng, 1, [&](MemberId id, const table::Row&) { return can_pull_from(context, id); }, picked);
  if (!picked.empty()) pull_from(context, picked[0], pull_for(seen, first));
  if (has_stream_ended && can_pull_from(context, far_peer_)) pull_from(context, far_peer_, pull_for(seen, first));
}

bool EventPulls::can_pull_from(const Context& context, MemberId peer) const {
  return context.members.contains(peer) && table::is_up(context.members.row(peer).verdict) &&
         component::speaks_hearsay(context, peer) && !std::ranges::contains(running_, peer, &Pull::peer);
}

void EventPulls::pull_from(Context& context, MemberId peer, const wire::EventPull& pull) {
  if (running_.size() >= kPullsMax) return;
  const Bytes message = wire::encoded(pull);
  const StreamId stream =
      context.out.request(context.members.address(peer), context.after(context.config.swim.stream_timeout),
                          wire::OnStream{ByteView(message).subspan(1)});
  running_.push_back({stream, peer});
}

bool EventPulls::opened(StreamId stream) const { return std::ranges::contains(running_, stream, &Pull::stream); }

MemberId EventPulls::on_stream_end(StreamId stream) {
  const auto pull = std::ranges::find(running_, stream, &Pull::stream);
  const MemberId peer = pull->peer;
  running_.erase(pull);
  return peer;
}

}  // namespace hearsay::services
