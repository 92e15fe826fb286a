// Who may apply a version. These are pure functions of what a node knows (docs/decisions/0072).
#pragma once

#include <map>
#include <optional>

#include "services/rollout/records.h"

namespace hearsay::services::rollout {

// A member of a later stage that went down before its turn is waited for this long.
inline constexpr Duration kAbsentWait = std::chrono::seconds(10);

enum class Presence : std::uint8_t { up, suspect, down, left };

struct Participant {
  Presence presence = Presence::down;
  Duration down_for{};
  std::string zone{};
  Report report{};
  Duration report_age{};
  bool is_up() const { return presence == Presence::up; }
};

struct Facts {
  std::string prefix;
  std::string version{};  // empty: there are no keys
  Duration version_age{};
  std::string obstacle{};  // why nothing can be decided
  Good good{};
  std::optional<Plan> plan{};
  Orders orders{};
  std::optional<End> end{};
  std::map<std::string, Participant> members{};

  std::string run() const { return id_of({version, good.run}); }
  std::string trial() const { return run() + "." + std::to_string(orders.attempt); }
};

struct Verdict {
  Rollout rollout;
  bool is_for_all = false;  // every member takes the present version
  // What is true, and not yet in the store.
  enum class Due : std::uint8_t { nothing, plan, halt, good };
  Due due = Due::nothing;
  std::string lost{};  // the member whose death halts it, if this node has that member's report

  bool is_taken_back() const {
    return rollout.state == Rollout::State::halted || rollout.state == Rollout::State::aborted;
  }
  // 0: it has none.
  std::uint32_t stage_of(const std::string& member) const;
  bool may_apply(const std::string& member) const;
};
Verdict judge(const Facts& facts);

// The members that were up when the version came. Each zone has its first one before any has its second, and after
// that its share.
Plan make_plan(const Facts& facts);

}  // namespace hearsay::services::rollout
