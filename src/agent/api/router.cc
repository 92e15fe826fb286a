#include "agent/api/router.h"

#include <algorithm>

#include "agent/api/web_page.h"
#include "agent/member/open_reads.h"
#include "base/words.h"

namespace hearsay::agent {
namespace {

void add_subjects(const api::Shape& shape, const void* place, const api::Field* field,
                  const api::Permission& permission, Needs& out) {
  const auto add = [&](std::string_view name) {
    if (field->is(api::kSubject)) out.push_back(need_for(permission.mode, permission.resource, std::string(name)));
    if (field->is(api::kSubjectPrefix)) out.push_back({permission.mode, {permission.resource, std::string(name)}});
  };
  if (shape.kind == api::Shape::text) add(*static_cast<const std::string*>(place));
  for (const api::Field& inner : shape.fields) add_subjects(*inner.shape, inner.in(place), &inner, permission, out);
  if (shape.each == nullptr) return;
  shape.each(place, [&](std::string_view key, const void* item) {
    shape.kind == api::Shape::map ? add(key) : add_subjects(*shape.item, item, field, permission, out);
  });
}

SharedData data_behind(api::Resource resource) {
  switch (resource) {
    case api::Resource::kv:
      return SharedData::keys;
    case api::Resource::service:
    case api::Resource::state:
      return SharedData::published;
    case api::Resource::file:
    case api::Resource::rollout:
      return SharedData::both;
    default:
      return SharedData::neither;
  }
}

SharedData data_behind(api::Shows shows) {
  if (shows == api::Shows::members) return SharedData::members;
  return shows == api::Shows::keys ? SharedData::keys : SharedData::both;
}

const char* fix_for(Completeness::Level level) {
  if (level == Completeness::Level::overflowing) return "ask another member, or raise that limit and reload";
  if (level == Completeness::Level::revoked) return "ask another member, or invite this one again";
  return "ask another member, or start a peer; the first member of a cluster needs no `join`";
}

void mark_if_incomplete(const Completeness& copy, const Reply& reply) {
  if (copy.level == Completeness::Level::whole) return;
  reply->add_field(std::string(api::kIncompleteField), std::string(copy.why));
  AnyReply(reply).never_deny(copy.why, fix_for(copy.level));
}

}  // namespace

void Router::serve_unread(const api::AnyRoute& route, Run run, bool (*takes)(const std::string& target)) {
  served_.push_back({&route, std::move(run), takes});
}

const Router::Served* Router::find(const http::Request& request, std::string_view path) const {
  const auto found = std::ranges::find_if(served_, [&](const Served& served) {
    return served.route->matches(path) &&
           (served.takes != nullptr ? served.takes(request.target) : served.route->method == request.method);
  });
  return found == served_.end() ? nullptr : &*found;
}

void Router::handle(const http::Request& request, const Reply& reply) {
  if (request.path == "/") return reply->respond(web_page(request));
  const Served* served = find(request, request.path);
  if (served == nullptr) return reply->respond(no_route(request));
  served->run(request, reply, [&](const auto& needs) { return admit(*served->route, request, reply, needs); });
}

bool Router::read_and_admit(const api::AnyRoute& route, const http::Request& from, void* request,
                            const std::function<Needs()>& own_needs, const Admit& admit, const AnyReply& reply) {
  std::string ignored;
  const auto error = api::read_request(route, from, request, &ignored);
  const api::Permission& permission = route.permission;
  const bool is_admitted = admit([&]() -> Needs {
    if (error) return {need_for_some(permission.mode, permission.resource)};
    Needs needs = own_needs ? own_needs() : Needs();
    add_subjects(*route.request, request, nullptr, permission, needs);
    if (needs.empty()) needs.push_back({permission.mode, {permission.resource}});
    return needs;
  });
  if (!is_admitted) return false;
  if (!ignored.empty()) reply->add_field(std::string(api::kIgnoredField), ignored);
  if (api::asks_for_strictness(from)) reply->add_field("Preference-Applied", std::string(api::kStrictHandling));
  if (error) reply.fail(*error);
  return !error;
}

bool Router::admit(const api::AnyRoute& route, const http::Request& request, const Reply& reply,
                   const std::function<Needs()>& in_detail) {
  http::Request head;
  head.method = request.method;
  head.path = request.path;
  head.fields = request.fields;
  const auto user = [&] { return reply->user(); };
  Needs needs = access.needs_of(route.permission.mode, head, user, in_detail);
  http::Guard guard = [this, &route, needs = std::move(needs), head = std::move(head)](const auto& find_user) {
    auto refusal = access.refuses(needs, head, find_user);
    if (refusal)
      access.note_refusal(head.method + " " + std::string(route.path) + ": " + http::error_of(*refusal).cause);
    return refusal;
  };
  if (auto refusal = guard(user)) {
    reply->respond(std::move(*refusal));
    return false;
  }
  if (route.options.needs_copy && route.permission.mode == Mode::read) {
    guard = while_whole(
        std::move(guard), completeness_, data_behind(route.permission.resource),
        [](const Completeness& copy) { return busy_response(std::string(copy.why), fix_for(copy.level)); });
  }
  reply->set_guard(std::move(guard));
  if (route.options.needs_copy) return admit_by_completeness(route, request, reply);
  if (route.options.shows != api::Shows::this_agent)
    mark_if_incomplete(completeness(data_behind(route.options.shows)), reply);
  return true;
}

bool Router::admit_by_completeness(const api::AnyRoute& route, const http::Request& request, const Reply& reply) {
  const Completeness copy = completeness(data_behind(route.permission.resource));
  if (copy.level != Completeness::Level::awaited) {
    mark_if_incomplete(copy, reply);
    return true;
  }
  if (route.permission.mode == Mode::read) {
    handle_later(request, reply);
    return false;
  }
  mark_if_incomplete(completeness(SharedData::members), reply);  // it may wait for all members
  // A write that has not found its subject has changed nothing, so it can be tried again. The reply owns this
  // function, so the function must not own it.
  reply->on_not_found([this, request, weak = std::weak_ptr(reply)] { handle_later(request, weak.lock()); });
  return true;
}

void Router::handle_later(const http::Request& request, const Reply& reply) {
  wait_for_copy(reply, [this, request, reply] { handle(request, reply); });
}

void Router::wait_for_copy(const Reply& reply, std::function<void()> again) const {
  // Before clients give up, and blame the agent.
  constexpr std::chrono::seconds kWaitForCopyMax{8};
  if (std::chrono::steady_clock::now() - started_ > kWaitForCopyMax) {
    return AnyReply(reply).try_again_later("this agent is still fetching the cluster's keys, services and leaders",
                                           "`hearsay wait` returns when it has them");
  }
  reply->on_late(std::chrono::milliseconds(100), std::move(again));
}

http::Response Router::no_route(const http::Request& request) const {
  std::string allowed;
  std::vector<std::string_view> paths;
  for (const Served& served : served_) {
    paths.push_back(served.route->prefix());
    if (served.takes == nullptr && served.route->matches(request.path))
      allowed += (allowed.empty() ? "" : ", ") + std::string(served.route->method);
  }
  if (!allowed.empty()) {
    auto response = http::error_response(405, "method_not_allowed", request.path + " does not take this method",
                                         "use " + allowed);
    response.fields.emplace_back("Allow", allowed);
    return response;
  }
  auto near = base::closest(request.path, paths);
  if (near.ends_with('/') && std::ranges::count(paths, near.substr(0, near.size() - 1)) > 0) near.remove_suffix(1);
  return http::error_response(
      404, "not_found", "there is nothing at " + in_quotes(request.path),
      near.empty() ? "/v1/openapi.json and docs/reference/http.md list all paths"
                   : "did you mean " + std::string(near) + (near.ends_with('/') ? "NAME" : "") + "?");
}

std::size_t Router::larger_body(const http::Request& head, const Access::FindUser& find_user) const {
  const Served* served = find(head, std::string_view(head.target).substr(0, head.target.find('?')));
  if (served == nullptr || served->route->permission.mode == Mode::read) return 0;
  if (access.refuses({need_for_some(Mode::write, served->route->permission.resource)}, head, find_user)) return 0;
  return served->route->options.body_bytes_max;
}

}  // namespace hearsay::agent
