// Follows the rollouts of one prefix on this node, whether it takes part or not: gathers the facts, reports
// changes, and writes the records that are due. The node that wrote the version does that first. If it does not,
// others do.
#pragma once

#include "services/rollout/census.h"
#include "services/rollout/doubts.h"
#include "services/rollout/ledger.h"
#include "services/rollout/missed_ends.h"
#include "services/rollout/roster.h"

namespace hearsay::services::rollout {

class Tracker {
 public:
  Tracker(ServiceRegistry& services, const std::string& prefix, FormerParticipants& former)
      : ledger(services, prefix),
        services_(services),
        former_(former),
        facts_{prefix},
        roster_(former),
        census_(former) {}

  // None: the member has none any more.
  void on_report(const Context& context, const std::string& member, std::optional<Report> report);
  // The member has published this, although its role does not allow it to take part.
  void on_barred_report(const Context& context, const std::string& member, const Report& report);
  void on_key(const Context& context, const std::string& key);
  void on_outcome(const Context& context, const component::Outcome& outcome);
  void on_doubts(const Context& context);
  void note_change(const Context& context);
  void on_time(Context& context);
  Time next_deadline() const { return std::min(due_, census_.next_deadline()); }
  wire::RolloutCensus answer_census(const Context& context);
  void on_census(const Context& context, StreamId stream, const wire::RolloutCensus& answer);
  // The answer refers to the key and the names in the request.
  wire::RolloutEnds answer_ends(const Context& context, const wire::RolloutEnds& request);
  void on_ends(const Context& context, const std::vector<wire::RolloutEnds::Member>& ends);
  void set_lacks_own_result(const Context& context, bool lacks_it);
  // See wire::RolloutHandOver::Prefix::failed_run.
  void on_failed_run(const std::string& name, std::uint64_t run);
  // Adds the ends that this node has seen, and removes those that it doubts.
  void update_with_own_view(const Context& context, EndsByName& ends);
  // This node ends, and has nobody to hand over to. Puts what only it knows into the records.
  void write_last_records(Context& context, const EndsByName& ends);
  // This node leaves, and then forgets who takes part. If it starts again, only the plan can tell that.
  void maybe_add_newcomers_to_plan(Context& context);
  // Before this node ends. Such a member may continue without it, so the plan on its disk must make the next run
  // wait for that member.
  void maybe_count_returned_members(Context& context);

  // Brings the facts and verdicts up to date.
  void refresh(const Context& context);
  const Facts& facts() const { return facts_; }
  Time refreshed_at() const { return refreshed_at_; }
  const Verdicts& verdicts() const { return verdicts_; }
  const Verdict& shown() const { return verdicts_.shown(facts_); }
  // Fills in Participant::zone, which only a new plan needs.
  void read_zones(const Context& context);
  // No member takes part any more, there is no halt to show, and no stages are unfinished.
  bool is_deserted() const;
  // The reports of members that have left stay for a day, but a command must not wait for those members.
  bool is_listed() const;
  // The shown rollout as people are told it. Members go back as soon as they hear of a halt, but it is told only
  // when this node has it on its disk. Otherwise a crash could take it back.
  Rollout as_told(Rollout rollout) const;

  const Ledger ledger;

 private:
  void review(Context& context);
  void judge_again(const Context& context);
  bool is_halt_unsaved() const;
  bool can_revise_plan(const Context& context) const;
  bool may_be_older_than_dated(const Context& context, const KvVersion& write) const;
  std::uint32_t life_of(const Context& context, const std::string& member) const;
  void read_values(const Context& context);
  void keep_age_of_repeated_write(const Context& context);
  std::string why_incomplete(const Context& context) const;
  void note_duty(const Context& context);
  void doubt_empty_prefix(const Context& context);
  bool has_duty() const {
    return verdicts_.present.due != Verdict::Due::nothing || verdicts_.late.due != Verdict::Due::nothing;
  }
  void announce(Context& context);
  void announce_missed_halt(Context& context);
  void write_records(Context& context);
  // How long this node leaves the records to others; none: its role does not allow them.
  std::optional<Duration> delay(const Context& context) const;

  ServiceRegistry& services_;
  FormerParticipants& former_;
  Facts facts_;
  Verdicts verdicts_{};
  Roster roster_;
  Census census_;
  MissedEnds missed_ends_;
  Doubts doubts_{services_};
  bool is_stale_ = true;
  Time refreshed_at_{};
  bool has_new_values_ = true;
  bool has_new_records_ = true;
  bool has_new_copy_ = true;
  std::string copy_version_;
  std::string limit_error_;
  struct OldRun {
    std::string id;
    WallTime written{};
  };
  OldRun old_run_;                 // the last one whose write may have come before this node's start
  KvVersion written_;              // the latest value
  bool is_date_in_doubt_ = false;  // of that write
  bool has_read_values_ = false;
  Time version_since_{};
  Time records_since_{};
  Time records_due_{};  // see Facts::awaits_records
  Time late_records_due_{};
  std::string duty_;  // identifies the record that is due
  Time duty_since_{};
  Time next_write_{};
  std::string told_;
  std::string saved_halt_;  // its version and attempt
  // A run whose end was not announced.
  struct Unfinished {
    Run run;
    std::uint32_t stages = 0;
  };
  std::optional<Unfinished> running_;
  std::optional<Unfinished> replaced_;
  Time due_ = kNever;
};

}  // namespace hearsay::services::rollout
