#include "agent/api/api.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <iterator>
#include <numeric>

#include "agent/api/body.h"
#include "agent/api/web_page.h"
#include "agent/config/settings.h"
#include "agent/overview/overview.h"
#include "agent/text.h"
#include "agent/version.h"
#include "hearsay/kv.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;
using http::Request;
using http::Response;

Result<Tags> tags_of(const json::value& value) {
  if (!value.is_object()) return fail(Errc::invalid_argument, "the tags are not an object", "");
  Tags tags;
  for (const auto& entry : value.get_object()) {
    const std::string key(entry.key().data(), entry.key().size());
    if (!entry.value().is_string()) {
      return fail(Errc::invalid_argument, "the tag " + in_quotes(key) + " is not a string", "");
    }
    const auto& text = entry.value().get_string();
    tags[key] = {text.data(), text.size()};
  }
  return tags;
}

// Returns the rest of the path if the route ends in '/', and an empty text for other routes. Returns none if the
// path does not belong to the route.
std::optional<std::string> name_at(const Route& route, std::string_view path) {
  if (route.path.back() != '/') return path == route.path ? std::optional<std::string>("") : std::nullopt;
  if (!path.starts_with(route.path) || path.size() == route.path.size()) return std::nullopt;
  return std::string(path.substr(route.path.size()));
}

}  // namespace

Api::Api(Cluster& cluster, LiveSettings& live, std::function<void()> on_left)
    : cluster_(cluster),
      live_(live),
      on_left_(std::move(on_left)),
      apis_(all_route_groups(cluster)),
      routes_(own_routes()) {
  for (const auto& api : apis_) {
    for (Route& route : api->routes()) routes_.push_back(std::move(route));
  }
}

void Api::add_services(LocalServices* local) {
  auto api = make_services_api(cluster_, local);
  services_ = api.get();
  add(std::move(api));
}

void Api::add(std::unique_ptr<RouteGroup> api) {
  for (Route& route : api->routes()) routes_.push_back(std::move(route));
  apis_.push_back(std::move(api));
}

void Api::add_overview(boost::asio::io_context& loop) {
  overview_ = std::make_shared<overview::Overview>(loop, cluster_, live_.config().node.name);
  overview_->start();
  for (Route& route : overview_->routes()) routes_.push_back(std::move(route));
}

void Api::set_access(Access access) {
  if (access == access_) return;
  access_ = std::move(access);
  if (server_ != nullptr) server_->check_again();
}

bool Api::answer_overview(const Notice& notice) {
  const auto* asked = notice.as<QueryAsked>();
  if (!overview_ || asked == nullptr || asked->name != overview::kQuery) return false;
  overview_->answer(*asked, notice.at.steady);
  return true;
}

std::vector<Route> Api::own_routes() {
  const auto run = [this](void (Api::*answer)(const Request&, const std::string&, Reply)) {
    return [this, answer](const Request& request, const std::string& name, Reply reply) {
      (this->*answer)(request, name, std::move(reply));
    };
  };
  return {
      {"GET", "/v1/info", run(&Api::info)},       {"GET", "/v1/health", run(&Api::health)},
      {"GET", "/v1/ready", run(&Api::ready)},     {"GET", "/v1/version", run(&Api::version)},
      {"GET", "/v1/monitor", run(&Api::monitor)}, {"GET", "/metrics", run(&Api::metrics)},
      {"POST", "/v1/leave", run(&Api::leave)},    {"GET", "/v1/tags", run(&Api::tags)},
      {"PUT", "/v1/tags", run(&Api::set_tags)},   {"PATCH", "/v1/tags", run(&Api::change_tags)},
      {"POST", "/v1/reload", run(&Api::reload)},  {"GET", "/v1/settings", run(&Api::settings)},
      {"GET", "/v1/access", run(&Api::access)},
  };
}

