// What the shared configuration has about the rollouts of one prefix: its values, a copy of the last good ones, and
// the records of each run.
#pragma once

#include "services/rollout/judge.h"
#include "services/rollout_keys.h"
#include "services/service.h"

namespace hearsay::services::rollout {

inline constexpr std::size_t kRunsKept = 20;

// The prefix for which this key records a plan, a halt or an end; empty: it is another key.
std::string prefix_of_run(std::string_view key);

class Ledger {
 public:
  Ledger(const ServiceRegistry& services, std::string prefix) : services_(services), prefix_(std::move(prefix)) {}

  std::string key(const std::string& rest) const { return records_folder_of(prefix_) + rest; }

  // Whether this is a value under the prefix, or one of its records.
  bool has_key(std::string_view name) const;
  // Whether the history has a halt, or its latest plan has no end.
  bool has_open_run() const;

  struct Values {
    std::map<std::string, std::string> all;  // by key without the prefix
    KvVersion latest;
    std::string error;  // they are beyond a limit
    std::string version() const { return version_of(all); }
  };
  Values present() const { return values_under(prefix_); }
  // Without those that lack a signature which they need.
  Values good() const;
  // See kLastGoodVersion.
  ReadRolloutVersion::Answer last_good() const;
  ReadUntriedGroups::Answer untried_groups() const;
  // Fills in the records of both runs. `written`: the latest write of the present values.
  void read_records(Facts& facts, const KvVersion& written) const;
  // Fills in the orders and the halt.
  void read_run(Run& run) const;
  std::vector<Rollout::Past> history(const Facts& facts, const Rollout& present) const;
  // The writes for the record that is due.
  std::vector<WriteKv> writes_for(const Facts& facts, const Run& run, const Verdict& verdict) const;
  // The write that turns the records of a run into those of `after`.
  WriteKv write_for(const Run& before, const Run& after) const;
  KvChange plan_change(const Run& run, Plan plan) const;

 private:
  template <class Question>
  typename Question::Answer read(const Question& question) const {
    return answer_in<Question>(services_.read(question, {}));
  }
  template <class Record>
  std::optional<Record> record(const std::string& rest) const;
  std::set<std::string> groups_in(const char* folder) const;
  std::vector<LateEnd> late_ends_in(const std::string& trial) const;
  bool has_keys_under(const std::string& folder) const;
  Values values_under(const std::string& prefix) const;
  // The latest first. Each key is that of its run.
  std::vector<KvEntry> plans() const;
  // Whether this prefix has records, or one above or below it.
  bool overlaps_any_rollout() const;
  // Whether a value under the prefix was written or deleted after the orders of this run.
  bool was_written_since_orders(const Run& run) const;
  // Whether the present values are those of this last good version, without some keys.
  bool has_only_deletions_since(const std::string& good_version) const;
  bool has_run_besides(const Run& run) const;
  // Fills in Run::other_trials and Run::other_order.
  void read_other_runs(Run& run, const KvVersion& written) const;
  std::optional<End> halt_of_other_run(const Run& run, const KvVersion& written) const;
  std::vector<KvChange> delete_old_runs(const Facts& facts) const;
  std::vector<KvChange> copy_present() const;
  KvChange addition_to(const char* folder, const std::string& record) const;
  void add_groups(const char* folder, const std::set<std::string>& groups, std::vector<KvChange>& changes) const;
  void delete_folder(const std::string& folder, std::vector<KvChange>& changes) const;

  const ServiceRegistry& services_;
  const std::string prefix_;
};

}  // namespace hearsay::services::rollout
