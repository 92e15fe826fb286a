#include <map>

#include "hearsay/catalogue.h"
#include "sim/checkers/checker.h"

namespace hearsay::sim {

namespace {

constexpr const char* kService = "web";  // the one that the fault injector registers
constexpr const char* kKey = "service:web";

class ServicesArePublished final : public Checker {
 public:
  const char* name() const override { return "the catalogue says what members publish"; }

  std::string on_change(Place, const MemberChange&) override { return {}; }

  std::string look(const SimulatedCluster& cluster, Place place) override {
    const Node& node = cluster.node(place);
    std::map<std::string, std::string> ports;  // of each member
    for (const NodeState& state : node.read(ReadStates{{kKey}})) {
      const auto member = node.read(ReadMember{state.member});
      if (state.items.empty() || !member || member->status == Status::left) continue;
      ports[state.member] = state.items.front().value.substr(state.items.front().value.rfind(' ') + 1);
    }
    for (const FoundInstance& instance : node.read(FindInstances{kService, Health::critical})) {
      const auto published = ports.find(instance.member);
      if (published == ports.end()) return instance.member + " publishes no service, but has an instance";
      if (published->second != std::to_string(instance.port))
        return instance.member + " publishes port " + published->second + ", but has " +
               std::to_string(instance.port);
      ports.erase(published);
    }
    return ports.empty() ? std::string() : ports.begin()->first + " publishes a service, but has no instance";
  }
};

}  // namespace

std::unique_ptr<Checker> services_are_published() { return std::make_unique<ServicesArePublished>(); }

}  // namespace hearsay::sim
