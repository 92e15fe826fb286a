// Which permissions the endpoints of Consul's API need.
#include <algorithm>

#include "agent/access/service_needs.h"
#include "agent/consul/endpoint.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

struct PathResource {
  std::string_view begins;
  Resource resource;
  bool is_named = false;  // by the rest of the path
};

// The first row that matches counts.
constexpr PathResource kPathResources[] = {
    {"/v1/catalog/service/", Resource::service, true},
    {"/v1/health/service/", Resource::service, true},
    {"/v1/health/checks/", Resource::service, true},
    {"/v1/agent/health/service/name/", Resource::service, true},
    {"/v1/event/fire/", Resource::event, true},
    {"/v1/catalog/services", Resource::service},
    {"/v1/catalog/node/", Resource::service},
    {"/v1/catalog/node-services/", Resource::service},
    {"/v1/health/", Resource::service},
    {"/v1/agent/services", Resource::service},
    {"/v1/agent/checks", Resource::service},
    {"/v1/catalog/nodes", Resource::members},
    {"/v1/coordinate/", Resource::members},
    {"/v1/agent/members", Resource::members},
    {"/v1/agent/join/", Resource::agent},
    {"/v1/agent/force-leave/", Resource::agent},
    {"/v1/agent/leave", Resource::agent},
    {"/v1/agent/maintenance", Resource::agent},
    // Clients ask for these when they connect.
    {"/v1/agent/self", Resource::anything},
    {"/v1/session/list", Resource::anything},
};

Needs needs_of_body(std::string_view path, const http::Request& request, const LocalServices& local) {
  const auto body = http::parse_body(request.body);
  if (!body) return {need_for_some(Mode::write, Resource::service)};
  if (path == "/v1/agent/service/register")
    return needs_of_registration(local, read_service(body->get_object(), Source::consul));
  const auto check = read_check(body->get_object(), Source::consul);
  return check ? needs_of_instance(local, check->first) : Needs{need_for_some(Mode::write, Resource::service)};
}

}  // namespace

Needs needs_of(const Endpoint& endpoint, const http::Request& request, const std::string& name,
               const LocalServices& local) {
  const Mode mode = endpoint.method == "GET" ? Mode::read : Mode::write;
  const std::string_view path = endpoint.path;
  if (path == kKeysPath)
    return {
        Need{mode,
             {Resource::kv, name, has(request, "recurse") || has(request, "keys") ? Scope::prefix : Scope::exact}}};
  if (path == "/v1/event/list") {
    const std::string event = value_of(request, "name");
    return {Need{mode, {Resource::event, event, event.empty() ? Scope::prefix : Scope::exact}}};
  }
  if (path.ends_with("/register")) return needs_of_body(path, request, local);
  if (path.starts_with("/v1/agent/check/")) return needs_of_check(local, name);
  if (path.starts_with("/v1/agent/service/") || path == "/v1/agent/health/service/id/")
    return needs_of_instance(local, name, mode);
  for (const PathResource& row : kPathResources) {
    if (path.starts_with(row.begins))
      return {row.is_named ? need_for(mode, row.resource, name) : Need{mode, {row.resource}}};
  }
  return {Need{mode}};
}

}  // namespace hearsay::agent::consul
