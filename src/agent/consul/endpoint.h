// How the endpoints of Consul's API are written: a function for each, in a table for each resource.
//
// A read first says what its answer depends on, and writes the answer only if that has changed. Equal requests
// share one answer (reads.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "agent/access/role.h"
#include "agent/consul/ignored.h"
#include "agent/consul/indexes.h"
#include "agent/consul/objects.h"
#include "agent/consul/reads.h"
#include "agent/consul/request.h"
#include "agent/consul/rows.h"
#include "agent/member/cluster.h"
#include "http/server.h"

namespace hearsay::agent {
class LocalServices;
}

namespace hearsay::agent::consul {

// What all endpoints use. It exists as long as the server.
struct Context {
  Cluster& cluster;
  LocalServices& services;
  Indexes& indexes;
  const Objects& objects;
  std::string self;               // the name of this member
  std::function<void()> on_left;  // after the answer to agent/leave
  IgnoredParts& ignored;
  std::function<bool()> is_ready;  // whether reads of keys and services are answered
};

// It stays as it is until its answer is written.
struct Call {
  http::Request request;
  std::string name;  // what follows the path of the endpoint
  std::shared_ptr<const Nodes> nodes{};
  std::string datacenter{};  // only its members count; empty: all
};

struct Found {
  std::function<void(Rows&)> write;
  // A hash of everything that the answer is made from. None: it is written for each request.
  std::optional<std::uint64_t> basis{};
  // The version of the catalogue that the answer has. None: it depends on more than one service.
  std::optional<std::uint64_t> version{};
};
inline Found found(http::Response answer) {
  return {[whole = std::move(answer)](Rows& out) { out.answer(whole); }};
}

struct Endpoint {
  using Read = Found (*)(const Context&, const Call&);
  using Open = std::unique_ptr<Reading> (*)(const Context&, Call);  // a read that keeps more than its answer
  using Act = void (*)(const Context&, const Call&, const Reply&);
  std::string_view method;
  std::string_view path;  // if it ends with '/', a name follows
  std::variant<Read, Open, Act> run;
  // What it understands beside the parameters of all requests, separated by spaces. Others are ignored.
  std::string_view parameters{};
  Topic topic = Topic::none;  // what a read waits for
};

// `has_index`: clients can wait for a change of its answer.
std::unique_ptr<Reading> open_read(const Context& context, Call call, Endpoint::Read read, bool has_index);

inline constexpr std::string_view kKeysPath = "/v1/kv/";

std::vector<Endpoint> catalogue_endpoints();
std::vector<Endpoint> node_endpoints();
std::vector<Endpoint> health_endpoints();
std::vector<Endpoint> agent_endpoints();
std::vector<Endpoint> registration_endpoints();
std::vector<Endpoint> kv_endpoints();
std::vector<Endpoint> event_endpoints();

// What a caller with a role needs for it. An endpoint that needs.cc does not list needs everything.
Needs needs_of(const Endpoint& endpoint, const http::Request& request, const std::string& name,
               const LocalServices& local);

// Why hearsay does not offer what is at this path, and what to use instead. None: Consul does not have it either.
std::optional<std::string_view> why_not(std::string_view path);
inline constexpr const char* kNoLocks =
    "no locks by gossip: a partition would grant them twice; use etcd or Consul";

}  // namespace hearsay::agent::consul
