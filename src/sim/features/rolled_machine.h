// A simulated server for rollouts: a directory, and a program that runs what is in the directory.
#pragma once

#include <map>
#include <string>

#include "services/rollout/follower.h"
#include "sim/features/rollout_promises.h"

namespace hearsay::sim {

inline constexpr const char* kRolledPrefix = "web/";
inline constexpr const char* kBrokenService = "it is broken";  // as its check says

class RolledMachine final : public services::rollout::Machine {
 public:
  // `versions`: by their ids. It outlives this, as `promises` does.
  RolledMachine(Agents& agents, Place place, const std::map<std::string, RolledVersion>& versions,
                RolloutPromises& promises)
      : agents_(agents), place_(place), versions_(versions), promises_(promises) {}

  struct Directory {
    std::string present{};
    std::string fallback{};
    std::string memory{};
  };
  Directory directory;
  bool is_running = false;         // its program
  bool hangs_when_broken = false;  // so its check fails only at the timeout
  Duration booted_at{};            // its service is unhealthy until then
  Rollout status;                  // that its agent has last shown

  // What the check of its service says.
  void add_health(StepRollout& step) const;
  // What `--once --last-good` does in the directory of a sync.
  void run_boot_script();
  // The files change at once, but `--then` may take a while (ClusterPlan::slow_commands). apply() cannot wait for
  // that, so it answers `interrupted`, which is true if the sync ends meanwhile. Its next call has the result.
  bool is_command_running() const { return agents_.cluster().elapsed() < command_ends_at_; }
  bool owes_result() const { return owes_result_; }
  void end_command();

  bool has_files() const override { return !directory.present.empty(); }
  Result<void> save_memory(const std::string& memory) override;
  void log(const std::string& /*line*/) override {}
  Readiness prepare(const std::string& version, const RolloutTask& task) override;
  Result<Applied> apply(const std::string& version, bool is_trial) override;
  void maybe_retry() override;
  std::string error() const override;
  bool has_fallback() const override { return !directory.fallback.empty(); }
  void keep_as_fallback() override { directory.fallback = directory.present; }
  void go_back() override { run(directory.fallback); }

 private:
  RolledVersion::Flaw flaw() const;
  bool is_disk_full() const;
  // Whether two versions have the same files for this machine.
  bool are_alike(const std::string& left, const std::string& right) const;
  Applied run(const std::string& version);
  void start_command();

  Agents& agents_;
  const Place place_;
  const std::map<std::string, RolledVersion>& versions_;
  RolloutPromises& promises_;
  base::Rng rng_ = base::Rng(agents_.plan().seed + place_).fork("slow commands");
  Duration since_{};  // its program has run with the present files
  Duration command_ends_at_{};
  bool owes_result_ = false;
  bool has_good_version_ = false;
  std::string excluded_from_;  // a version that changed nothing here when it was rolled out
  std::string unwritten_;      // a version for which the disk had no room
};

}  // namespace hearsay::sim
