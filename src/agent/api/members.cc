// /v1/members and related routes: members, their history, joining, and leaving.
#include <algorithm>
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/filter_notes.h"
#include "agent/api/json_list.h"
#include "agent/api/route_group.h"
#include "agent/api/tag_pattern.h"
#include "agent/api/views.h"
#include "agent/text.h"
#include "base/glob.h"
#include "base/listed.h"
#include "base/words.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;
using base::matches;

constexpr std::size_t kPeerBytesMax = 300;

struct Filter {
  std::vector<std::string> statuses;
  std::optional<TagPattern> name;
  std::string zone = "*";
  std::vector<std::pair<std::string, TagPattern>> tags;

  bool takes_status(const Member& member) const {
    return statuses.empty() || std::ranges::any_of(statuses, [&](const std::string& status) {
             return status == name_of(member.status) || (status == "unreachable" && member.unreachable_since);
           });
  }
  bool takes_facts(const Member& member) const {
    if ((name && !name->takes(member.name)) || !matches(zone, member.zone)) return false;
    return std::all_of(tags.begin(), tags.end(), [&](const auto& wanted) {
      const auto tag = member.tags.find(wanted.first);
      return tag != member.tags.end() && wanted.second.takes(tag->second);
    });
  }
};

json::array notes_on_filter(const Filter& filter, const std::vector<Member>& members) {
  json::array notes;
  const auto add = [&](const std::optional<std::string>& note) {
    if (note) notes.emplace_back(http::clean_text(*note));
  };
  if (std::ranges::none_of(members, [&](const Member& member) { return filter.takes_facts(member); })) {
    if (filter.name) add(note_on_name(members, filter.name->text()));
    for (const auto& [key, pattern] : filter.tags) add(note_on_tag(members, key, pattern.text()));
    if (notes.empty() && filter.tags.size() + (filter.name ? 1 : 0) > 1) add("no member passes all these filters");
  }
  if (std::ranges::find(filter.statuses, "alive") == filter.statuses.end()) return notes;
  std::vector<std::string_view> restarting;
  for (const Member& member : members) {
    if (member.excuse && member.excuse->restarts && !filter.takes_status(member) && filter.takes_facts(member))
      restarting.emplace_back(member.name);
  }
  if (!restarting.empty()) {
    add("not listed, because a member is suspect while its agent restarts: " + base::listed(restarting) +
        "; for a balancer, ask for the status alive,suspect");
  }
  return notes;
}

Result<Filter> read_filter(const http::Request& request) {
  static constexpr std::string_view kStatusWords[] = {"alive", "suspect", "leaving",
                                                      "left",  "failed",  "unreachable"};
  static constexpr std::string_view kParameters[] = {"status", "name", "tag", "zone"};
  Filter filter;
  for (const auto& [key, value] : request.query) {
    if (key == "name") {
      auto pattern = TagPattern::read(value);
      if (!pattern) return Failure(pattern.error());
      filter.name = *std::move(pattern);
    } else if (key == "zone") {
      filter.zone = value;
    } else if (key == "tag") {
      const std::size_t equals = value.find('=');
      if (equals == std::string::npos) {
        return fail(Errc::invalid_argument, "the tag " + in_quotes(value) + " is not of the form key=value",
                    "write for example tag=role=web; * stands for any text");
      }
      auto pattern = TagPattern::read(std::string_view(value).substr(equals + 1));
      if (!pattern) return Failure(pattern.error());
      filter.tags.emplace_back(value.substr(0, equals), *std::move(pattern));
    } else if (key == "status") {
      std::string_view rest = value;
      while (!rest.empty()) {
        const std::size_t comma = std::min(rest.find(','), rest.size());
        const std::string_view one = rest.substr(0, comma);
        rest.remove_prefix(std::min(comma + 1, rest.size()));
        const std::string_view status = base::find_word(one, kStatusWords);
        if (status.empty()) {
          const auto near = closest(one, kStatusWords);
          return fail(Errc::invalid_argument, in_quotes(one) + " is not a status",
                      near.empty() ? "use alive, suspect, leaving, left, failed or unreachable"
                                   : "did you mean " + std::string(near) + "?");
        }
        filter.statuses.emplace_back(status);
      }
    } else {
      const auto near = closest(key, kParameters);
      return fail(Errc::invalid_argument, "there is no parameter " + in_quotes(key),
                  near.empty() ? "use status, name, tag or zone" : "did you mean " + std::string(near) + "?");
    }
  }
  return filter;
}

