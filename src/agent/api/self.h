// The routes about the agent itself: probes, figures, tags, settings, reloading and leaving.
#pragma once

#include <functional>

#include "agent/api/router.h"
#include "agent/config/live_settings.h"
#include "agent/member/cluster.h"
#include "agent/member/completeness.h"

namespace hearsay::agent {

// What these routes need of the agent.
struct AgentSelf {
  Cluster& cluster;
  LiveSettings& live;
  std::function<void()> on_left;  // called after the answer to a leave
  std::function<void(const std::function<void(Result<Reloaded>)>& done)> reload{};  // null: reloads are refused
  // Calls `done` when all earlier changes are on the disk. Null: nothing is saved.
  std::function<void(std::function<void(const Result<void>&)> done)> when_saved{};
  std::function<void(NodeInfo&)> add_figures{};  // those of the agent's parts
  FindCompleteness completeness{};               // null: it is whole
  bool has_left_before = false;  // it left its cluster before this start, and does not look for its members
  WallTime started{};
  api::AgentFacts facts{};
  const http::Server* server = nullptr;  // set before the first request
};

// `self` must outlive the server.
void add_self_routes(Router& router, const AgentSelf& self);

// Finds out why this agent is not in its cluster yet. The text is empty if it is.
void find_readiness(const AgentSelf& self, std::function<void(std::string_view why_not)> done);

}  // namespace hearsay::agent
