// Follows the rollouts of one prefix on this node, whether it takes part or not: gathers the facts, reports
// changes, and writes the records that are due. The node that wrote the version does that first. If it does not,
// others do.
#pragma once

#include "services/rollout/ledger.h"

namespace hearsay::services::rollout {

using component::Context;

class Tracker {
 public:
  Tracker(ServiceRegistry& services, const std::string& prefix)
      : ledger(services, prefix), services_(services), facts_{prefix} {}

  // None: the member has none any more.
  void on_report(const Context& context, const std::string& member, std::optional<Report> report);
  void on_key(const Context& context, const std::string& key);
  void on_member(const Context& context) { note_change(context); }
  void on_time(Context& context);
  Time next_deadline() const { return due_; }

  // Brings the two below up to date.
  void refresh(const Context& context);
  const Facts& facts() const { return facts_; }
  const Verdict& verdict() const { return verdict_; }

  const Ledger ledger;

 private:
  void note_change(const Context& context);
  void read_members(const Context& context);
  void write_records(Context& context);
  // How long this node leaves the records to others; none: its role does not allow them.
  std::optional<Duration> delay(const Context& context) const;

  ServiceRegistry& services_;
  Facts facts_;
  Verdict verdict_{};
  std::map<std::string, Time> reported_at_;
  bool is_stale_ = true;
  bool has_new_values_ = true;
  bool has_new_copy_ = true;
  std::string copy_version_;
  std::string limit_fault_;
  std::string writer_;  // of the latest value
  Time version_since_{};
  std::string duty_;  // identifies the record that is due
  Time duty_since_{};
  Time next_write_{};
  std::string told_;
  Time due_ = kNever;
};

}  // namespace hearsay::services::rollout
