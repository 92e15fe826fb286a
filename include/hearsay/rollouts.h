// Applies each new version of the keys under a prefix in stages, and takes it back if it fails (docs/rollouts.md).
// `hearsay kv sync --stages` runs this loop on each member, and so can a program:
//
//   StepRollout step{.prefix = "web/", .stages = "1,10%", .soak = 30s};
//   step.process = std::to_string(std::random_device{}());
//   for (;; std::this_thread::sleep_for(500ms)) {
//     const RolloutTask task = host->ask(step, 5s).value();
//     step.memory = task.memory;  // and save it
//     if (task.id.empty() || task.id == step.done) continue;
//     const auto values = host->read(ReadRolloutVersion{step.prefix, task.version});
//     if (!values) continue;
//     step.fault = apply(*values);
//     step.done = task.id;
//   }
//
// Before the program ends, it takes one more step with `is_stopping`, and handles that answer like any other: its
// task may be to go back. For steps that fail during a trial, see StepRollout::has_gone_back.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/kv.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

// Members keep plans, results and the last good values in keys that begin with this, the prefix, and "//".
inline constexpr std::string_view kRolloutKeyPrefix = "_rollouts/";
inline bool is_rollout_key(std::string_view key) {
  return key.starts_with(kRolloutKeyPrefix) && key.find("///") != std::string_view::npos;
}
// Lists for people leave them out, unless their prefix asks for them.
inline bool is_hidden_rollout_key(std::string_view key, std::string_view prefix) {
  return prefix.empty() && is_rollout_key(key);
}
inline constexpr std::size_t kRolloutsMax = 256;
// For the keys under one prefix.
inline constexpr std::size_t kRolloutKeysMax = 20'000;
inline constexpr std::size_t kRolloutBytesMax = std::size_t{16} << 20;
// For one version (StepRollout::groups). That is more than the changes of all files of a cluster can make.
inline constexpr std::size_t kRolloutGroupsMax = 1024;
// For each name in StepRollout::all_groups, and for all of them together.
inline constexpr std::size_t kRolloutGroupNameBytesMax = 512;
inline constexpr std::size_t kRolloutGroupNamesBytesMax = std::size_t{40} << 10;

// What a member's version does not tell about its directory, if tags decide who gets which file. These are names of
// files in the cluster.
struct RolloutFiles {
  static constexpr std::size_t kBytesMax = std::size_t{160} << 10;  // of all names
  std::vector<std::string> tagged{};  // it has these files of that version, which are only for some members
  std::vector<std::string> kept{};    // these are left from an earlier version, because that one has none for it
};

// The present version of a prefix, as this node sees it.
struct Rollout {
  enum class State : std::uint8_t {
    running,
    blocked,  // it cannot continue now, and nothing is taken back; `reason` says why
    halted,
    aborted,
    done,
    replaced,  // only in the history
  };
  // Why a rollout is blocked.
  enum class Cause : std::uint8_t {
    none,
    incomplete,       // this node does not have all keys yet
    too_large,        // the prefix is beyond a limit
    too_few_members,  // fewer than `needed` are up
    member_silent,    // nobody knows whether a member has applied the version
    member_stuck,     // a member cannot begin, for example because its disk is full
    records,          // no member can write the records
  };
  enum class MemberState : std::uint8_t { waiting, applying, soaking, passed, failed, down, skipped };
  struct Member {
    std::string name;
    std::uint32_t stage = 0;  // from 1; 0: it has its turn after the last stage
    std::string state{};      // the name of `status`
    std::string version{};    // that it has; empty: not known
    std::string note{};
    MemberState status = MemberState::waiting;
    bool has_tried = false;               // it has begun to apply the present version
    bool is_on_trial = false;             // it would go back from its version if it lost its agent
    bool is_excluded = false;             // the changes of the present version are only for other members
    bool has_departed = false;            // it has left or shut down, so nobody waits for it
    std::string last_tried{};             // if it went down with no known `version`: the one that it may have
    std::optional<RolloutFiles> files{};  // none: its program does not say
  };
  struct Past {
    std::string version;
    WallTime began{};
    State state = State::replaced;
    std::string reason{};
  };
  // "stage 1 of 4: n12 has applied it, and is being watched"
  std::string line() const;

