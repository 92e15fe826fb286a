#include "services/events/hand_over.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/listed.h"
#include "membership/broadcast/peer_picker.h"
#include "services/events/recent.h"
#include "services/service.h"
#include "wire/state.h"

namespace hearsay::services {

using component::Context;

namespace {

// A peer gets at most 800 packets a second.
constexpr Duration kHandOverStep = std::chrono::milliseconds(10);
constexpr unsigned kPacketsAStep = 8;
constexpr std::size_t kRumorHeirs = 6;
constexpr std::size_t kListHeirs = 3;
constexpr std::size_t kEventsNamed = 10;

std::string subject_of_event(LamportTime time) { return std::to_string(time.value); }

}  // namespace

Error HandOver::unconfirmed_events() const {
  std::vector<std::string_view> distinct;
  for (const std::string& name : names_) {
    if (!std::ranges::contains(distinct, name)) distinct.push_back(name);
  }
  return {Errc::timed_out,
          "no member has confirmed the last events that this node has fired or heard: " +
              base::listed(distinct, kEventsNamed),
          "look whether they have arrived (GET /v1/events), and fire them again at another member"};
}

void HandOver::on_event(const Context& context, std::string_view name) {
  if (context.now.steady >= fresh_until_) names_.clear();
  fresh_until_ = context.after(kEventFreshFor);
  if (names_.size() == kEventTimesMax) names_.pop_back();
  names_.emplace_front(name);
}

void HandOver::gossip(Context& context, LamportTime time, ByteView message) {
  if (gossiped_.size() >= kEventTimesMax) gossiped_.erase(gossiped_.begin());  // others would take it for old
  gossiped_.push_back(time);
  context.rumors.push_own(broadcast::RumorClass::user_event, broadcast::Audience::all, subject_of_event(time),
                          message);
}

void HandOver::on_offered(const Context& context) { large_until_ = context.after(kEventFreshFor); }

bool HandOver::is_needed(const Context& context) const {
  const bool has_others =
      context.members.up() + context.members.count(Status::failed) > 1 || is_still_joining(context);
  return context.now.steady < fresh_until_ && has_others;
}

void HandOver::begin(const Context& context, CommandId command, Duration timeout, Bytes list) {
  commands_.push_back(command);
  list_ = std::move(list);
  asked_.clear();
  streams_.clear();
  has_large_ = context.now.steady < large_until_;
  confirmed_ = false;
  due_ = context.now.steady;
  deadline_ = context.after(std::max(timeout, Duration{}));
}

bool HandOver::on_answer(const Context& context, StreamId stream) {
  if (std::erase(streams_, stream) == 0) return false;
  confirmed_ = true;
  due_ = context.now.steady;
  return true;
}

bool HandOver::send_rumors(Context& context, base::Rng& rng) {
  std::erase_if(gossiped_, [&](LamportTime time) {
    return !context.rumors.pending(broadcast::RumorClass::user_event, subject_of_event(time));
  });
  if (gossiped_.empty()) return false;
  std::vector<MemberId> peers;
  const auto may_hear = [](MemberId, const table::Row& row) { return table::is_up(row.verdict) && !row.refuses; };
  broadcast::pick_peers(context.members, rng, kRumorHeirs, may_hear, peers);
  // In a small cluster a rumor is sent only twice. So all peers get the same packet, and only the last one counts.
  for (unsigned packet = 0; packet < kPacketsAStep; ++packet) {
    for (const MemberId peer : peers)
      context.out.send_rumors(component::peer_of(context.members, peer), peer != peers.back());
  }
  return !peers.empty();
}

void HandOver::send_list(Context& context, base::Rng& rng) {
  const auto& members = context.members;
  const auto may_take = [&](MemberId id, const table::Row& row) {
    return table::is_up(row.verdict) && component::speaks_hearsay(context, id) && !members.is_unreachable(id) &&
           !std::ranges::contains(asked_, id);
  };
  std::vector<MemberId> peers;
  broadcast::pick_peers(members, rng, kListHeirs, may_take, peers);
  // Gateways have told other zones the small events.
  if (peers.empty() && has_large_)
    broadcast::pick_among(members.order(), members, rng, kListHeirs, may_take, peers);
  for (const MemberId peer : peers) {
    asked_.push_back(peer);
    streams_.push_back(context.out.request(members.address(peer), deadline_, wire::OnStream{list_}));
  }
}

void HandOver::on_time(Context& context, base::Rng& rng) {
  if (context.now.steady < due_) return;
  if (context.now.steady >= deadline_)
    return finish(context, confirmed_ ? std::nullopt : std::optional(unconfirmed_events()));
  due_ = std::min(deadline_, context.after(kHandOverStep));
  const bool gossips = send_rumors(context, rng);
  if (!confirmed_ && streams_.size() < kListHeirs) send_list(context, rng);
  if (gossips) return;
  if (confirmed_) return finish(context, std::nullopt);
  if (!streams_.empty() || (has_large_ && has_unprobed_member(context))) return;
  if (!asked_.empty() || context.members.up() == 1) return finish(context, unconfirmed_events());
  if (!has_large_) return finish(context, std::nullopt);
  finish(context,
         Error{Errc::too_large, "an event of this node does not fit into a packet, and no hearsay node is up",
               "Serf agents may lack it: fire it again with a smaller payload"});
}

void HandOver::finish(Context& context, const std::optional<Error>& error) {
  due_ = kNever;
  list_ = {};
  streams_.clear();
  for (const CommandId command : std::exchange(commands_, {})) {
    if (error) {
      refuse(context, command, *error);
    } else {
      done<HandOverEvents>(context, command, {});
    }
  }
}

}  // namespace hearsay::services
