// The parts of Consul's API that hearsay does not offer. A client gets 501 with one of these sentences, which all
// known clients show to their users, and which they do not repeat in a loop. npm's shows texts below 80 characters.
#include <algorithm>

#include "agent/consul/endpoint.h"

namespace hearsay::agent::consul {
namespace {

struct Refusal {
  std::string_view path;  // and all below it
  std::string_view why;
};

constexpr Refusal kRefusals[] = {
    {"/v1/session", kNoLocks},
    {"/v1/txn", "no transactions: write one key at a time, use hearsay's POST /v1/kv, or etcd"},
    {"/v1/catalog/register",
     "each member owns its entries: register at the agent of that machine; for locks use etcd or Consul"},
    {"/v1/catalog/deregister", "each member owns its entries: deregister there, or use agent/force-leave"},
    {"/v1/query", "no prepared queries: ask /v1/health/service/NAME with ?tag, ?near, ?filter"},
    {"/v1/acl",
     "no access lists here: use [[access_role]] and `hearsay token create`, whose tokens work on this port"},
    {"/v1/agent/token", "tokens are read from files: change the file, then `hearsay reload`"},
    {"/v1/connect", "no service mesh: use TLS in the services, or another mesh"},
    {"/v1/agent/connect", "no service mesh: use TLS in the services, or another mesh"},
    {"/v1/health/connect", "no service mesh: ask /v1/health/service/NAME"},
    {"/v1/catalog/connect", "no service mesh: ask /v1/catalog/service/NAME"},
    {"/v1/config", "no central configuration of services: use the keys of /v1/kv"},
    {"/v1/operator", "no servers to operate: `hearsay info` shows the state of an agent"},
    {"/v1/snapshot", "no snapshots in Consul's format: use `hearsay snapshot save`"},
    {"/v1/discovery-chain", "no service mesh: ask /v1/health/service/NAME"},
    {"/v1/health/ingress", "no service mesh: ask /v1/health/service/NAME"},
    {"/v1/catalog/gateway-services", "no service mesh: ask /v1/catalog/services"},
    {"/v1/agent/metrics", "metrics are at /metrics of hearsay's own HTTP port"},
    {"/v1/agent/monitor", "the log is not served here: use `hearsay monitor`"},
    {"/v1/agent/reload", "no reload here: use `hearsay reload`, or send SIGHUP"},
    {"/v1/coordinate/datacenters", "no servers to measure: ask /v1/coordinate/nodes?dc=NAME"},
    {"/v1/coordinate/update", "each member measures its own coordinate"},
    {"/ui", "hearsay's page is on its own HTTP port, by default 7980"},
};

// The rest of Consul's API. Clients would take a 404 for an empty answer.
constexpr std::string_view kOtherParts[] = {
    "/v1/agent",     "/v1/catalog",    "/v1/coordinate", "/v1/event",      "/v1/exported-services",
    "/v1/health",    "/v1/internal",   "/v1/namespace",  "/v1/namespaces", "/v1/imported-services",
    "/v1/partition", "/v1/partitions", "/v1/peering",    "/v1/peerings",   "/v1/status",
    "/api",          "/debug/pprof",
};

}  // namespace

std::optional<std::string_view> why_not(std::string_view path) {
  const auto is_below = [&](std::string_view part) {
    return path.starts_with(part) && (path.size() == part.size() || path[part.size()] == '/');
  };
  const auto* refusal = std::ranges::find_if(kRefusals, is_below, &Refusal::path);
  if (refusal != std::end(kRefusals)) return refusal->why;
  if (std::ranges::none_of(kOtherParts, is_below)) return std::nullopt;
  return "hearsay does not offer this part of Consul's API: see docs/consul.md";
}

}  // namespace hearsay::agent::consul
