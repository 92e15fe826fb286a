// /v1/leader: shows who leads, redirects to the leader, and lets programs with their own elections declare one.
#include <algorithm>
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/route_group.h"
#include "agent/api/views.h"
#include "agent/text.h"
#include "hearsay/leader.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr const char* kLeadExample =
    R"(send {"epoch":7,"address":"10.0.0.5:9000"}, and "lasts_ms":10000 if it shall end by itself)";

json::object leader_view(const Leader& leader) {
  json::object out;
  add_fields(LeaderChanged{leader}, out);
  out["leads"] = leader.leads();
  return out;
}

Error nobody(const std::string& name) {
  return {Errc::not_found, "nobody has ever led \"" + http::clean_text(name) + "\", as far as this agent knows",
          "`hearsay leader` lists all names; the log of an agent with its [[leader]] says why"};
}

// Returns the part of the target after /v1/leader/NAME/go, without decoding it. Returns none for other paths.
std::optional<std::string> way_on(const std::string& target) {
  std::size_t at = 0;
  for (int slashes = 0; slashes < 4; ++slashes) {
    at = target.find('/', at + (slashes == 0 ? 0 : 1));
    if (at == std::string::npos) return std::nullopt;
  }
  if (target.find('?') < at || target.compare(at, 3, "/go") != 0) return std::nullopt;
  std::string rest = target.substr(at + 3);
  if (!rest.empty() && rest.front() != '/' && rest.front() != '?') return std::nullopt;
  return rest.empty() || rest.front() == '?' ? "/" + rest : rest;
}

Result<TakeLead> read_lead(const std::string& body) {
  TakeLead lead;
  const auto read = read_entries(body, kLeadExample, [&](auto key, const auto& value) -> Result<bool> {
    if (key == "address" && value.is_string()) {
      lead.address = value.get_string();
    } else if (key == "epoch" && value.is_int64() && value.get_int64() > 0) {
      lead.epoch = static_cast<std::uint64_t>(value.get_int64());
    } else if (key == "lasts_ms" && value.is_int64() && value.get_int64() > 0 && value.get_int64() <= 86'400'000) {
      lead.lasts = std::chrono::milliseconds(value.get_int64());
    } else {
      return false;
    }
    return true;
  });
  if (!read) return Failure(read.error());
  return lead;
}

class LeaderApi final : public RouteGroup {
 public:
  explicit LeaderApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    std::vector<Route> all{{"GET", "/v1/leader", [this](const auto&, const auto&, Reply reply) { list(reply); }}};
    for (const std::string_view method : {"GET", "PUT", "DELETE", "POST", "PATCH"}) {
      all.push_back({method, "/v1/leader/",
                     [this](const auto& request, const auto& name, Reply reply) { one(request, name, reply); },
                     [](const auto& request) {  // a redirect changes nothing here
                       return way_on(request.target) ? Right::look : right_of_method(request);
                     }});
    }
    return all;
  }

 private:
  void list(const Reply& reply) {
    cluster_.ask(ReadLeaders{}, [reply](const Result<std::vector<Leader>>& all) {
      if (!all) return reply->respond(http::error_response(all.error()));
      json::array out;
      for (const Leader& leader : *all) out.push_back(leader_view(leader));
      reply->respond(http::ok_json(json::object{{"leaders", std::move(out)}}));
    });
  }

  void one(const http::Request& request, const std::string& rest, const Reply& reply) {
    const std::string name = rest.substr(0, rest.find('/'));
    if (const auto way = way_on(request.target)) return send_on(name, *way, reply);
    if (name != rest) return reply->respond(http::error_response(nobody(rest)));
    if (request.method == "GET") return show(name, reply);
    if (request.method == "PUT") return take(request, name, reply);
    if (request.method == "DELETE") return step_down(request, name, reply);
    http::Response response =
        http::error_response(405, "method_not_allowed", request.path + " does not take this method",
                             "use GET, PUT, DELETE, or " + request.path + "/go/ for its leader");
    response.fields.emplace_back("Allow", "GET, PUT, DELETE");
    reply->respond(std::move(response));
  }

  void show(const std::string& name, const Reply& reply) {
    cluster_.ask(ReadLeader{name}, [reply, name](const Result<std::optional<Leader>>& found) {
      if (!found || !*found) return reply->respond(http::error_response(found ? nobody(name) : found.error()));
      reply->respond(http::ok_json(leader_view(**found)));
    });
  }

  void send_on(const std::string& name, const std::string& way, const Reply& reply) {
    cluster_.ask(ReadLeader{name}, [reply, name, way](const Result<std::optional<Leader>>& found) {
      if (!found || !*found) return reply->respond(http::error_response(found ? nobody(name) : found.error()));
      const Leader& leader = **found;
      if (!leader.leads()) {
        http::Response response =
            http::error_response(503, "no_leader", "nobody leads " + name + " now", "try again in a moment");
        response.fields.emplace_back("Retry-After", "1");
        return reply->respond(std::move(response));
      }
      const bool is_web = leader.address.starts_with("http://") || leader.address.starts_with("https://");
      if (!is_web && leader.address.find("://") != std::string::npos) {
        return reply->respond(http::error_response(
            Error{Errc::wrong_state,
                  "the leader of " + name + " is at " + leader.address + ", which is not a web address",
                  "ask /v1/leader/" + name + " where it is"}));
      }
      std::string there = (is_web ? "" : "http://") + leader.address;
      while (there.back() == '/') there.pop_back();
      http::Response response = http::ok_json(leader_view(leader));
      response.status = 307;
      response.fields.emplace_back("Location", there + way);
      response.fields.emplace_back("Cache-Control", "no-store");
      reply->respond(std::move(response));
    });
  }

  void take(const http::Request& request, const std::string& name, const Reply& reply) {
    auto lead = read_lead(request.body);
    if (!lead) return reply->respond(http::error_response(lead.error()));
    lead->name = name;
    cluster_.ask(*std::move(lead), [reply](const Result<Leader>& taken) {
      reply->respond(taken ? http::ok_json(leader_view(*taken)) : http::error_response(taken.error()));
    });
  }

  void step_down(const http::Request& request, const std::string& name, const Reply& reply) {
    const auto epoch = to_number<std::uint64_t>(request.parameter("epoch").value_or(""));
    if (!epoch)
      return reply->respond(
          bad_request("the request does not say which epoch is over", "ask for /v1/leader/NAME?epoch=7"));
    cluster_.ask(StepDown{name, *epoch}, [reply](const Result<StepDown::Answer>& done) {
      reply->respond(done ? http::ok_json(json::object{{"resigned", true}}) : http::error_response(done.error()));
    });
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_leader_api(Cluster& cluster) { return std::make_unique<LeaderApi>(cluster); }

}  // namespace hearsay::agent
