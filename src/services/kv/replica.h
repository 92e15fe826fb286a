// This node's copy of the shared configuration: the entries, the clock for writes, and whether others may have
// later entries. All parts of the service use it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "services/kv/clock.h"
#include "services/kv/clock_warnings.h"
#include "services/kv/missing_members.h"
#include "services/kv/newcomer.h"
#include "services/kv/shared_settings.h"
#include "services/kv/store.h"

namespace hearsay::services::kv {

class Replica {
 public:
  Replica(const Config& config, base::Rng its_rng)
      : self(config.name), rng(its_rng), store(config.kv), shared_settings(config.kv) {}

  bool is_empty() const { return store.entries().empty() && store.known.size() == 0; }
  std::uint64_t now_ms(const component::Context& context) const { return clock.now_ms(context.now); }
  // When the next entry expires or is forgotten, or when to ask again.
  Time next_end(const component::Context& context) const;
  // Deletes the entries that have expired, and returns their keys. Forgets old deletions.
  std::vector<std::string> expire(const component::Context& context);
  void on_identities_changed(const component::Context& context);
  // Call it now and then, so that waits for a second opinion can end.
  void look_for_missing_members(component::Context& context);
  // A member has sent its clock.
  void on_clock(component::Context& context, const wire::KvView& theirs);
  // The member is gone, so its clock no longer counts.
  void forget_clock(std::string_view member);
  // Makes sure that this node's next write is later than these.
  void witness(const component::Context& context, const std::vector<wire::KvRecord>& records);
  // Restores entries from the disk.
  void restore(const component::Context& context, const KvToKeep& kept);
  // Keeps to KvConfig::past_writers_max, and warns of keys that have come from before the horizon.
  void forget_past_writers(component::Context& context);
  // Sends a member the hash of our entries, and our time. `hurry`: the member should compare at once; `asks`: it
  // should only answer with its own.
  void tell_view(component::Context& context, MemberId to, bool hurry, bool asks = false) const;

  const std::string self;
  base::Rng rng;
  Clock clock;
  ClockWarnings warnings;
  Store store;
  SharedSettings shared_settings;
  Newcomer newcomer;
  MissingMembers missing_members;
  Time compared_at{};  // see ReadLastComparison
};

}  // namespace hearsay::services::kv
