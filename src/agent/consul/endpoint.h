// How the endpoints of Consul's API are written: a function for each, in a table for each resource.
//
// A read says first which index its answer has, and makes the answer only if it is needed. So a waiting read costs
// little as long as nothing has changed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "agent/cluster.h"
#include "agent/consul/indexes.h"
#include "agent/consul/objects.h"
#include "agent/consul/recent_answers.h"
#include "agent/consul/request.h"
#include "agent/consul/waiting.h"
#include "http/server.h"

namespace hearsay::agent {
class LocalServices;
}

namespace hearsay::agent::consul {

using Reply = std::shared_ptr<http::Exchange>;

// What all endpoints use. It exists as long as the server.
struct Context {
  Cluster& cluster;
  LocalServices& services;
  Indexes& indexes;
  const Objects& objects;
  RecentAnswers& recent;
  std::string self;               // the name of this member
  std::function<void()> on_left;  // after the answer to agent/leave
};

struct Call {
  const http::Request& request;
  const std::string& name;  // what follows the path of the endpoint
  const Nodes& nodes;
};

struct Found {
  std::optional<std::uint64_t> index;  // none: nobody can wait for it
  std::function<http::Response()> answer;
};
inline Found found(http::Response answer) {
  return {std::nullopt, [answer = std::move(answer)] { return answer; }};
}

struct Endpoint {
  using Read = Found (*)(const Context&, const Call&);
  using Act = void (*)(const Context&, const Call&, const Reply&);
  std::string_view method;
  std::string_view path;  // if it ends with '/', a name follows
  std::variant<Read, Act> run;
  Topic topic = Topic::none;  // what a read waits for
};

inline constexpr std::string_view kKeysPath = "/v1/kv/";

std::vector<Endpoint> catalogue_endpoints();
std::vector<Endpoint> node_endpoints();
std::vector<Endpoint> health_endpoints();
std::vector<Endpoint> agent_endpoints();
std::vector<Endpoint> registration_endpoints();
std::vector<Endpoint> kv_endpoints();
std::vector<Endpoint> event_endpoints();

// Why hearsay does not offer what is at this path of Consul's API, and what to use instead; none: it is unknown.
std::optional<std::string_view> why_not(std::string_view path);
inline constexpr const char* kNoLocks =
    "no locks by gossip: a partition would grant them twice; use etcd or Consul";

}  // namespace hearsay::agent::consul