void Api::handle(const Request& request, Reply reply) {
  if (request.path == "/") return reply->respond(web_page(request));
  std::string allowed;
  for (const Route& route : routes_) {
    const auto name = name_at(route, request.path);
    if (!name) continue;
    if (request.method == route.method) {
      Request head;
      head.method = request.method;
      head.path = request.path;
      head.fields = request.fields;
      http::Guard guard = [this, right = route.right(request), head = std::move(head)](const auto& find_user) {
        return access_.refuses(right, head, find_user);
      };
      if (auto refusal = guard([&] { return reply->user(); })) return reply->respond(std::move(*refusal));
      reply->set_guard(std::move(guard));
      if (route.needs_catalogue && has_catalogue_ && !has_catalogue_())
        return reply->on_late(std::chrono::milliseconds(100), [this, request, reply] { handle(request, reply); });
      return route.run(request, *name, std::move(reply));
    }
    allowed += (allowed.empty() ? "" : ", ") + std::string(route.method);
  }
  if (!allowed.empty()) {
    Response response = http::error_response(405, "method_not_allowed", request.path + " does not take this method",
                                             "use " + allowed);
    response.fields.emplace_back("Allow", allowed);
    return reply->respond(std::move(response));
  }
  std::vector<std::string_view> paths;
  for (const Route& route : routes_) paths.push_back(route.path);
  const auto near = closest(request.path, paths);
  reply->respond(http::error_response(
      404, "not_found", "there is nothing at " + in_quotes(request.path),
      near.empty() ? "docs/reference/http.md lists all paths"
                   : "did you mean " + std::string(near) + (near.ends_with('/') ? "NAME" : "") + "?"));
}

std::size_t Api::larger_body(const Request& head, const Access::FindUser& find_user) const {
  const std::string_view path = std::string_view(head.target).substr(0, head.target.find('?'));
  const auto route = std::ranges::find_if(
      routes_, [&](const Route& one) { return one.method == head.method && name_at(one, path); });
  if (route == routes_.end() || route->right(head) == Right::look ||
      access_.refuses(Right::change, head, find_user))
    return 0;
  return route->body_bytes_max;
}

http::ServerCounters Api::server_counters() const {
  return server_ == nullptr ? http::ServerCounters{} : server_->counters();
}

NodeInfo Api::with_own_figures(NodeInfo info) const {
  if (!figures_) return info;
  for (ServiceReport& figures : figures_()) info.services.push_back(std::move(figures));
  return info;
}

void Api::info(const Request&, const std::string&, Reply reply) {
  cluster_.info([this, reply](const NodeInfo& node, const SocketCounters& sockets, Now now) {
    const NodeInfo info = with_own_figures(node);
    AgentFacts facts = facts_;
    facts.profile = name_of(live_.config().profile);  // a reload may have changed it
    reply->respond(http::ok_json(info_view(facts, {info, sockets, server_counters(), now})));
  });
}

void Api::health(const Request&, const std::string&, Reply reply) {
  cluster_.info([reply](const NodeInfo& info, const SocketCounters&, Now now) {
    Response response = http::ok_json(health_view(info, now));
    if (info.defunct || info.has_left || info.self.status != Status::alive) response.status = 503;
    reply->respond(std::move(response));
  });
}

// A node with peers to join is ready when it knows another member. The first node of a cluster has no peers but
// itself, and is ready at once.
void Api::ask_readiness(std::function<void(std::string_view why_not)> done) {
  cluster_.info([this, done = std::move(done)](const NodeInfo& info, const SocketCounters&, Now) {
    const bool knows_others = std::accumulate(std::begin(info.members), std::end(info.members), 0u) > 1;
    const bool apart = has_left_before_ && !knows_others && live_.config().join.empty() && live_.config().rejoin;
    if (info.defunct) return done("it is defunct");
    if (info.has_left) return done("it has left");
    if (info.is_seeking) return done("none of the peers to join has answered yet");
    if (apart) return done("it left its cluster the last time and has no peers to join: `hearsay join HOST`");
    done(info.of<KvFigures>().behind ? "its configuration is being compared with another member's" : "");
  });
}

