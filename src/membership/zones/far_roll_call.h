// Checks the members of another zone that cannot do that itself.
//
// If all members of a zone live for seconds, none lives long enough to declare another one failed. One that was
// killed, or whose farewell was lost, would stay alive with its services, and would soon be a gateway. So while
// only young members of a zone answer, a gateway pings the older ones. One answer from those ends the check,
// because that member can judge its zone. Those that stay silent have left; if one runs after all, it refutes that.
#pragma once

#include <map>
#include <vector>

#include "membership/component/context.h"
#include "membership/zones/gateways.h"

namespace hearsay::zones {

// A member counts as young for this many of zones.interval.
inline constexpr int kYoungFor = 12;

class FarRollCall {
 public:
  // Returns the members to ping in this interval. `peer`: GatewayLink::peer().
  std::vector<MemberId> begin_interval(component::Context& context, const Roster& zone, MemberId peer);

  template <class Archive>
  void fields(Archive& archive) {
    archive(pings_, answering_);
  }

 private:
  // Counted instead of the time, so that a pause of this process accuses nobody.
  std::map<MemberId, unsigned> pings_;
  table::GatewayRank answering_ = table::GatewayRank::willing;  // the rank of the member that has answered last
};

}  // namespace hearsay::zones
