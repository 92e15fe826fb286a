// Lifelines: silent streams between members. When a process ends, however that happens, its kernel closes them,
// and the peers know at once. An orderly end sends a farewell first.
//
// Nothing else travels on a lifeline, neither keepalives nor probes. So it costs nothing at rest, and a firewall
// that begins to reject does not close it. If the two ends see each other at other addresses than they know, there
// is a proxy or NAT between them, whose behaviour proves nothing. Then no lifeline is kept.
//
// If a lifeline ends without a farewell, we connect again at once, and once more after kLookAgain: a supervisor
// may have restarted the process, and anybody can reset a connection. If both are refused, others check it
// (crash/confirmations).
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "membership/component/context.h"
#include "membership/component/stream_end.h"
#include "membership/crash/restarts.h"
#include "wire/crash.h"

namespace hearsay::crash {

// More than the ring assigns to a member, because its watchers' tables may differ for a while.
inline constexpr std::size_t kInboundMax = 16;
// For the watchers on one machine, which may have many names.
inline constexpr std::size_t kInboundOfMachine = kInboundMax / 2;
inline constexpr Duration kLookAgain = std::chrono::milliseconds(250);
// A peer that accepts lifelines and ends them again is not called more often than this.
inline constexpr Duration kOpenAtLeast = std::chrono::seconds(1);
// Until the pause between two attempts is this long, a restarted member is expected to join by itself.
inline constexpr Duration kJoinedAfterPause = std::chrono::seconds(2);
inline constexpr Duration kDialPauseMax = std::chrono::minutes(1);

class Lifelines {
 public:
  // This time is sent to all who open a lifeline to us.
  void begin_life(WallTime now) {
    began_ = static_cast<std::uint64_t>(
        std::max<std::int64_t>(0, now.time_since_epoch() / std::chrono::milliseconds(1)));
  }
  // Keeps lifelines to these members, and to no others.
  void watch(component::Context& context, std::span<const MemberId> members);
  // The member has moved away from the address of its lifeline.
  bool leads_elsewhere(const component::Context& context, MemberId member) const;
  // The member may be there again: connects soon.
  void hurry(const component::Context& context, MemberId member);
  // A node asks whether we are there, and may want to keep the stream open. Returns false if it gets no answer.
  bool on_request(component::Context& context, const component::Origin& origin, const wire::Hail& hail,
                  bool may_stay);
  // Returns true if this is a lifeline of ours and stays open.
  bool on_answer(component::Context& context, const component::Origin& origin, const wire::HailAnswer& answer,
                 const Restarts& restarts);
  // The member that sent this farewell. Invalid if the stream is no lifeline, or if a partition has delayed the
  // farewell until the member is known to run again.
  MemberId on_farewell(const component::Context& context, StreamId stream, const Restarts& restarts);
  // The member that refused us, and how often in a row; invalid if none did. `lost`: its lifeline ended without a
  // farewell.
  struct Refused {
    MemberId member;
    bool lost = false;
    unsigned times = 0;
  };
  Refused on_stream_end(const component::Context& context, StreamId stream, component::StreamEnd how);
  // Tells all watchers that we do not crash.
  void say_goodbye(component::Context& context, bool returns);
  void let_go(component::Context& context, MemberId watcher);
  void on_time(component::Context& context);
  Time next_deadline() const;

  bool watches(MemberId member) const { return std::ranges::contains(lines_, member, &Line::member); }
  bool is_open(MemberId member) const;
  std::size_t open() const;
  std::size_t inbound() const { return inbound_.size(); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(lines_, inbound_);
  }

 private:
  struct Line {
    MemberId member;
    Address there;
    Address here;          // our address when it was opened
    StreamId stream;       // 0: none
    bool open = false;     // answered, kept, and direct
    bool lost = false;     // it was open, and ended without a farewell
    unsigned refused = 0;  // in a row
    Duration pause{};      // before the next attempt
    Time dial = kNever;
    Time opened{};          // latest time
    Incarnation dialled{};  // the member's, at the latest attempt
    std::uint64_t run = 0;  // a later start of the member (Restarts) is that of another run
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, there, here, stream, open, lost, refused, pause, dial, opened);
    }
  };
  struct Inbound {
    MemberId watcher;
    StreamId stream;
    template <class Archive>
    void fields(Archive& archive) {
      archive(watcher, stream);
    }
  };
  using Found = std::vector<Line>::iterator;
  Found find(StreamId stream);
  // May another member keep its lifeline to us?
  bool has_room_for(const component::Context& context, MemberId watcher) const;
  void dial(component::Context& context, Line& line);
  // Each pause is longer than the one before.
  static void dial_later(const component::Context& context, Line& line);
  static void maybe_join(const component::Context& context, const Line& line);

  std::uint64_t began_ = 0;
  std::vector<Line> lines_;
  std::vector<Inbound> inbound_;
};

}  // namespace hearsay::crash