  std::string prefix;     // of files: with kFileKeyPrefix
  std::string version{};  // a hash of the keys and values
  std::string good{};     // the last version that has passed all stages; empty: none
  State state = State::running;
  std::uint32_t stage = 0;
  std::uint32_t stages = 0;
  std::string reason{};
  std::vector<Member> members{};               // in the order of the stages
  std::vector<std::string> other_stages{};     // members that ask for other stages than those in use
  std::vector<std::string> not_taking_part{};  // the other members that are up
  std::vector<Past> history{};                 // the latest first
  Cause cause = Cause::none;
  std::uint32_t needed = 0;          // how many members must have the version for a success
  bool is_restored_in_part = false;  // it is halted, because the restore of a snapshot has not ended
  // These have left or shut down while they tried this version, and are not up now.
  std::vector<std::string> ended_in_trial{};
  std::vector<std::string> untried_groups{};  // see RolloutTask::untried_groups
  // These have just stopped reporting, and may lack the version although it is done. Their syncs may be running
  // while their agents restart, so wait until they are back, or no longer named here.
  std::vector<std::string> may_return{};
};
const char* name_of(Rollout::State state);
const char* name_of(Rollout::Cause cause);
const char* name_of(Rollout::MemberState state);

struct ListRollouts {
  using Answer = std::vector<Rollout>;
  std::string prefix{};  // only those that begin with this
};

// What this member should have.
struct RolloutTask {
  std::string id{};       // empty: leave everything as it is
  std::string version{};  // empty: there is no good one
  bool is_trial = false;  // a failure halts the rollout, so do not try again
  std::string memory{};   // save it before you act, so that a crash counts as a failure
  std::string next{};     // the version that this member will try next; empty: none
  std::string good{};     // the last version that has passed all stages
  // Only with StepRollout::keeps_fallback: go back to your own copy of `version`, which the cluster has no more.
  bool is_own_copy = false;
  std::string fallback{};  // whenever this is the version that you have, make it your own copy
  // The groups whose changes are in `good`, but have passed on no member yet. Name each in StepRollout::all_groups
  // for as long as its change is in the prepared version, and in `groups` if this member is in it. A member of such
  // a group that has no version yet waits for a turn. Its `fallback` is then "empty", which stands for no files.
  std::vector<std::string> untried_groups{};
};

// Takes part, and says how this member is. Errors: invalid_argument, too_large, wrong_state (another holder takes
// part, or KvConfig::signers forbid the records).
struct StepRollout {
  using Answer = RolloutTask;
  std::string prefix;       // ends with '/'
  std::string stages;       // how many members have a version after each stage: "1,10%,50%". The rest follow
  Duration soak{};          // for how long this member must stay healthy
  std::string holder{};     // tells programs on one member apart
  std::string memory{};     // of the last answer, also of an earlier run
  std::string done{};       // the id of the last task that has ended
  std::string fault{};      // why it has failed; empty: it has succeeded
  std::string unhealthy{};  // what is wrong now; empty: nothing
  std::string not_ready{};  // why it cannot begin with the present version yet
  Duration task_max = std::chrono::minutes(5);  // without a task, the next step must come within 10 s
  bool is_stopping = false;                     // this is the last step before an orderly end, which is no failure
  bool is_stuck = false;                        // `not_ready` needs an operator
  // How long ago the check began that `unhealthy` rests on. One from before the task's end does not count.
  Duration health_age{};
  // The version (RolloutTask::next) that `not_ready`, `is_excluded` and `groups` are about. None: the present one.
  std::optional<std::string> prepared{};
  bool is_excluded = false;     // the changes of that version are only for other members
  bool is_unchanged = false;    // the last task had nothing to change
  bool keeps_fallback = false;  // see RolloutTask::fallback; without it, a late member cannot go back
  // Only says that the program still works on its task. The next step must then come within 10 s. The answer is
  // empty. With `memory` and `process`, an agent that has restarted during the task continues the trial.
  bool is_heartbeat = false;
  // Since the last answer, the program has left its trial and returned to RolloutTask::fallback, because its steps
  // have failed for 10 s, or its last one before an orderly end has. That is no failure. None: it may have, so
  // after such a gap it gets the trial's task again, with a new id.
  std::optional<bool> has_gone_back{};
  // How long ago the oldest check began whose result is still open, for example because the service hangs. A soak
  // does not end while one is open that began in it.
  Duration health_pending{};
  // Differs with each start of the program. Without it, a restart shows only if `done` becomes empty, so a crash
  // during the first task of a process is missed.
  std::string process{};
  // If the version in `prepared` has changes that only some members get: a name for each such group that this
  // member is in, up to kRolloutGroupsMax. Each group has a first stage of its own, because other members prove
  // nothing about its changes.
  std::vector<std::string> groups{};
  // For a prefix of files. The status shows them, so that a writer can tell who has applied its change.
  std::optional<RolloutFiles> files{};
  // The names of all groups of the version in `prepared`, also of those that this member is not in, and up to
  // kRolloutGroupsMax. A name must stay the same for as long as its change does, and no longer. A change that was
  // being tried when a version was stopped must then pass in a later one, even if its group has no member.
  std::vector<std::string> all_groups{};
};
std::optional<Error> fault_of(const StepRollout& step);

