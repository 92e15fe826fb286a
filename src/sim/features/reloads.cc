// Operators change settings of a running agent. A valid configuration is accepted, whatever else happens.
#include "sim/cluster/agents.h"

namespace hearsay::sim {
namespace {

class Reloads final : public Feature {
 public:
  using Feature::Feature;

  bool act(const Fault& fault, base::Rng rng) override {
    if (fault.what != Fault::What::reload) return false;
    const Place place = fault.place;
    Config config = agents_.config(place);
    config.tags = agents_.node(place).info().self.tags;
    if (rng.chance(0.5)) config.tags["reload"] = std::to_string(rng.bounded(1000));
    config.swim.gossip_fanout = static_cast<std::uint8_t>(1 + rng.bounded(4));
    config.swim.indirect_probes = static_cast<std::uint8_t>(rng.bounded(4));
    config.swim.retransmit_mult = static_cast<std::uint8_t>(1 + rng.bounded(5));
    if (rng.chance(0.3)) config.swim.gossip_interval /= 2;
    if (rng.chance(0.2)) config.crash.watch = !config.crash.watch;
    agents_.say(place, "reloads its configuration");
    const auto make = [&](CommandId id) { return Reconfigure{id, config}; };
    agents_.command(place, make, [this, place](const CommandDone& done) {
      if (done.error) agents_.found(place, "a valid configuration is accepted", describe(*done.error));
    });
    return true;
  }
};

}  // namespace

std::unique_ptr<Feature> reload_feature(Agents& agents) { return std::make_unique<Reloads>(agents); }

}  // namespace hearsay::sim
