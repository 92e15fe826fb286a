#include "agent/cluster.h"

namespace hearsay::agent {
namespace {

constexpr Duration kSignsOfLifeAge = std::chrono::seconds(1);

}  // namespace

void HostCluster::members(std::function<void(Members, Now)> done) {
  host_.post([snapshot = snapshot_, done = std::move(done)](Node& node, Now now) {
    const std::uint64_t version = node.members_version();
    // A new sign of life does not change the version, so an old snapshot is renewed, too.
    if (!snapshot->members || snapshot->version != version || now.steady - snapshot->at > kSignsOfLifeAge) {
      snapshot->members = std::make_shared<const std::vector<Member>>(node.members());
      snapshot->version = version;
      snapshot->at = now.steady;
    }
    done(snapshot->members, now);
  });
}

void HostCluster::info(std::function<void(const NodeInfo&, const SocketCounters&, Now)> done) {
  host_.post([this, done = std::move(done)](Node&, Now now) { done(host_.info(), host_.socket_counters(), now); });
}

void HostCluster::history(std::function<void(const std::vector<Notice>&)> done) {
  host_.post([done = std::move(done)](Node& node, Now) { done(node.history()); });
}

}  // namespace hearsay::agent