void Api::ready(const Request&, const std::string&, Reply reply) {
  ask_readiness([reply](std::string_view why_not) {
    json::object body{{"ready", why_not.empty()}};
    if (!why_not.empty()) body["why"] = std::string(why_not);
    Response response = http::ok_json(std::move(body));
    if (!why_not.empty()) response.status = 503;
    reply->respond(std::move(response));
  });
}

void Api::version(const Request&, const std::string&, Reply reply) {
  const auto protocol = [](const Protocol& p) {
    return json::object{{"version", p.spoken}, {"min", p.min}, {"max", p.max}};
  };
  const std::string_view mine = agent::version();
  reply->respond(http::ok_json(json::object{{"version", json::string_view(mine.data(), mine.size())},
                                            {"memberlist", protocol(kMemberlistProtocol)},
                                            {"serf", protocol(kSerfProtocol)}}));
}

void Api::monitor(const Request& request, const std::string&, Reply reply) {
  std::size_t last = 0;
  for (const auto& [key, value] : request.query) {
    const auto number = to_number<std::size_t>(value);
    if (key != "last" || !number) {
      return reply->respond(bad_request("the only parameter is last=N, the number of past changes to begin with",
                                        "ask for /v1/monitor?last=10"));
    }
    last = *number;
  }
  streams_.erase(
      std::remove_if(streams_.begin(), streams_.end(), [](const auto& stream) { return !stream->open(); }),
      streams_.end());
  cluster_.history([this, reply, last](const std::vector<Notice>& history) {
    auto stream = reply->stream();
    if (!stream) return;
    for (std::size_t i = history.size() - std::min(last, history.size()); i < history.size(); ++i) {
      stream->send("notice", json::serialize(notice_view(history[i])));
    }
    streams_.push_back(std::move(stream));
  });
}

void Api::on_notice(const Notice& notice) {
  const auto* told = std::get_if<ServiceReport>(&notice.body);
  if (told != nullptr && services_ != nullptr) services_->on_notice(*told);
  if (overview_) overview_->on_notice(notice);
  if (streams_.empty()) return;
  json::object out = notice_view(notice);
  if (told != nullptr) {
    for (const auto& api : apis_) api->add_to(*told, out);
  }
  const std::string data = json::serialize(out);
  for (const auto& stream : streams_) stream->send("notice", data);
}

void Api::metrics(const Request&, const std::string&, Reply reply) {
  cluster_.info([this, reply](const NodeInfo& node, const SocketCounters& sockets, Now now) {
    const NodeInfo info = with_own_figures(node);
    const Figures figures{info, sockets, server_counters(), now};
    reply->respond({200, "text/plain; version=0.0.4", metrics_text(facts_, figures), {}});
  });
}

void Api::leave(const Request& request, const std::string&, Reply reply) {
  if (!request.body.empty()) return reply->respond(bad_request("a leave takes no body", "send none"));
  cluster_.leave([this, reply](const Result<std::uint32_t>& left) {
    const auto answer = left ? http::ok_json(json::object{{"left", true}}) : http::error_response(left.error());
    // Unreachable: no other member was heard from, but this node has left.
    if (!left && left.error().code != Errc::unreachable) return reply->respond(answer);
    const auto end = [this, reply, answer](const Result<void>&) {
      reply->respond(answer);
      on_left_();
    };
    if (!keep_) return end({});
    keep_(end);  // saved before we answer, so that a restart never rejoins by itself
  });
}

void Api::tags(const Request&, const std::string&, Reply reply) {
  reply->respond(http::ok_json(json::object{{"tags", tags_view(live_.published_tags())}}));
}

