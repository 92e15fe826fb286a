// User events (Serf serf.go UserEvent, handleUserEvent): short messages that every member gets once. They are
// Serf's own messages, so Serf agents take part, and both membership protocols carry them as rumors.
//
// Comparisons find events that a rumor missed. For a while after a new event, each node sends its clock and the
// hash of its recent events to a random peer. If the hashes differ, both exchange their lists on a stream. After a
// few comparisons without differences, nothing is sent. With Serf agents, the push/pull of the swim protocol does
// the same.
//
// If an event does not fit into a packet, it is offered, and nodes that lack it fetch it (fetches.h). To wait until
// other members have an event, a node asks them by a query of this service (WatchEvent).
//
// A stream of events needs more, because lists forget it quickly: nodes pull what they lack (pulls.h), senders are
// slowed down (throttle.h) and do not rely on plain gossip (direct_sender.h), and losses are reported (gaps.h).
//
// A new member first learns the clock. It ignores events that are older than its join. Other members would take its
// own first events for old ones, so these wait until it knows the clock. A member that restarts keeps the time
// of its join (ResumeEvents), and saving/handled removes the events that its application got before.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "base/pace.h"
#include "base/rng.h"
#include "hearsay/events.h"
#include "membership/component/lamport_clock.h"
#include "membership/component/queries.h"
#include "membership/component/seen.h"
#include "services/events/delivery.h"
#include "services/events/direct_sender.h"
#include "services/events/fetches.h"
#include "services/events/gaps.h"
#include "services/events/hand_over.h"
#include "services/events/pulls.h"
#include "services/events/recent.h"
#include "services/events/throttle.h"
#include "services/service.h"
#include "wire/events.h"
#include "wire/serf.h"

namespace hearsay::services {

// The first pause between comparisons after a new event, at most ten gossip intervals. It doubles each time, and
// after kQuietMax comparisons without changes there are no more. So in a large cluster, all others miss a given
// member only once in e^8, which is about 3000 times. During a series of events, the comparison waits for its end,
// but not longer than kCompareAtLatest.
inline constexpr Duration kComparePause = std::chrono::seconds(2);
inline constexpr Duration kCompareAtLatest = std::chrono::seconds(10);
inline constexpr unsigned kQuietMax = 8;
// After this many comparisons without a new event, one that is still lacking counts as missed.
inline constexpr unsigned kQuietUntilMissed = 4;
// The pause between two exchanges of lists that this node begins. It doubles while they bring nothing new, so that
// a peer cannot cause many of them.
inline constexpr Duration kExchangePause = std::chrono::seconds(1);
inline constexpr Duration kExchangePauseMax = std::chrono::minutes(1);
// For this long after it had to drop events of others, a node warns that some members may miss its own events.
inline constexpr Duration kCrowdedFor = std::chrono::seconds(10);
// A peer that is asked for its clock answers at once. Without an answer after this time, another one is asked.
inline constexpr Duration kAskAgain = std::chrono::milliseconds(200);
// How many of our events wait for the clock, and for how long.
inline constexpr std::size_t kFiresMax = 64;
inline constexpr Duration kClockPatience = std::chrono::seconds(2);
// How many of our events can be watched, and how many questions of others for missing events are kept.
inline constexpr std::size_t kWatchableMax = 64;
inline constexpr std::size_t kAskedForMax = 64;
// If a node is asked for an event that it lacks, it fetches it from the node that asked. Before that it waits for a
// random part of this time per member. Meanwhile a large event spreads by itself, and not all members fetch it from
// the same node.
inline constexpr Duration kAskerPause = std::chrono::milliseconds(5);

class Events final : public Service {
 public:
  Events(const Config& config, base::Rng rng)
      : rng_(rng), clock_(config.first_event_time), gaps_(config.first_event_time) {
    if (config.first_event_time > LamportTime{1}) since_ = config.first_event_time;
    is_new_ = since_ == LamportTime{};
  }

  void on_command(Context& context, CommandId id, const FireEvent& event);
  void on_command(Context& context, CommandId id, const WatchEvent& watch);
  void on_command(Context& context, CommandId id, const HandOverEvents& command);
  void on_command(Context& context, CommandId id, const SkipMissedEvents& command);
  void on_command(Context& context, CommandId id, const ResumeEvents& last);
  std::vector<UserEvent> read(const ReadEvents& question, Time now) const;
  EventProgress read(const ReadEventProgress& question, Time now) const;

  void meet(ServiceRegistry& registry) override { registry_ = &registry; }
  ServiceRegistry::Reply on_own_query(Context& context, std::string_view asker, std::uint64_t ticket,
                                      std::string_view name, ByteView payload) override;
  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) override;
  void on_stream_end(Context& context, StreamId stream, const std::string& why) override;
  void compare_with(Context& context, MemberId peer) override;
  void on_outcome(Context& context, const component::Outcome& outcome) override;
  void on_identities_changed(Context& context) override;
  void on_time(Context& context) override;
  Time next_deadline() const override {
    return first_of(tick_, clock_due_, fetch_due_, delivery_.next_deadline(), hand_over_.next_deadline(),
                    direct_.next_deadline(), gaps_.next_deadline(), pulls_.next_deadline(),
                    throttled_.empty() ? kNever : throttled_.front().due);
  }
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override;

