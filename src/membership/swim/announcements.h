// The exchange that follows when a busy node announces rumors by their ids (broadcast/rumor_queue.h): the peer
// requests those that it lacks, and gets them whole. So each rumor reaches each member about once, by the same
// random paths as in plain gossip. This is the lazy push of Plumtree and gossipsub, without their tree
// (docs/decisions/0080).
//
// The packet with the request also carries the peer's fresh rumors that were not announced to it. So rumors travel
// in both directions (push-pull), in hardly more packets.
//
// A node is *busy* while more arrives than its gossip rounds could send whole.
//
// Rumors are announced only while all members that read them understand that. Otherwise they would leave the queue
// so soon that the other members got too few of them.
#pragma once

#include <map>
#include <set>

#include "base/per_second.h"
#include "membership/component/context.h"
#include "wire/announcements.h"

namespace hearsay::swim {

// Limits for one request. What it leaves out is requested after the next announcement.
inline constexpr std::size_t kRequestedRumorsMax = 128;
inline constexpr std::size_t kAnswerPacketsMax = 32;
inline constexpr unsigned kAnswerPacketsPerSecond = 1024;
// A longer announcement may have been cut off by its share of the packet.
inline constexpr std::size_t kCompleteIdsMax = 100;

class Announcements {
 public:
  using Context = component::Context;

  void start(Context& context) const { allow_announcing(context); }
  // A ping or an ack of this member has shown what it understands.
  void on_extension(Context& context, MemberId sender, const wire::Extension& theirs);
  void on_no_extension(Context& context, MemberId sender);
  void on_outcome(Context& context, const component::Outcome& outcome);

  void on_message(Context& context, const component::Origin& origin, const wire::RumorAnnouncement& announcement);
  void on_message(Context& context, const component::Origin& origin, const wire::RumorRequest& request);
  // Any user message has arrived. It may be one that was requested.
  void on_user_message(Context& context, ByteView message);

  // Finds out whether the node is busy, and starts the timer that forgets old rumors.
  void on_input_end(const Context& context);
  void on_time(Context& context);
  Time next_deadline() const { return age_at_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(old_members_, serf_members_, requested_, answer_packets_, drained_at_, age_at_);
  }

 private:
  void allow_announcing(Context& context) const;
  wire::RumorRequest make_request(Context& context, const wire::RumorAnnouncement& announcement);
  bool may_answer(Context& context);
  void measure_load(const Context& context);

  // The near members that are up, and understand no announcements.
  std::set<MemberId> old_members_;
  std::set<MemberId> serf_members_;
  std::map<wire::MessageId, Time> requested_;  // and not yet received; when each may be requested again
  base::PerSecond answer_packets_{kAnswerPacketsPerSecond};
  Time drained_at_{};  // when rounds alone would have sent all that has arrived, whole
  Time age_at_ = kNever;
};

}  // namespace hearsay::swim
