// Serf's part of a push/pull, which follows memberlist's table (Serf delegate.go LocalState, MergeRemoteState). It
// has the clocks, each member's status time, the members that have left, and recent user events for nodes that
// missed them. The prunes that we remember follow it (wire/prunes.h).
#pragma once

#include "hearsay/node.h"
#include "membership/component/context.h"
#include "membership/component/lamport_clock.h"
#include "membership/serf/intents.h"
#include "services/services.h"

namespace hearsay::serf {

class Sync : public component::UserState {
 public:
  Sync(component::LamportClock& clock, Intents& intents, services::Services& services)
      : clock_(&clock), intents_(&intents), services_(&services) {}

  void write(component::Context& context, Bytes& out) override;
  std::uint64_t hash(const component::Context& context) const override;
  void merge(component::Context& context, const component::Origin& origin, ByteView state, bool joined,
             std::span<const std::string_view> returned) override;
  // Members of this node's previous run that may still return. We list them as known. Otherwise a peer that has
  // restarted, too, would conclude that the cluster has forgotten them. Their time is 0, which changes nothing at
  // the reader.
  void tell_missed(const std::vector<FormerMember>& missed) { missed_ = &missed; }

 private:
  component::LamportClock* clock_;
  Intents* intents_;
  services::Services* services_;
  const std::vector<FormerMember>* missed_ = nullptr;  // entries are only removed
};

}  // namespace hearsay::serf
