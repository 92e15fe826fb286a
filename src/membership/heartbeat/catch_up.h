// After a long absence, this node asks one peer for its whole table, over a stream. Exchanges send a large table
// in slices, so after a pause or a healed partition it would take many rounds to hear of every member again.
//
// It begins when this process was paused for longer than news may be old, or when a member that was down is back
// while the news of many others is older than that. Only one table is asked for at a time, and the next one only
// after a pause. Members that are down here still become alive only by their own message
// (heartbeat/heartbeat_table). It ends when all members were heard of, or when no more news comes: those that are
// silent then are gone or cut off.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/heartbeat/heartbeat_table.h"

namespace hearsay::heartbeat {

struct Backlog {
  std::uint32_t members = 0;       // that did not leave, without this node
  std::uint32_t stale = 0;         // of them, those whose news is older than age_of_news() allows
  std::uint32_t told_at_once = 0;  // counters in one exchange
};
// Would slices take long? Not if only a few members are dead, or if one exchange tells the rest anyway.
bool is_far_behind(const Backlog& backlog);

// Between the end of one catch-up and the beginning of the next.
inline constexpr Duration kCatchUpPause = std::chrono::seconds(30);
// Peers asked in vain, and rounds without news, before we give up.
inline constexpr unsigned kCatchUpTries = 3;
inline constexpr unsigned kCatchUpQuiet = 5;

class CatchUp {
 public:
  CatchUp(base::Rng rng, HeartbeatTable& heartbeats, component::Introduction& look)
      : rng_(rng), heartbeats_(&heartbeats), look_(&look) {}

  void on_pause(component::Context& context, Duration length);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_answer(StreamId stream);
  void on_stream_end(StreamId stream);
  void on_time(component::Context& context);
  Time next_deadline() const { return look_at_; }
  // None if it is not running.
  std::optional<hearsay::CatchUp> view() const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, look_at_, since_, not_before_, paused_, running_, began_, looked_, peer_, stream_, answered_,
            tries_, quiet_, total_, heard_);
  }

 private:
  Backlog backlog(const component::Context& context, Time fresh_from) const;
  void begin(component::Context& context, const Backlog& backlog);
  void resume(component::Context& context);
  void ask(component::Context& context);
  void end(component::Context& context, hearsay::CatchUp::Stage stage);

  base::Rng rng_;
  HeartbeatTable* heartbeats_;
  component::Introduction* look_;
  Time look_at_ = kNever;  // when to check what has come
  Time since_{};           // when a member came back, or our pause ended
  Time not_before_{};      // the next catch-up
  bool paused_ = false;
  bool running_ = false;
  Time began_{};
  Time looked_{};
  Address peer_;
  StreamId stream_;
  bool answered_ = false;
  unsigned tries_ = 0;
  unsigned quiet_ = 0;            // rounds without news
  std::uint32_t total_ = 0;       // members whose news was old at the beginning
  std::uint32_t heard_ = 0;       // of them, those heard of since
  std::vector<MemberId> picked_;  // scratch
};

}  // namespace hearsay::heartbeat
