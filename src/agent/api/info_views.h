// The figures of an agent, as JSON for the API and as text for Prometheus. Field names are part of the API: only
// add new ones.
#pragma once

#include <boost/json/value.hpp>
#include <string>

#include "hearsay/host.h"
#include "http/server.h"

namespace hearsay::agent {

boost::json::object counters_view(const Counters& counters);

// Facts that do not change while the agent runs.
struct AgentFacts {
  std::string version;
  std::string bound;
  std::string http;
  std::string https;
  std::string http_socket;
  std::string data_dir;
  std::string label;
  std::string profile;
  WallTime started{};
};
// Figures that change.
struct Figures {
  const NodeInfo& node;
  const SocketCounters& sockets;
  const http::ServerCounters& http;
  Now now;
};
// A short summary for load balancers, with "why" if something is wrong.
boost::json::object health_view(const NodeInfo& node, Now now);
boost::json::object info_view(const AgentFacts& facts, const Figures& figures);

// Prometheus text exposition format 0.0.4. Written by hand, because a library with metric objects would hold every
// figure a second time.
std::string metrics_text(const AgentFacts& facts, const Figures& figures);

}  // namespace hearsay::agent
