// The agent's part of a service: its API routes, and additions to its notices for readers of the notice stream.
// Each service has one file here, and a line in all.cc.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agent/api/access.h"
#include "agent/member/cluster.h"
#include "http/server.h"

namespace hearsay::agent {

using Reply = std::shared_ptr<http::Exchange>;

struct Route {
  std::string_view method;
  std::string_view path;  // if it ends with '/', a name follows
  std::function<void(const http::Request& request, const std::string& name, Reply reply)> run;
  std::function<Right(const http::Request&)> right = &right_of_method;  // the right that a request needs
  // For callers that may change something; others may send 64 KiB. Fits the largest value of the shared
  // configuration (kKvValueBytesMax) in base64, with the JSON around it.
  std::size_t body_bytes_max = std::size_t{1536} << 10;
  bool needs_catalogue = false;  // after a start, the answer waits until the agent has asked the others
};

class RouteGroup {
 public:
  virtual ~RouteGroup() = default;
  virtual std::vector<Route> routes() = 0;
  virtual void add_to(const ServiceReport& /*notice*/, boost::json::object& /*out*/) {}
};

// For all services. The cluster must outlive them.
std::vector<std::unique_ptr<RouteGroup>> all_route_groups(Cluster& cluster);

}  // namespace hearsay::agent
