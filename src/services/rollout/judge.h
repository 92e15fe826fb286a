// The state of a rollout, who may begin, and which record is due (docs/decisions/0072).
//
// Invariants: a rollout is shown as halted or done only if the store says so. Nobody may begin while a failure or
// the silence of a member that has begun is known.
#pragma once

#include <set>

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {

struct Verdict {
  Rollout rollout;  // without its members (member_rows.h)
  Queue queue{};

  // What members are to do with the version.
  enum class Course : std::uint8_t {
    undecided,   // leave everything as it is
    take_turns,  // see `may_begin`
    take_now,    // see first_version.h
    go_back,
  };
  Course course = Course::undecided;
  std::set<std::string> may_begin{};
  bool has_nobody_to_try = false;  // all that the version is for have gone, or were skipped
  // Says who is in a stage, once one of them has announced its turn. Members confirm it in their reports. That is
  // needed where views may differ: in the first stage, and among late members, who have no plan.
  std::string stage_id{};
  bool is_confirmed = false;               // those that have announced their turn may apply the version
  std::set<std::string> unconfirmed_by{};  // until then: the members that are up, and have yet to confirm the stage
  // After the first stage, one member that has passed confirms each announcement. Otherwise
  // a member that seems to be away could begin unheard, and lose its turn to another one.
  std::string witness{};
  std::vector<std::string> announcements{};  // for the witness to confirm
  std::vector<std::string> witnessed{};      // see Report::witnessed
  std::set<std::string> unheard{};           // they must wait for that
  std::set<std::string> delayed{};           // see OtherRunsTurns::delays

  // The record that the store lacks. `late_turns`: the groups that have passed in those, and the machines that have
  // ended in them.
  enum class Due : std::uint8_t { nothing, plan, halt, good, late_turns };
  Due due = Due::nothing;
  End failure{};             // for Due::halt
  std::string lost{};        // a member that this node has seen fall silent during its turn
  bool lacks_share = false;  // even if that is not shown as a block yet

  // Unlike a silence, it is certain, so a witness can pass it on.
  bool has_unrecorded_failure() const { return due == Due::halt && !failure.is_by_silence; }
  bool has_unrecorded_silence() const { return due == Due::halt && failure.is_by_silence; }
  bool lacks_members() const { return lacks_share || rollout.cause == Rollout::Cause::too_few_members; }
  bool may_lack_records() const { return lacks_members() || !queue.missed_bystanders.empty(); }
};

struct Verdicts {
  Verdict present;  // the stages of a new version
  Verdict late;     // the turns of those that lack the last good one
  const Verdict& shown(const Facts& facts) const { return facts.is_present_good() ? late : present; }
};
Verdicts judge(const Facts& facts);

}  // namespace hearsay::services::rollout
