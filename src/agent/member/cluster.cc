#include "agent/member/cluster.h"

#include <any>
#include <utility>

#include "agent/config/published.h"
#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "runtime/host/on_loop.h"

namespace hearsay::agent {
namespace {

constexpr Duration kSignsOfLifeAge = std::chrono::seconds(1);

}  // namespace

void HostCluster::hand_over(std::function<void(bool)> done) {
  ends_ = true;
  host::OnLoop::hand_over(host_,
                          [weak = std::weak_ptr(alive_), done = std::move(done)](const Result<std::uint32_t>& end) {
                            if (!weak.expired()) done(end.has_value());
                          });
}

void HostCluster::leave(Done done) {
  ends_ = true;
  host_.leave([this, weak = std::weak_ptr(alive_), done = std::move(done)](const Result<std::uint32_t>& left) {
    if (weak.expired()) return;
    if (!left) ends_ = false;  // the agent may go on
    if (done) done(left);
  });
}

std::function<void()> HostCluster::ask_any(std::any command, AnyDone done, AnyPart part) {
  std::optional<Error> error = validate_published(command, *this);
  if (ends_ && std::any_cast<FireEvent>(&command) != nullptr)
    error = Error{Errc::wrong_state, "this agent is leaving or ending", "fire the event at another member"};
  if (ends_ && std::any_cast<WriteKv>(&command) != nullptr)
    error = Error{Errc::wrong_state, "this agent is leaving or ending", "write through another member"};
  if (!error) return host_.ask_any(std::move(command), std::move(done), std::move(part));
  if (done) done(Failure(*std::move(error)));
  return [] {};
}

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