class MembersApi final : public RouteGroup {
 public:
  explicit MembersApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {
        {"GET", "/v1/members", [this](const auto& request, const auto&, Reply reply) { members(request, reply); }},
        {"GET", "/v1/members/", [this](const auto&, const auto& name, Reply reply) { member(name, reply); }},
        {"GET", "/v1/history", [this](const auto& request, const auto&, Reply reply) { history(request, reply); }},
        {"GET", "/v1/why/", [this](const auto&, const auto& name, Reply reply) { why(name, reply); }},
        {"POST", "/v1/join", [this](const auto& request, const auto&, Reply reply) { join(request, reply); }},
        {"POST", "/v1/force-leave",
         [this](const auto& request, const auto&, Reply reply) { force_leave(request, reply); }},
    };
  }

 private:
  void members(const http::Request& request, const Reply& reply) {
    const auto filter = read_filter(request);
    if (!filter) return reply->respond(http::error_response(filter.error()));
    cluster_.members([reply, filter = *filter](const Cluster::Members& members, Now now) {
      reply->respond_in_slices("", [filter, members, now] {
        json::object after;
        if (auto notes = notes_on_filter(filter, *members); !notes.empty()) after["notes"] = std::move(notes);
        const auto view = [filter, now](const Member& member) {
          const bool is_listed = filter.takes_status(member) && filter.takes_facts(member);
          return is_listed ? json::value(member_view(member, now)) : json::value();
        };
        return json_with_list({}, "members", views_of(members, view), after);
      });
    });
  }

  void member(const std::string& name, const Reply& reply) {
    cluster_.members([reply, name](const Cluster::Members& members, Now now) {
      const auto found =
          std::find_if(members->begin(), members->end(), [&](const Member& member) { return member.name == name; });
      if (found != members->end()) return reply->respond(http::ok_json(member_view(*found, now)));
      reply->respond(http::error_response(Error{Errc::not_found, "no member is called " + in_quotes(name),
                                                "`hearsay members` lists those that this agent knows"}));
    });
  }

  void history(const http::Request& request, const Reply& reply) {
    std::string member;  // empty: of all members
    for (const auto& [key, value] : request.query) {
      if (key != "member") {
        return reply->respond(bad_request("the only parameter is member=NAME", "ask for /v1/history?member=NAME"));
      }
      member = value;
    }
    cluster_.history([reply, member](const std::vector<Notice>& history) {
      json::array out;
      for (const Notice& notice : history) {
        const auto* change = std::get_if<MemberChange>(&notice.body);
        if (member.empty() || (change != nullptr && change->member.name == member))
          out.push_back(notice_view(notice));
      }
      reply->respond(http::ok_json(json::object{{"history", std::move(out)}}));
    });
  }

  void why(const std::string& name, const Reply& reply) {
    cluster_.why(name, [this, reply, name](const Result<Explanation>& told) {
      if (!told) {
        // Quotes the name, like all other messages here.
        Error error = told.error();
        if (error.code == Errc::not_found) error.cause = "no member is called " + in_quotes(name);
        return reply->respond(http::error_response(error));
      }
      cluster_.info([this, reply, told = *told](const NodeInfo& info, const SocketCounters&, Now) {
        cluster_.members([this, reply, told, cut_off = info.cut_off](const Cluster::Members& members, Now now) {
          cluster_.history([reply, told, cut_off, members, now](const std::vector<Notice>& history) {
            reply->respond(http::ok_json(why_view(*members, history, told, cut_off, now)));
          });
        });
      });
    });
  }

  void join(const http::Request& request, const Reply& reply) {
    const std::string example = R"(send {"peers":["10.0.0.1:7946"]})";
    std::vector<std::string> peers;
    const auto read = read_entries(request.body, example, [&](auto key, const auto& value) -> Result<bool> {
      if (key != "peers" || !value.is_array()) return false;
      for (const auto& peer : value.get_array()) {
        if (!peer.is_string() || peer.get_string().empty() || peer.get_string().size() > kPeerBytesMax)
          return fail(Errc::invalid_argument, "a peer is not a string such as \"10.0.0.1:7946\"", "");
        peers.emplace_back(peer.get_string().data(), peer.get_string().size());
      }
      return true;
    });
    if (!read) return reply->respond(http::error_response(read.error()));
    if (peers.empty() || peers.size() > kJoinPeersMax) {
      return reply->respond(
          bad_request("\"peers\" is not a list of 1 to " + std::to_string(kJoinPeersMax) + " peers", example));
    }
    cluster_.join(std::move(peers), [reply](const Result<std::uint32_t>& joined) {
      reply->respond(joined ? http::ok_json(json::object{{"joined", *joined}})
                            : http::error_response(joined.error()));
    });
  }

  void force_leave(const http::Request& request, const Reply& reply) {
    const std::string example = R"(send {"name":"n7","prune":false})";
    std::string name;
    bool prune = false;
    const auto read = read_entries(request.body, example, [&](auto key, const auto& value) -> Result<bool> {
      if (key == "name" && value.is_string()) {
        name = std::string_view(value.get_string().data(), value.get_string().size());
      } else if (key == "prune" && value.is_bool()) {
        prune = value.get_bool();
      } else {
        return false;
      }
      return true;
    });
    if (!read) return reply->respond(http::error_response(read.error()));
    if (name.empty()) return reply->respond(bad_request("\"name\" is not the name of a member", example));
    cluster_.force_leave(std::move(name), prune, [reply](const Result<std::uint32_t>& done) {
      reply->respond(done ? http::ok_json(json::object{{"left", true}}) : http::error_response(done.error()));
    });
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_members_api(Cluster& cluster) { return std::make_unique<MembersApi>(cluster); }

}  // namespace hearsay::agent
