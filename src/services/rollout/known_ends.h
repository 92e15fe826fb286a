// The orderly ends of participants that this node was told of, and the leaves that it has seen. They are kept apart
// from the reports, because they may arrive before those, or when no member takes part any more.
//
// Leaves are saved, because all that know of one may restart before the plan has it. Shutdowns are not, because
// such a member may return and take a turn while this node is down.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "services/rollout/facts.h"

namespace hearsay::services::rollout {

// A plan waits for a member without a limit, and a cluster may be switched off for the holidays.
inline constexpr Duration kLeaveRemembered = std::chrono::days(30);

using EndsByName = std::map<std::string, OrderlyEnd>;
using EndsByPrefix = std::map<std::string, EndsByName>;

class KnownEnds {
 public:
  // The end of a later run replaces that of an earlier one. Each call keeps the entry for another hour.
  void remember(const std::string& prefix, const std::string& name, const OrderlyEnd& end, Now now);
  std::optional<OrderlyEnd> find(const std::string& prefix, const std::string& name, Now now) const;
  // Those of members that would still count if they had only fallen silent.
  EndsByPrefix recent(Now now) const;
  // The member is back.
  void forget(const std::string& name);
  void forget_before_run(const std::string& prefix, const std::string& name, std::uint64_t run);
  // Forgets those that are not saved, and that nobody has needed for an hour.
  void expire(WallTime now);

  // Others believe a saved leave only if it is later than a version's write. This node has made that write while
  // those that it has seen leave were still gone, which is worth as much.
  void date_leaves_after_own_write(const std::string& prefix, WallTime written);
  std::vector<RolloutParticipant> saved_leaves(WallTime now) const;
  void resume(const RolloutParticipant& saved, WallTime now);

 private:
  struct Entry {
    OrderlyEnd end;  // without `ago`
    WallTime at{};
    std::optional<Time> steady_at{};  // none: it is from an earlier run of this node
    WallTime needed_at{};

    OrderlyEnd as_of(Now now) const;
  };
  using Entries = std::map<std::string, Entry>;  // by name
  // The latest leaves, sorted by name.
  static std::vector<std::string> names_to_save(const Entries& entries, WallTime now);
  bool has_room_for(const std::string& prefix) const;

  std::map<std::string, Entries> by_prefix_;
  WallTime expired_at_{};
};

}  // namespace hearsay::services::rollout
