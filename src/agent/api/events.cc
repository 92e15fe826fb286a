// /v1/events: sends user events, and lists recent ones.
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/route_group.h"
#include "agent/api/views.h"
#include "hearsay/events.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr const char* kEventExample =
    R"(send {"name":"deploy","payload":"v7"}; "base64" instead of "payload" holds any bytes, "coalesce":true, or "wait":"95%" and "timeout_ms":10000 if need be)";

struct Fired {
  FireEvent event;
  Wait wait;
};

Result<Fired> read_event(const std::string& body) {
  Fired out;
  std::optional<std::string> payload;
  const auto read = read_entries(body, kEventExample, [&](auto key, const auto& value) -> Result<bool> {
    if (key == "name" && value.is_string()) {
      out.event.name = value.get_string();
    } else if (key == "coalesce" && value.is_bool()) {
      out.event.coalesce = value.get_bool();
    } else {
      const auto taken = take_payload(key, value, payload);
      return !taken || *taken ? taken : out.wait.take(key, value);
    }
    return true;
  });
  if (!read) return Failure(read.error());
  if (const auto fault = out.wait.fault()) return fail(Errc::invalid_argument, *fault, kEventExample);
  out.event.payload = payload.value_or("");
  return out;
}

json::object view(const FiredEvent& fired) { return {{"time", fired.time.value}, {"crowded", fired.crowded}}; }

class EventsApi final : public RouteGroup {
 public:
  explicit EventsApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {
        {"GET", "/v1/events", [this](const auto&, const auto&, Reply reply) { list(reply); }},
        {"POST", "/v1/events", [this](const auto& request, const auto&, Reply reply) { fire(request, reply); }},
    };
  }

 private:
  void list(const Reply& reply) {
    json::array out;
    for (const UserEvent& event : cluster_.read(ReadEvents{})) {
      json::object one;
      add_fields(event, one);
      out.push_back(std::move(one));
    }
    reply->respond(http::ok_json(json::object{{"events", std::move(out)}}));
  }

  void fire(const http::Request& request, const Reply& reply) {
    const auto read = read_event(request.body);
    if (!read) return reply->respond(http::error_response(read.error()));
    cluster_.ask(read->event, [this, reply, wait = read->wait](const Result<FiredEvent>& fired) {
      if (!fired) return reply->respond(http::error_response(fired.error()));
      if (!wait.wanted) return reply->respond(http::ok_json(view(*fired)));
      watch(*fired, wait, reply);
    });
  }

  // The event was sent, so the status is 200 whatever happens now. "wait" has the result of waiting.
  void watch(const FiredEvent& fired, const Wait& wait, const Reply& reply) {
    WatchEvent watch{fired.time, *wait.wanted};
    if (wait.timeout) watch.timeout = *wait.timeout;
    reply->on_gone(cluster_.ask(watch, [reply, out = view(fired)](const Result<QueryEnd>& end) mutable {
      out["wait"] = end ? wait_view(*end, "heard it") : json::object{{"error", error_view(end.error())}};
      reply->respond(http::ok_json(out));
    }));
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_events_api(Cluster& cluster) { return std::make_unique<EventsApi>(cluster); }

}  // namespace hearsay::agent