  // ---- for Serf's push/pull (membership/serf/sync) ----

  // The clock's present time, which the next event gets.
  LamportTime reading() const { return clock_.reading(); }
  // Sorted by time. The views are valid until the next event.
  std::vector<wire::SerfEvents> recent() const { return recent_.all(kSerfEventBytesMax); }
  // The same. Beside Serf agents also those of a stream that no longer fit into the list, because they cannot pull.
  std::vector<wire::SerfEvents> for_push_pull(const Context& context) const;
  // Applies the clock and events of a peer. Call it by Services::merge_events.
  void merge(Context& context, const Origin& origin, LamportTime time, const std::vector<wire::SerfEvents>& events);

 private:
  struct Fire {
    CommandId id;
    FireEvent event;
    Time due{};
  };
  // Fires it now, later or never, depending on the load.
  void throttle(Context& context, Fire wanted);
  void fire_throttled(Context& context);
  // Why no event can be fired now.
  std::optional<Error> validate_load(const Context& context);
  void fire(Context& context, const Fire& fire);
  // Sends the events that waited for the clock.
  void fire_waiting(Context& context);
  // True for the first arrival of this event.
  bool take(Context& context, const wire::UserEvent& event);
  // False: the cluster has identities, and the event is not signed by a member that may fire it.
  bool is_permitted(Context& context, const wire::UserEvent& event);
  void tell(Context& context, const wire::UserEvent& event);
  // Handles an event from a list.
  void hear(Context& context, const wire::UserEvent& event, bool from_afar);
  // A peer offers an event, or requests one.
  void on_offer(Context& context, const Origin& origin, const wire::EventName& event);
  bool on_wanted(Context& context, const Origin& origin, const wire::EventName& event);
  bool on_pull(Context& context, const Origin& origin, ByteView body);
  bool on_list(Context& context, const Origin& origin, const wire::SerfPushPull& list);
  void on_view(Context& context, MemberId sender, const wire::EventView& theirs);
  // A peer has sent its clock. For a new member, the first such time decides which events are old.
  void learn(Context& context, const Origin& origin, LamportTime time);
  // No member takes events from before this time any more.
  LamportTime oldest_time() const;
  void count_missed_before(Context& context, LamportTime time);
  // There may be something to compare.
  void wake(const Context& context);
  // Compares again, because an event is known to be missing.
  void look_again(const Context& context);
  // Requests missing events from the nodes that asked for them.
  void fetch_asked_for(Context& context);
  // Whether to pass on an event of another node.
  bool tells_on(Context& context);
  void on_tick(Context& context);
  void compare(Context& context);
  wire::EventView view(const Context& context, bool asks) const;
  void exchange(Context& context, MemberId peer);
  // The list as a message on a stream.
  Bytes list_of(std::vector<wire::SerfEvents> events) const;

  base::Rng rng_;
  component::LamportClock clock_;
  EventGaps gaps_;
  component::Seen seen_;
  component::Seen skipped_;  // those of seen_ that came before since_
  RecentEvents recent_;
  // Events of the last run that wait for a signed copy, which can be passed on.
  std::set<std::pair<LamportTime, std::uint64_t>> unsigned_;
  Fetches fetches_;
  DirectSender direct_;
  EventPulls pulls_;
  EventThrottle throttle_;
  std::vector<Fire> throttled_;  // in the order of the commands
  Delivery delivery_;
  HandOver hand_over_;
  ServiceRegistry* registry_ = nullptr;
  std::map<LamportTime, std::uint64_t> own_;  // hashes of our recent events
  struct AskedFor {
    LamportTime time;
    std::uint64_t hash = 0;
    std::uint64_t ticket = 0;
    Address asker{};    // has the event
    Time due = kNever;  // when to request it
  };
  std::vector<AskedFor> asked_for_;  // events that others asked for, and that are not here yet
  bool knows_clock_ = false;         // a peer has sent the cluster's clock
  // Earlier events are ignored: those from before the join, or those that the last run may have handled. 0: not
  // known.
  LamportTime since_{};
  bool is_new_ = false;      // its join is still to come, and will raise since_
  std::vector<Fire> fires_;  // waiting for the clock
  Time clock_due_ = kNever;  // until then at the latest
  Time fetch_due_ = kNever;  // when to request the first missing event
  Time tick_ = kNever;       // when to compare with a peer
  Time latest_ = kNever;     // until then at the latest, even if events keep coming
  unsigned quiet_ = 0;       // comparisons since the last new event, or requests for the clock
  std::uint64_t fired_ = 0;  // number of our events
  base::Pace own_pace_;
  base::Pace pace_;  // of all events
  Time crowded_until_{};
  StreamId exchange_;
  Time exchange_after_{};
  Duration exchange_pause_ = kExchangePause;
  std::vector<MemberId> picked_;  // reused buffer
};

}  // namespace hearsay::services