void Api::apply_tags(const TagChange& change, Reply reply) {
  live_.change_tags(change, [this, reply](const Result<void>& done) {
    if (!done) return reply->respond(http::error_response(done.error()));
    json::object answer{
        {"updated", true}, {"tags", tags_view(live_.published_tags())}, {"kept", false}, {"error", nullptr}};
    if (!keep_) return reply->respond(http::ok_json(std::move(answer)));
    keep_([reply, answer = std::move(answer)](const Result<void>& kept) mutable {
      answer["kept"] = kept.has_value();
      if (!kept) answer["error"] = error_view(kept.error());
      reply->respond(http::ok_json(std::move(answer)));
    });
  });
}

void Api::set_tags(const Request& request, const std::string&, Reply reply) {
  const std::string example = R"(send {"tags":{"role":"web"}})";
  std::optional<Tags> tags;
  const auto read = read_entries(request.body, example, [&](auto key, const auto& value) -> Result<bool> {
    if (key != "tags") return false;
    auto given = tags_of(value);
    if (!given) return Failure(given.error());
    tags = *std::move(given);
    return true;
  });
  if (!read) return reply->respond(http::error_response(read.error()));
  if (!tags) return reply->respond(bad_request("the body has no \"tags\"", example));
  apply_tags({true, *std::move(tags), {}}, reply);
}

void Api::change_tags(const Request& request, const std::string&, Reply reply) {
  const std::string example = R"(send {"set":{"role":"web"},"delete":["zone"]})";
  TagChange change;
  const auto read = read_entries(request.body, example, [&](auto key, const auto& value) -> Result<bool> {
    if (key == "set") {
      auto tags = tags_of(value);
      if (!tags) return Failure(tags.error());
      change.set = *std::move(tags);
      return true;
    }
    if (key != "delete" || !value.is_array()) return false;
    for (const auto& name : value.get_array()) {
      if (!name.is_string()) return fail(Errc::invalid_argument, "\"delete\" is not a list of keys", "");
      change.remove.emplace_back(name.get_string().data(), name.get_string().size());
    }
    return true;
  });
  if (!read) return reply->respond(http::error_response(read.error()));
  if (change.set.empty() && change.remove.empty())
    return reply->respond(bad_request("the body changes no tag", example));
  apply_tags(change, reply);
}

void Api::access(const Request& request, const std::string&, Reply reply) {
  const bool may = !access_.refuses(Right::change, request, [&] { return reply->user(); });
  reply->respond(http::ok_json(json::object{{"change", may}}));
}

void Api::settings(const Request& request, const std::string&, Reply reply) {
  json::array out;
  for (const SettingInForce& setting : live_.all()) {
    json::object one = setting_view(setting);
    if (request.parameter("meanings") == "true") {
      const auto& known = *find_setting(setting.key);
      one["meaning"] = text_view(known.help);
      one["default"] = default_of(known);
    }
    out.push_back(std::move(one));
  }
  reply->respond(http::ok_json(json::object{{"settings", std::move(out)}}));
}

void Api::reload(const Request& request, const std::string&, Reply reply) {
  if (!request.body.empty()) return reply->respond(bad_request("a reload takes no body", "send none"));
  if (!reload_)
    return reply->respond(http::error_response(Error{Errc::wrong_state, "nothing can be reloaded", {}}));
  reply->set_guard(nullptr);  // the caller gets the report, also if this reload replaces its token
  reload_([reply](const Result<Reloaded>& reloaded) {
    if (!reloaded) return reply->respond(http::error_response(reloaded.error()));
    if (!reloaded->faults.empty()) {
      const std::size_t count = reloaded->faults.size();
      Error error{Errc::invalid_config,
                  "the configuration has " +
                      (count == 1 ? std::string("an error") : std::to_string(count) + " errors") +
                      "; the old one stays in force",
                  "correct the file and reload again"};
      for (const auto& fault : reloaded->faults) error.cause += "\n" + describe(fault);
      return reply->respond(http::error_response(error));
    }
    reply->respond(http::ok_json(json::object{{"changed", list_view(reloaded->changed)},
                                              {"needs_restart", list_view(reloaded->needs_restart)},
                                              {"warnings", list_view(reloaded->warnings)}}));
  });
}

}  // namespace hearsay::agent
