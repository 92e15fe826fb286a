#include "agent/api/router.h"

#include <algorithm>

#include "agent/api/web_page.h"
#include "agent/text.h"

namespace hearsay::agent {

void Router::serve_unread(const api::AnyRoute& route, Run run, bool (*takes)(const std::string& target)) {
  served_.push_back({&route, std::move(run), takes});
}

const Router::Served* Router::find(const http::Request& request, std::string_view path) const {
  const auto found = std::ranges::find_if(served_, [&](const Served& one) {
    return one.route->matches(path) &&
           (one.takes != nullptr ? one.takes(request.target) : one.route->method == request.method);
  });
  return found == served_.end() ? nullptr : &*found;
}

void Router::handle(const http::Request& request, const Reply& reply) {
  if (request.path == "/") return reply->respond(web_page(request));
  const Served* served = find(request, request.path);
  if (served == nullptr) return reply->respond(no_route(request));
  http::Request head;
  head.method = request.method;
  head.path = request.path;
  head.fields = request.fields;
  http::Guard guard = [this, needed = served->route->permission, head = std::move(head)](const auto& find_user) {
    return access.refuses(needed, head, find_user);
  };
  if (auto refusal = guard([&] { return reply->user(); })) return reply->respond(std::move(*refusal));
  reply->set_guard(std::move(guard));
  if (served->route->options.needs_catalogue && has_catalogue_ && !has_catalogue_())
    return reply->on_late(std::chrono::milliseconds(100), [this, request, reply] { handle(request, reply); });
  served->run(request, reply);
}

http::Response Router::no_route(const http::Request& request) const {
  std::string allowed;
  std::vector<std::string_view> paths;
  for (const Served& one : served_) {
    paths.push_back(one.route->prefix());
    if (one.takes == nullptr && one.route->matches(request.path))
      allowed += (allowed.empty() ? "" : ", ") + std::string(one.route->method);
  }
  if (!allowed.empty()) {
    auto response = http::error_response(405, "method_not_allowed", request.path + " does not take this method",
                                         "use " + allowed);
    response.fields.emplace_back("Allow", allowed);
    return response;
  }
  const auto near = closest(request.path, paths);
  return http::error_response(
      404, "not_found", "there is nothing at " + in_quotes(request.path),
      near.empty() ? "/v1/openapi.json and docs/reference/http.md list all paths"
                   : "did you mean " + std::string(near) + (near.ends_with('/') ? "NAME" : "") + "?");
}

std::size_t Router::larger_body(const http::Request& head, const Access::FindUser& find_user) const {
  const Served* served = find(head, std::string_view(head.target).substr(0, head.target.find('?')));
  if (served == nullptr || served->route->permission == Permission::read ||
      access.refuses(Permission::write, head, find_user))
    return 0;
  return served->route->options.body_bytes_max;
}

}  // namespace hearsay::agent
