// The figures of an agent, for /v1/info and as text for Prometheus.
#pragma once

#include <string>

#include "api/types/info.h"
#include "hearsay/host.h"
#include "http/server.h"

namespace hearsay::agent {

// Figures that change.
struct Figures {
  const NodeInfo& node;
  const SocketCounters& sockets;
  const http::ServerCounters& http;
  Now now;
};
api::Info info_view(const api::AgentFacts& facts, const Figures& figures);
// Prometheus text exposition format 0.0.4. Written by hand, because a library with metric objects would hold every
// figure a second time.
std::string metrics_text(std::string_view version, WallTime started, const Figures& figures);

}  // namespace hearsay::agent
