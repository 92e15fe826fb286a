// What members write about a rollout, as lines of "field value" (docs/protocol/rollouts.md).
#pragma once

#include <string>
#include <vector>

#include "hearsay/rollouts.h"

namespace hearsay::services::rollout {

inline constexpr std::string_view kReportPrefix = "_rollout:";
inline constexpr std::size_t kReasonBytesMax = 400;

// A hash of these texts, in 16 digits.
std::string id_of(std::initializer_list<std::string_view> texts);
std::string digits_of(std::uint64_t hash);

enum class Phase : std::uint8_t { waiting, applying, soaking, passed, failed };
const char* name_of(Phase phase);
inline bool is_trying(Phase phase) { return phase != Phase::waiting && phase != Phase::failed; }

// What a member that takes part publishes.
struct Report {
  std::string prefix{};
  std::string stages{};
  std::string has{};    // a version
  std::string trial{};  // what `phase` is about: a run, and an attempt
  Phase phase = Phase::waiting;
  std::string note{};
  bool is_stopped = false;  // its program does not run
  std::string lost{};       // a member that it has seen go down during this trial
  bool operator==(const Report&) const = default;
  void each(auto field) {
    field("prefix", prefix);
    field("stages", stages);
    field("has", has);
    field("trial", trial);
    field("phase", phase);
    field("note", note);
    field("stopped", is_stopped);
    field("lost", lost);
  }
};

// The last version that has passed all stages. A run is the way of one version from a given good one.
struct Good {
  std::string version{};
  std::string run{};
  void each(auto field) {
    field("version", version);
    field("run", run);
  }
};

struct Plan {
  std::string version{};
  std::string stages{};
  std::vector<std::string> order{};
  void each(auto field) {
    field("version", version);
    field("stages", stages);
    field("member", order);
  }
};

// What operators have said about a run.
struct Orders {
  std::uint32_t attempt = 0;
  bool is_aborted = false;
  bool is_at_once = false;
  std::vector<std::string> skipped{};
  void each(auto field) {
    field("attempt", attempt);
    field("aborted", is_aborted);
    field("all", is_at_once);
    field("skip", skipped);
  }
};

// It outlasts the member that has failed.
struct End {
  std::uint32_t attempt = 0;
  std::uint32_t stage = 0;
  std::string failure{};  // empty: it is done
  void each(auto field) {
    field("attempt", attempt);
    field("stage", stage);
    field("failure", failure);
  }
};

// Both exist for the structs above. Unknown fields are skipped.
template <class Record>
std::string encode(Record record);
template <class Record>
Record decode(std::string_view text);

}  // namespace hearsay::services::rollout
