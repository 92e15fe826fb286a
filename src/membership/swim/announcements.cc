#include "membership/swim/announcements.h"

#include <algorithm>

#include "membership/component/packing.h"

namespace hearsay::swim {

using component::Context;
using component::Origin;

namespace {

// A rumor is known for between one and two such times after its last announcement. Others announce it for less.
constexpr int kAgeIntervals = 25;
// Of one rumor. More would bring it twice on a slow link, and fewer would make a lost packet cost more time.
constexpr int kRequestsPerInterval = 4;

// Otherwise a stranger could direct large answers at any address.
bool is_from_member(Context& context, const Origin& origin) {
  const bool is_member = !origin.is_stream() && component::vouches(context, origin);
  if (!is_member) context.counters.add(Count::dropped_unexpected);
  return is_member;
}

component::Peer peer_at(const Origin& origin) { return {origin.from, true, broadcast::Audience::hearsay}; }

bool gets_gossip(const table::MemberTable& members, MemberId id) {
  return members.contains(id) && table::is_up(members.row(id).verdict) && !members.is_far(id);
}

// An announcement lists all that its sender has heard lately. So the sender lacks a fresh rumor that is not listed.
void add_unannounced(const Context& context, const wire::RumorAnnouncement& announcement,
                     std::vector<ByteView>& reply) {
  if (announcement.ids.size() > kCompleteIdsMax) return;
  std::vector<wire::MessageId> listed = announcement.ids;
  std::ranges::sort(listed);
  // The sender may have finished announcing a rumor that is older.
  const unsigned sent_max = component::transmit_limit(context.config, context.members) * 3 / 4;
  context.rumors.list_fresh(sent_max, listed, kCompleteIdsMax, reply);
}

}  // namespace

// ---- who understands announcements ----

void Announcements::on_extension(Context& context, MemberId sender, const wire::Extension& theirs) {
  if (!gets_gossip(context.members, sender)) return;
  serf_members_.erase(sender);
  old_members_.erase(sender);
  if ((theirs.features & wire::kReadsAnnouncements) == 0) old_members_.insert(sender);
  allow_announcing(context);
}

void Announcements::on_no_extension(Context& context, MemberId sender) {
  if (!gets_gossip(context.members, sender)) return;
  old_members_.erase(sender);
  serf_members_.insert(sender);
  allow_announcing(context);
}

void Announcements::on_outcome(Context& context, const component::Outcome& outcome) {
  if (gets_gossip(context.members, outcome.member)) return;
  old_members_.erase(outcome.member);
  serf_members_.erase(outcome.member);
  allow_announcing(context);
}

void Announcements::allow_announcing(Context& context) const {
  using Announceable = broadcast::RumorQueue::Announceable;
  context.rumors.allow_announcing(!old_members_.empty()    ? Announceable::none
                                  : !serf_members_.empty() ? Announceable::only_for_hearsay
                                                           : Announceable::all);
}

// ---- the exchange ----

void Announcements::on_message(Context& context, const Origin& origin,
                               const wire::RumorAnnouncement& announcement) {
  if (!is_from_member(context, origin)) return;
  Bytes encoded;
  std::vector<ByteView> reply;
  if (const wire::RumorRequest request = make_request(context, announcement); !request.ids.empty()) {
    base::ByteWriter writer(encoded);
    wire::encode(writer, request);
    reply.emplace_back(encoded);
  }
  add_unannounced(context, announcement, reply);
  if (reply.empty() || !may_answer(context)) return;
  component::send_one_packet(context, peer_at(origin), std::span<const ByteView>(reply));
}

bool Announcements::may_answer(Context& context) {
  if (answer_packets_.spend(context.now.steady)) return true;
  context.counters.add(Count::dropped_output_limit);
  return false;
}

wire::RumorRequest Announcements::make_request(Context& context, const wire::RumorAnnouncement& announcement) {
  broadcast::RecentRumors& recent = context.rumors.recent();
  wire::RumorRequest request;
  for (const wire::MessageId id : announcement.ids) {
    if (recent.has(id)) {
      recent.add(id);
    } else if (request.ids.size() < kRequestedRumorsMax && requested_.size() < context.config.limits.rumors_max) {
      // Another peer's answer may be on its way.
      Time& again = requested_[id];
      if (context.now.steady < again) continue;
      again = context.after(context.config.swim.gossip_interval / kRequestsPerInterval);
      request.ids.push_back(id);
    }
  }
  return request;
}

void Announcements::on_message(Context& context, const Origin& origin, const wire::RumorRequest& request) {
  if (!is_from_member(context, origin)) return;
  std::vector<ByteView> messages;
  for (const wire::MessageId id : request.ids) {
    if (const ByteView message = context.rumors.recent().message(id); !message.empty()) messages.push_back(message);
  }
  std::span<const ByteView> rest = messages;
  for (std::size_t packets = 0; !rest.empty() && packets < kAnswerPacketsMax; ++packets) {
    if (!may_answer(context)) return;
    rest = component::send_one_packet(context, peer_at(origin), rest);
  }
}

// Its service may find it outdated, and not pass it on. It must not be requested again all the same.
void Announcements::on_user_message(Context& context, ByteView message) {
  if (requested_.empty()) return;
  const wire::MessageId id = broadcast::id_of_message(message);
  if (requested_.erase(id) > 0) context.rumors.recent().add(id);
}

// ---- time ----

// The queue itself does not show the load, because sending news at once empties it, at three times the packets.
void Announcements::measure_load(const Context& context) {
  const std::size_t arrived = context.rumors.take_arrived_bytes();
  if (arrived == 0 && context.now.steady >= drained_at_) return context.rumors.set_busy(false);
  // The time in which rounds alone send one packet of rumors often enough.
  const SwimConfig& swim = context.config.swim;
  const Duration for_packet = swim.gossip_interval * component::transmit_limit(context.config, context.members) /
                              std::max<int>(swim.gossip_fanout, 1);
  const auto packet_bytes = static_cast<Duration::rep>(context.rumors.message_bytes_max());
  const Duration for_arrived = for_packet / packet_bytes * static_cast<Duration::rep>(arrived);
  // The limit makes the node calm soon after a burst of any size.
  drained_at_ =
      std::min(later(std::max(drained_at_, context.now.steady), for_arrived), context.after(2 * for_packet));
  context.rumors.set_busy(drained_at_ > context.after(for_packet));
}

void Announcements::on_input_end(const Context& context) {
  measure_load(context);
  if (age_at_ == kNever && (context.rumors.recent().size() > 0 || !requested_.empty()))
    age_at_ = context.after(kAgeIntervals * context.config.swim.gossip_interval);
}

void Announcements::on_time(Context& context) {
  age_at_ = kNever;
  context.rumors.recent().age();
  std::erase_if(requested_, [&](const auto& request) { return request.second <= context.now.steady; });
}

}  // namespace hearsay::swim
