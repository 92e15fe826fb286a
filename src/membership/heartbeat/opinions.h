// Which member suspects which other one: the rows (observer, subject) of `verdict = majority`.
//
// A row holds the heartbeat of its observer when it was stated. While the observer suspects the subject, it
// repeats the row with a higher heartbeat. When it stops, the row becomes old and does not count any more. So
// nothing has to be revoked, and the opinions of a crashed observer expire. The next sign of life of its subject
// ends a row as well; observers that still suspect it state a new one. The number of rows is bounded.
//
// A node that declared the member failed, or heard that it left, no longer suspects it. But while others still do,
// it states a settled row, because otherwise the last node to suspect would find no majority. Settled rows count,
// but do not make others state more of them. If a generation is settled, all earlier ones are over, too. This
// matters for a node that missed the last generations of a member: it suspects the member in an earlier one and
// hears of no later one, because dead members are not gossiped.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "membership/heartbeat/heartbeat_table.h"

namespace hearsay::heartbeat {

inline constexpr std::size_t kOpinionsMax = 16384;  // rows kept
inline constexpr std::size_t kOpinionsTold = 24;    // rows in one message
inline constexpr std::uint64_t kOpinionLife = 32;   // in heartbeats of the observer

inline bool is_majority(std::size_t agree, std::uint32_t up) { return 2 * agree > up; }

class Opinions {
 public:
  // States our own opinions: one for each member that we suspect, and for each that is down here and that others
  // still suspect. Call it once per round.
  void say_own(component::Context& context, HeartbeatTable& heartbeats);
  void hear(component::Context& context, HeartbeatTable& heartbeats, const wire::Heartbeat& message);
  // Adds rows to a message, each time the next ones.
  void tell(const component::Context& context, HeartbeatTable& heartbeats, std::size_t room_bytes,
            wire::Heartbeat& message);
  // Members that are up and suspect this one, possibly including this node.
  std::vector<std::string> suspecting(const component::Context& context, HeartbeatTable& heartbeats,
                                      MemberId subject) const;
  void forget_old(const component::Context& context, HeartbeatTable& heartbeats);

  template <class Archive>
  void fields(Archive& archive) {
    archive(rows_, next_);
  }

 private:
  struct Row {
    MemberId observer;
    MemberId subject;
    Incarnation generation;
    std::uint64_t heartbeat = 0;
    bool settled = false;
    Time heard{};
    template <class Archive>
    void fields(Archive& archive) {
      archive(observer, subject, generation, heartbeat, settled, heard);
    }
  };
  // The latest generation in which another node suspects this member and has not settled it.
  std::optional<Incarnation> open_life(const component::Context& context, HeartbeatTable& heartbeats,
                                       MemberId subject) const;
  void put(component::Context& context, const Row& row);
  // The row is about the generation that we hold. Or it settles a later one, which ends ours, too. Or the member
  // is down here and the row suspects it in another generation, which is still to be settled.
  static bool is_about(const table::Row& subject, const Row& row);
  // is_fresh: the observer may still be of this opinion. counts: besides, the subject gave no sign of life since.
  static bool is_fresh(const component::Context& context, HeartbeatTable& heartbeats, const Row& row);
  static bool counts(const component::Context& context, HeartbeatTable& heartbeats, const Row& row);

  std::vector<Row> rows_;  // by subject and observer
  std::size_t next_ = 0;
};

}  // namespace hearsay::heartbeat
