// Checks what docs/guarantees.md promises about rollouts, with only what a user knows: which versions were written,
// which machine ran which, what happened to the machines, and what `hearsay rollout status` printed.
#pragma once

#include <array>
#include <map>
#include <set>
#include <string>

#include "hearsay/rollouts.h"
#include "sim/cluster/agents.h"

namespace hearsay::sim {

// One member, two more, and the rest.
inline constexpr const char* kRolloutStages = "1,3";

// What a machine could go back to: nothing, files from before its first sync, or a version that it has applied.
enum class FilesBefore : std::uint8_t { none, own, version };

struct RolledVersion {
  enum class Flaw : std::uint8_t { none, does_not_start, turns_unhealthy, kills_machine };
  std::string value;
  Flaw flaw = Flaw::none;
  std::uint64_t victims = ~std::uint64_t{0};  // a bit for each place
  Duration deadly_until{};                    // afterwards it only does not start
  bool is_initial = false;                    // it is there before the first sync
  // Not null: it differs from that version only in a file for the machines with a tag.
  const RolledVersion* base = nullptr;
  std::uint64_t group = 0;  // a bit for each place that gets a further file with it
  // Not null: it has the group's file of that version, whose flaw is in that file, and which its writer saw halted
  // by a member of the group.
  const RolledVersion* halted_before = nullptr;
  // Not null: it has the group's file of that version, which its writer saw as the last good one.
  const RolledVersion* good_before = nullptr;

  bool has_group() const { return base != nullptr || group != 0; }
  bool is_in_group(Place place) const { return base != nullptr ? is_for(place) : (group >> place % 64 & 1) != 0; }
  const std::string& file_of_group() const {
    const RolledVersion* before = halted_before != nullptr ? halted_before : good_before;
    return before != nullptr ? before->file_of_group() : value;
  }
  bool is_for(Place place) const { return base == nullptr || place % 3 != 2; }
  // The version whose files this machine has with it.
  const RolledVersion& files_at(Place place) const { return is_for(place) ? *this : base->files_at(place); }
  Flaw flaw_at(Place place) const {
    const RolledVersion& files = files_at(place);
    return (files.victims >> place % 64 & 1) != 0 ? files.flaw : Flaw::none;
  }
  bool is_flawless() const { return flaw == Flaw::none && (base == nullptr || base->is_flawless()); }
};

class RolloutPromises {
 public:
  // `versions`: by their ids. It outlives this.
  RolloutPromises(Agents& agents, const std::map<std::string, RolledVersion>& versions)
      : agents_(agents), versions_(versions) {}

  void on_written(const std::string& version) { histories_[version].written_at = agents_.clock(); }
  // The machine runs this version from now on; empty: none.
  void on_runs(Place place, const std::string& version, FilesBefore before);
  // The machine has this version from now on, but its files have stayed the same, because it lacks the tag.
  void on_unaffected(Place place, const std::string& version);
  void on_started(Place place);
  void on_shutdown(Place place);
  // Its agent is away, or its command has not ended. Until on_watched(), its time with the version proves nothing.
  void on_unwatched(Place place);
  void on_watched(Place place);
  // Its agent has stayed away, so its sync has taken this version back, or would have if it had any other files.
  void on_unwatched_turn_over(Place place, const std::string& version);
  // The machine has other files to go back to, and its agent has crashed or was told to end this long ago.
  void check_time_without_agent(Place place, Duration away_for);
  void on_barred(Place place);
  // A check has found the service broken, and the agent has refused the step that says so.
  void on_broken_while_barred(Place place);
  void on_allowed_again(Place place);
  void on_disk_replaced(Place place);
  void on_told_good(Place place, const std::string& version);
  void on_order(const std::string& version);
  void on_status(Place place, const Rollout& rollout);
  // Whether it has its group's file from a version that was halted, so that it must wait for a member of the group.
  bool has_halted_file(const RolledVersion& version) const;
  bool has_tried_file(const RolledVersion& version) const { return tried_files_.contains(version.file_of_group()); }
  // After the faults: what is wrong with this status; empty: nothing.
  std::string disagreement(const std::vector<Place>& together, const Rollout& rollout);

 private:
  // The machines that take turns with each other: those of the stages, or those that come late.
  struct Group {
    std::set<Place> exposed{};  // they run the version unproven, or it has failed there
    std::set<Place> proven{};   // it has worked there for the soak time
  };
  struct History {
    Group staged{};
    Group late{};
    // Those of its group that have taken it as the last good version, before the group's file had worked anywhere.
    Group first_in_group{};
    std::array<Group*, 3> groups() { return {&staged, &late, &first_in_group}; }
    std::set<Place> ran{};
    Duration written_at{};
    bool is_done = false;
    bool is_held_up = false;  // that is reported only once
    bool has_orders = false;
    bool is_first = false;      // of a cluster, so it has a single stage
    std::set<Place> at_once{};  // the machines of that stage
  };
  struct MachineLog {
    // It was barred or lost its agent in its turn, and had nothing to go back to. So its next turn changes no
    // files.
    enum class Turn : std::uint8_t { usual, interrupted, resumed };
    Turn turn = Turn::usual;
    bool was_barred_in_turn = false;  // and it still runs that version
    bool is_watched = true;
    std::string version{};
    Duration since{};
    Duration up_since = Duration::max();
    std::optional<Duration> blocked_since{};  // by the status of its agent
    std::set<std::string> printed_halts{};
    std::set<std::string> printed_good{};
    bool has_lost_disk = false;  // and has heard of no good version since
  };
  void note_soaked_machines();
  // Whether all machines that it could meet have lost their disks. Nothing tells them from a new cluster.
  bool has_cluster_begun_again(Place observer) const;
  void check_limit(Place place, const std::string& version, const Group& group, std::size_t allowed,
                   const char* promise);
  void check_other_version(Place place, const std::string& version);
  void check_untried_file(Place place, const std::string& version);
  void check_turn(Place place, const std::string& version);
  void check_stage(Place place, const Rollout& rollout);
  void check_halt(Place place, const Rollout& rollout);
  void check_pace(Place place, const Rollout& rollout);
  bool has_passed_in_group(const std::string& version);
  void check_success(Place place, const Rollout& rollout);

  Agents& agents_;
  const std::map<std::string, RolledVersion>& versions_;
  std::map<std::string, History> histories_;
  std::map<Place, MachineLog> machines_;
  std::set<std::string> halted_files_;  // of groups that have had a machine; a version with it was shown as halted
  std::set<std::string> tried_files_;   // of groups; each has worked on a member, or was in a first version
};

// Whether members only come, leave and shut down in this plan.
bool has_only_orderly_churn(const ClusterPlan& plan);

}  // namespace hearsay::sim
