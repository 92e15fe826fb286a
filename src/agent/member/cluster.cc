#include "agent/member/cluster.h"

#include <any>
#include <utility>

#include "agent/config/published.h"
#include "hearsay/events.h"
#include "hearsay/hand_over.h"
#include "hearsay/kv.h"

namespace hearsay::agent {
namespace {

constexpr Duration kSignsOfLifeAge = std::chrono::seconds(1);

}  // namespace

void HostCluster::hand_over_events(std::function<void()> done) {
  ends_ = true;
  host_.ask(HandOverEvents{},
            [weak = std::weak_ptr(warn_), done = std::move(done)](const Result<HandOverEvents::Answer>& end) {
              const auto warn = weak.lock();
              if (!warn) return;
              // Other errors say that the node has left, or is defunct.
              if (!end && (end.error().code == Errc::timed_out || end.error().code == Errc::too_large))
                (*warn)(describe(end.error()));
              done();
            });
}

void HostCluster::hand_over(std::function<void(bool)> done) {
  // Both run at once, because a supervisor waits only some seconds.
  const auto has_all_writes = std::make_shared<bool>(true);
  const auto one_done = [left = std::make_shared<int>(2), has_all_writes, done = std::move(done)] {
    if (--*left == 0) done(*has_all_writes);
  };
  hand_over_events(one_done);
  host_.ask(HandOverWrites{},
            [weak = std::weak_ptr(warn_), has_all_writes, one_done](const Result<HandOverWrites::Answer>& end) {
              const auto warn = weak.lock();
              if (!warn) return;
              *has_all_writes = end || end.error().code != Errc::unreachable;
              if (!*has_all_writes) (*warn)(describe(end.error()));
              one_done();
            });
}

void HostCluster::leave(Done done) {
  hand_over_events([this, done = std::move(done)] {
    host_.leave([this, weak = std::weak_ptr(warn_), done](const Result<std::uint32_t>& left) {
      if (!left && !weak.expired()) ends_ = false;  // the agent may go on
      if (done) done(left);
    });
  });
}

std::function<void()> HostCluster::ask_any(std::any command, AnyDone done, AnyPart part) {
  std::optional<Error> fault = fault_of_published(command, *this);
  if (ends_ && std::any_cast<FireEvent>(&command) != nullptr)
    fault = Error{Errc::wrong_state, "this agent is leaving or ending", "fire the event at another member"};
  if (ends_ && std::any_cast<WriteKv>(&command) != nullptr)
    fault = Error{Errc::wrong_state, "this agent is leaving or ending", "write through another member"};
  if (!fault) return host_.ask_any(std::move(command), std::move(done), std::move(part));
  if (done) done(Failure(*std::move(fault)));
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
