// What the shared configuration has about the rollouts of one prefix: its values, a copy of the last good ones, and
// the records of each run.
#pragma once

#include "services/rollout/judge.h"
#include "services/service.h"

namespace hearsay::services::rollout {

inline constexpr std::size_t kRunsKept = 20;

class Ledger {
 public:
  Ledger(const ServiceRegistry& services, std::string prefix) : services_(services), prefix_(std::move(prefix)) {}

  std::string key(const std::string& rest) const { return std::string(kRolloutKeyPrefix) + prefix_ + "//" + rest; }

  struct Values {
    std::map<std::string, std::string> all;  // by key without the prefix
    KvVersion latest;
    std::string fault;  // they are beyond a limit
    std::string version() const;
  };
  Values present() const { return values_under(prefix_); }
  // Without those that lack a signature which they need.
  Values good() const;
  // Fills in the records about Facts::version.
  void read_records(Facts& facts) const;
  std::vector<Rollout::Past> history(const Facts& facts, const Rollout& present) const;
  // What records Verdict::due.
  std::vector<WriteKv> writes_for(const Facts& facts, const Verdict& verdict) const;

 private:
  template <class Question>
  typename Question::Answer read(const Question& question) const {
    return answer_in<Question>(services_.read(question, {}));
  }
  template <class Record>
  std::optional<Record> record(const std::string& rest) const;
  Values values_under(const std::string& prefix) const;
  // The latest first. Each key is that of its run.
  std::vector<KvEntry> plans() const;
  std::vector<KvChange> copy_present() const;

  const ServiceRegistry& services_;
  const std::string prefix_;
};

}  // namespace hearsay::services::rollout
