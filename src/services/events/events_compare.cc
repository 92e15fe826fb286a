// The part of Events that finds what rumors have missed: asking for the clock, comparing, and exchanging lists.
#include <algorithm>

#include "services/events/events.h"
#include "wire/state.h"

namespace hearsay::services {

using component::Context;
using wire::HearsayType;

namespace {

constexpr unsigned kAskDoublingsMax = 3;
// Members of the first release do not answer, but may be upgraded.
constexpr Duration kAskOldMembersAgain = std::chrono::seconds(30);

bool may_one_answer(const Context& context) {
  return std::ranges::any_of(context.members.order(), [&](MemberId id) {
    const table::Row& row = context.members.row(id);
    return !context.members.is_self(id) && table::is_up(row.verdict) && !row.is_plain;
  });
}

// Invalid: no member has been heard.
MemberId last_heard_peer(const Context& context) {
  MemberId last;
  Time heard{};
  for (const MemberId id : context.members.nearby()) {
    const table::Row& row = context.members.row(id);
    if (row.last_contact <= heard || context.members.is_self(id) || !table::is_up(row.verdict) ||
        !component::speaks_hearsay(context, id))
      continue;
    last = id;
    heard = row.last_contact;
  }
  return last;
}

Duration compare_pause(const Context& context) {
  return std::min(kComparePause, 10 * context.config.swim.gossip_interval);
}

}  // namespace

LamportTime Events::oldest_time() const {
  return {clock_.reading().value - std::min(clock_.reading().value, kEventTimesMax)};
}

void Events::count_missed_before(Context& context, LamportTime time) {
  gaps_.skip_to(is_new_ ? time : since_);
  gaps_.give_up_before(context, time);
}

void Events::wake(const Context& context) {
  if (!knows_clock_ && tick_ != kNever) return;  // the clock is requested first, and the comparison follows
  quiet_ = 0;
  exchange_pause_ = kExchangePause;
  exchange_after_ = std::min(exchange_after_, context.after(kExchangePause));
  if (latest_ == kNever) latest_ = context.after(kCompareAtLatest);
  tick_ = std::min(latest_, context.after(compare_pause(context) + rng_.within(compare_pause(context))));
}

void Events::look_again(const Context& context) {
  if (!knows_clock_) return;  // the clock is requested first, and the comparison follows
  quiet_ = std::min(quiet_, kQuietMax - 1);
  tick_ = std::min(tick_, context.after(compare_pause(context)));
}

void Events::on_outcome(Context& context, const component::Outcome& outcome) {
  if (outcome.claim->kind == table::Claim::Kind::known) {
    knows_clock_ = true;  // this cluster has existed for long
    // Members that a peer has named come with a join, and that peer's clock follows.
    if (outcome.claim->evidence.heard_from == Address{}) is_new_ = false;
  }
  // The member may have missed events while it was cut off.
  if (knows_clock_ && recent_.size() > 0 && outcome.accepted() &&
      (outcome.what == MemberChange::What::joined || outcome.what == MemberChange::What::refuted ||
       outcome.what == MemberChange::What::restarted))
    wake(context);
  // The new member knows the clock, or also needs it.
  if (!knows_clock_ && outcome.accepted() && outcome.what == MemberChange::What::joined &&
      !context.members.is_self(outcome.member)) {
    quiet_ = 0;
    tick_ = std::min(tick_, context.now.steady);
  }
}

void Events::on_tick(Context& context) {
  latest_ = kNever;
  if (!pulls_.is_streaming(context.now.steady)) recent_.drop_overflow();
  if (knows_clock_) {
    tick_ = ++quiet_ < kQuietMax ? context.after(compare_pause(context) * (1 << quiet_)) : kNever;
    if (quiet_ > kQuietUntilMissed) count_missed_before(context, clock_.reading());
  } else {
    // It never gives up, because it would take the cluster's next event for one from before its join.
    quiet_ = std::min(quiet_ + 1, kAskDoublingsMax);
    const Duration pause = may_one_answer(context) ? kAskAgain * (1 << quiet_) : kAskOldMembersAgain;
    tick_ = context.members.up() > 1 ? context.after(pause) : kNever;
  }
  compare(context);
}

wire::EventView Events::view(const Context& context, bool asks) const {
  return {context.config.name, clock_.reading(), recent_.hash(), asks};
}

void Events::compare(Context& context) {
  pick_hearsay_peers(context, rng_, 1, picked_);
  if (picked_.empty()) return;
  compare_with(context, picked_[0]);
  // Where members come and go, most of those in a new member's table may have ended. Events would be skipped until
  // chance finds one that runs.
  const MemberId heard = knows_clock_ ? MemberId{} : last_heard_peer(context);
  if (heard.valid() && heard != picked_[0]) compare_with(context, heard);
}

void Events::compare_with(Context& context, MemberId peer) {
  if (context.members.is_far(peer)) pulls_.on_far_peer(peer);
  context.out.send_bare(component::peer_of(context.members, peer), view(context, !knows_clock_));
}

void Events::on_view(Context& context, MemberId sender, const wire::EventView& theirs) {
  if (context.members.is_far(sender)) pulls_.on_far_peer(sender);
  // The peer sees from the answer whether there is something to exchange.
  if (theirs.asks) return context.out.send_bare(component::peer_of(context.members, sender), view(context, false));
  if (theirs.hash != recent_.hash()) exchange(context, sender);
}

void Events::exchange(Context& context, MemberId peer) {
  if (exchange_.value != 0 || context.now.steady < exchange_after_) return;
  exchange_after_ = context.after(exchange_pause_);
  exchange_ = context.out.request(context.members.address(peer), context.after(context.config.swim.stream_timeout),
                                  wire::OnStream{list_of(recent_.all())});
}

bool Events::on_list(Context& context, const Origin& origin, const wire::SerfPushPull& list) {
  const bool ours = origin.answers_us();
  if (ours && hand_over_.on_answer(context, origin.stream)) return true;
  if (ours && direct_.on_stream_end(origin.stream)) return true;
  if (ours && pulls_.opened(origin.stream)) {
    pulls_.on_stream_end(origin.stream);
    merge(context, origin, list.event_time, list.events);
    return true;
  }
  if (ours && origin.stream != exchange_ && !fetches_.opened(origin.stream)) return false;
  const Bytes answer = ours ? Bytes() : list_of(recent_.all());  // before theirs are added
  const std::uint64_t before = recent_.version();
  merge(context, origin, list.event_time, list.events);
  if (ours) {
    if (recent_.version() == before) exchange_pause_ = std::min(2 * exchange_pause_, kExchangePauseMax);
    on_stream_end(context, origin.stream, {});
  } else {
    context.out.answer(origin.stream, wire::OnStream{answer});
  }
  return true;
}

bool Events::on_pull(Context& context, const Origin& origin, ByteView body) {
  const auto pull = wire::decode_event_pull(body);
  if (readable(context, pull) == nullptr || !origin.is_stream() || origin.answers_us()) return false;
  context.out.answer(origin.stream, wire::OnStream{list_of(recent_.answer(*pull, SIZE_MAX, kEventsBytesMax))});
  return true;
}

void Events::on_stream_end(Context& context, StreamId stream, const std::string& why) {
  hand_over_.on_stream_end(stream);
  direct_.on_stream_end(stream);
  if (fetches_.opened(stream)) {
    if (!fetches_.on_stream_end(context, stream)) look_again(context);
  } else if (pulls_.opened(stream)) {
    // Members of earlier releases neither answer a pull nor make one. An exchange serves both sides.
    if (const MemberId peer = pulls_.on_stream_end(stream); context.members.contains(peer)) exchange(context, peer);
  } else if (stream == exchange_) {
    exchange_ = {};
    if (!why.empty()) look_again(context);
  }
}

Bytes Events::list_of(std::vector<wire::SerfEvents> events) const {
  wire::SerfPushPull list;
  list.event_time = clock_.reading();
  list.events = std::move(events);
  return wire::inside(HearsayType::event_list, list);
}

}  // namespace hearsay::services
