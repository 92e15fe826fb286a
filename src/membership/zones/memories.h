// Forgets the far members that only this node's last run knew (join/former), once the cluster knows better: their
// zone is back without them, or other members have stopped listing the zone.
#pragma once

#include <map>
#include <string>

#include "membership/component/context.h"
#include "membership/zones/gateways.h"
#include "wire/zones.h"

namespace hearsay::zones {

class Memories {
 public:
  void on_ack(const component::Context& context, const Rosters& rosters, const wire::ZoneAck& ack);
  // Call it in each interval for each other zone. `back`: since when it is heard; none: it is cut off.
  void on_tick(component::Context& context, const std::string& name, const Roster& zone, std::optional<Time> back);

  template <class Archive>
  void fields(Archive& archive) {
    for (auto& [name, since] : omitted_) archive(since);
  }

 private:
  std::map<std::string, Time> omitted_;  // by zone: no ack has listed it since one that omitted it
};

}  // namespace hearsay::zones
