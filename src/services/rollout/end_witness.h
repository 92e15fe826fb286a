// Whether one participant has ended in order, as far as this node has seen or was told. The table of members soon
// forgets that, so it is remembered here until the member is back.
//
// Invariant: the orderly end of one run never explains the silence of another run that has begun a trial.
#pragma once

#include <optional>

#include "services/rollout/facts.h"
#include "services/rollout/leave_witness.h"

namespace hearsay::services::rollout {

// This node has no sign of its own that the member has ended.
bool seems_running(const table::MemberTable& members, MemberId id);
// An end that this node was told of takes effect only with such a sign, or after some seconds without contact. The
// member may still be busy with its shutdown, or be back already.
bool has_taken_effect(const component::Context& context, MemberId id, const OrderlyEnd& end);

class EndWitness {
 public:
  // `id` is invalid if the table does not have the member. Here, `member` still has its previous report.
  void on_report(const component::Context& context, MemberId id, const Participant& member, const Report& report);
  void on_outcome(const component::Context& context, const component::Outcome& outcome, const Participant& member);
  // `is_there`: it is alive and reachable, and publishes a report.
  void on_sighting(const component::Context& context, MemberId id, const Participant& member, bool is_there);
  // Call it before each sighting, for as long as this end is known. True: the member counts as gone by it.
  bool on_told(const component::Context& context, MemberId id, const Participant& member, const OrderlyEnd& end);

  // It has left or shut down, and has not come back.
  bool has_said_farewell() const { return farewell_.has_value(); }
  // See OrderlyEnd::is_announced.
  bool has_announced_farewell() const { return farewell_ && farewell_->is_announced; }
  // Its hand-over has said that the run of its last report ends without a failure.
  bool has_vouched_for_end() const { return has_vouched_for_end_; }
  // Since its last report, even if it is back.
  bool has_ended_in_order() const { return has_ended_in_order_; }
  // It went down in its trial, and its next run has shut down without a word on that.
  bool has_hidden_crash() const { return crash_ == Crash::never_reported; }
  // A later run has just reported, but the table still has the end of the one before.
  bool is_table_behind(const table::Row& row, Time now) const;
  // Its incarnation when it was last there.
  std::uint32_t last_incarnation() const { return last_incarnation_; }

 private:
  enum class Crash : std::uint8_t {
    none,
    unreported,      // it has restarted in its trial without a farewell, and its next report will say why
    never_reported,  // it has shut down again before that
  };
  struct Farewell {
    std::uint64_t run = 0;  // Report::started
    std::uint32_t incarnation = 0;
    bool is_announced = false;
    Time heard_at{};
    std::uint64_t told_run = 0;  // not 0: only another node has told of it, and has named this run
  };
  // The member has reported from a new run while the table had it as down in this incarnation.
  struct UnlistedRun {
    std::uint32_t old_incarnation = 0;
    Time reported_at{};
  };
  void note_farewell(Time now, const Participant& member, std::uint32_t incarnation, bool is_announced);
  bool is_back(Time now, const Participant& member, std::uint32_t incarnation) const;

  LeaveWitness leave_;
  std::optional<Farewell> farewell_;
  // The table still has the end of this incarnation, but reports show that the member has run since.
  std::optional<std::uint32_t> outlived_incarnation_;
  std::optional<UnlistedRun> unlisted_run_;
  bool has_ended_in_order_ = false;
  bool has_vouched_for_end_ = false;
  Crash crash_ = Crash::none;
  std::uint32_t last_incarnation_ = 0;
  std::uint32_t reported_in_ = 0;  // its incarnation when its last report came
  Time reported_at_{};
  Time there_since_ = kNever;
};

}  // namespace hearsay::services::rollout
