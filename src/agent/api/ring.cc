// /v1/ring: the owners of a key, and each member's share.
#include <algorithm>
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/route_group.h"
#include "agent/text.h"
#include "hearsay/ring.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

// Limit for the ring's places times replicas.
constexpr std::size_t kOwnersCountedMax = 1u << 21;

// The question includes the ring's options, so that all agents give the same answer.
struct RingQuestion {
  RingOptions options;
  std::optional<std::string> key;
};

Result<RingQuestion> read_question(const http::Request& request) {
  static constexpr std::string_view kParameters[] = {"key", "replicas", "slots",   "tokens",
                                                     "tag", "zone_tag", "rack_tag"};
  RingQuestion question;
  RingOptions& options = question.options;
  for (const auto& [name, value] : request.query) {
    std::uint32_t* number = name == "replicas" ? &options.replicas
                            : name == "slots"  ? &options.slots
                            : name == "tokens" ? &options.tokens
                                               : nullptr;
    if (number != nullptr) {
      const auto given = to_number<std::uint32_t>(value);
      if (!given)
        return fail(Errc::invalid_argument, name + " is not a whole number", "write for example " + name + "=2");
      *number = *given;
    } else if (name == "key") {
      question.key = value;
    } else if (name == "zone_tag") {
      options.zone_tag = value;
    } else if (name == "rack_tag") {
      options.rack_tag = value;
    } else if (name == "tag") {
      const std::size_t equals = value.find('=');
      if (equals == std::string::npos || equals == 0)
        return fail(Errc::invalid_argument, "a tag is not of the form key=value",
                    "write for example tag=role=cache");
      options.tags[value.substr(0, equals)] = value.substr(equals + 1);
    } else {
      const auto near = closest(name, kParameters);
      return fail(Errc::invalid_argument, "there is no parameter \"" + http::clean_text(name.substr(0, 64)) + "\"",
                  near.empty() ? "use key, replicas, slots, tokens, tag, zone_tag or rack_tag"
                               : "did you mean " + std::string(near) + "?");
    }
  }
  if (const auto fault = fault_of(options)) return Failure(*fault);
  return question;
}

json::object owner_view(const Member& member) {
  return {{"name", http::clean_text(member.name)},
          {"addr", to_string(member.address)},
          {"status", name_of(member.status)}};
}

class RingApi final : public RouteGroup {
 public:
  explicit RingApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {{"GET", "/v1/ring/owners", answer(&RingApi::owners)},
            {"GET", "/v1/ring/status", answer(&RingApi::status)}};
  }

 private:
  using Answer = http::Response (RingApi::*)(const RingQuestion&) const;

  std::function<void(const http::Request&, const std::string&, Reply)> answer(Answer make) {
    return [this, make](const http::Request& request, const std::string&, const Reply& reply) {
      auto question = read_question(request);
      if (!question) return reply->respond(http::error_response(question.error()));
      cluster_.members([this, make, question = *std::move(question), reply](const auto& members, Now) {
        map_ = RingMap(MemberList(members), question.options, map_);
        reply->respond((this->*make)(question));
      });
    };
  }

  http::Response owners(const RingQuestion& question) const {
    if (!question.key) {
      return bad_request("which key?", "ask for example for /v1/ring/owners?key=user:42&replicas=3");
    }
    const auto home = map_.home().owners(*question.key);
    const auto now = map_.owners(*question.key);
    if (now.empty()) {
      return http::error_response(Error{Errc::not_found, "nobody has this key: no member that is up owns anything",
                                        "`hearsay ring status` lists the members and their weights"});
    }
    const auto is_among = [](const auto& members, const auto& member) {
      return std::ranges::find(members, member->name, [](const auto& one) { return one->name; }) != members.end();
    };
    // Each owner that is not a home owner replaces a home owner that has failed.
    auto absent = home.begin();
    json::array owners;
    for (const auto& owner : now) {
      owners.push_back(owner_view(*owner));
      if (is_among(home, owner)) continue;
      absent = std::find_if(absent, home.end(), [&](const auto& one) { return !is_among(now, one); });
      if (absent != home.end()) owners.back().as_object()["in_place_of"] = http::clean_text((*absent++)->name);
    }
    json::array home_names;
    for (const auto& owner : home) home_names.emplace_back(http::clean_text(owner->name));
    const std::uint32_t hash = ring_hash(*question.key);
    json::object out{{"key", http::clean_text(*question.key)}, {"hash", hash}};
    if (question.options.slots > 0) out["slot"] = slot_of(hash, question.options.slots);
    out["owners"] = std::move(owners);
    out["home"] = std::move(home_names);
    return http::ok_json(out);
  }

  http::Response status(const RingQuestion& question) const {
    // Other requests wait during the count.
    if (map_.places() * question.options.replicas > kOwnersCountedMax) {
      return http::error_response(Error{Errc::too_large, "to count who has what of so large a ring takes too long",
                                        "ask with fewer tokens or replicas"});
    }
    const auto now = map_.shares();
    json::array members;
    for (std::size_t i = 0; const RingShare& share : map_.home().shares()) {
      json::object member = owner_view(*share.member);
      member["weight"] = share.weight;
      member["due"] = share.due;
      member["owns"] = share.owns;
      member["answers"] = now[i++].owns;
      if (!share.note.empty()) member["note"] = share.note;
      members.push_back(std::move(member));
    }
    return http::ok_json(json::object{{"members", std::move(members)}});
  }

  Cluster& cluster_;
  RingMap map_;  // of the last question, because the next one is usually about the same ring
};

}  // namespace

std::unique_ptr<RouteGroup> make_ring_api(Cluster& cluster) { return std::make_unique<RingApi>(cluster); }

}  // namespace hearsay::agent
