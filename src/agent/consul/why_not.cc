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
    {"/v1/txn", "no transactions: write one key at a time, or use hearsay's POST /v1/kv"},
    {"/v1/catalog/register",
     "each member owns its entries: register at the agent of that machine; for locks use etcd or Consul"},
    {"/v1/catalog/deregister", "each member owns its entries: deregister there, or use agent/force-leave"},
    {"/v1/query", "no prepared queries: ask /v1/health/service/NAME with ?tag, ?near, ?filter"},
    {"/v1/acl", "no access lists: agents have a token for reading and one for changes"},
    {"/v1/agent/token", "tokens are read from files: change the file, then `hearsay reload`"},
    {"/v1/connect", "no service mesh: use TLS in the services, or another mesh"},
    {"/v1/agent/connect", "no service mesh: use TLS in the services, or another mesh"},
    {"/v1/health/connect", "no service mesh: ask /v1/health/service/NAME"},
    {"/v1/catalog/connect", "no service mesh: ask /v1/catalog/service/NAME"},
    {"/v1/config", "no central configuration of services: use the keys of /v1/kv"},
    {"/v1/operator", "no servers to operate: `hearsay info` shows the state of an agent"},
    {"/v1/snapshot", "no snapshots: every member has all keys; GET /v1/kv/?recurse lists them"},
};

}  // namespace

std::optional<std::string_view> why_not(std::string_view path) {
  const auto* refusal = std::ranges::find_if(kRefusals, [&](const Refusal& one) {
    return path.starts_with(one.path) && (path.size() == one.path.size() || path[one.path.size()] == '/');
  });
  return refusal == std::end(kRefusals) ? std::nullopt : std::optional(refusal->why);
}

}  // namespace hearsay::agent::consul