// The values of the present or the last good version, by key without the prefix. None: this node lacks that
// version. kLastGoodVersion names the last good one, even while no member takes part; before the first rollout,
// that is the present one.
inline constexpr std::string_view kLastGoodVersion = "good";
struct ReadRolloutVersion {
  static constexpr bool kIsQuestion = true;
  using Answer = std::optional<std::map<std::string, std::string>>;
  std::string prefix;
  std::string version;
};

// What a boot script must know before it takes the last good version without a turn.
struct ReadUntriedGroups {
  static constexpr bool kIsQuestion = true;
  struct Answer {
    std::vector<std::string> groups;  // see RolloutTask::untried_groups
    std::string stages;               // those of the members; empty: not known
  };
  std::string prefix;
};

// An operator's order for the present version. Errors: not_found, wrong_state, and those of WriteKv.
struct ControlRollout {
  using Answer = KvVersion;
  enum class Action : std::uint8_t {
    resume,      // after a halt: begin again with the first stage
    resume_all,  // all members in one stage
    abort,       // all go back
    skip,        // continue without `member`
  };
  std::string prefix;
  Action action = Action::resume;
  std::string member{};
};

// A rollout has begun, or has another stage or state. It has no lists.
struct RolloutChanged {
  static constexpr std::string_view kKind = "rollout";
  void fields(Fields& to) const;
  std::string line() const;
  Rollout rollout;
};

struct RolloutFigures {
  static constexpr std::string_view kKind = "rollouts";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint32_t running = 0;
  std::uint32_t blocked = 0;
  std::uint32_t halted = 0;
  std::map<Rollout::Cause, std::uint32_t> blocked_by{};
};

// Begins the keys of the state under which participants publish their reports.
inline constexpr std::string_view kRolloutReportPrefix = "_rollout:";

// For drivers that save a node's state (Host does). After a restart, a node needs these members to tell whether it
// is cut off from most of those that take part.
struct RolloutParticipant {
  enum class Kind : std::uint8_t {
    counted,            // it counts towards the share of the prefix
    left,               // it counts no more, because it has left at `last_up`
    unheard,            // it may have no sync; this node has missed it since a restart during a rollout
    left_without_sync,  // a permanent member that has left at `last_up`; it has no prefix
  };
  std::string prefix;
  std::string name;
  WallTime last_up{};
  Kind kind = Kind::counted;
  bool ends_list = false;      // counted: with those before it, these are all members that count for the prefix
  std::uint64_t left_run = 0;  // left: the run in which it did so; never 0
  bool operator==(const RolloutParticipant&) const = default;
};
struct ReadRolloutParticipants {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<RolloutParticipant>;
  WallTime now{};
};
struct ResumeRolloutParticipants {
  struct Answer {};
  std::vector<RolloutParticipant> participants;
};

}  // namespace hearsay
