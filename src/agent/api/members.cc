// /v1/members and related routes: members, their history, joining, and leaving.
#include <algorithm>

#include "agent/api/all.h"
#include "agent/api/filter_notes.h"
#include "agent/api/json_list.h"
#include "agent/api/tag_pattern.h"
#include "agent/api/views.h"
#include "base/glob.h"
#include "base/listed.h"
#include "base/words.h"

namespace hearsay::agent {
namespace {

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

std::vector<std::string> notes_on_filter(const Filter& filter, const std::vector<Member>& members) {
  std::vector<std::string> notes;
  const auto add = [&](const std::optional<std::string>& note) {
    if (note) notes.push_back(*note);
  };
  if (std::ranges::none_of(members, [&](const Member& member) { return filter.takes_facts(member); })) {
    if (filter.name) add(note_on_name(members, filter.name->text()));
    for (const auto& [key, pattern] : filter.tags) add(note_on_tag(members, key, pattern.text()));
    if (notes.empty() && filter.tags.size() + (filter.name ? 1 : 0) > 1) add("no member passes all these filters");
  }
  if (!std::ranges::contains(filter.statuses, "alive")) return notes;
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

Result<Filter> read_filter(const api::MemberFilter& request) {
  static constexpr std::string_view kStatusWords[] = {"alive", "suspect", "leaving",
                                                      "left",  "failed",  "unreachable"};
  Filter filter;
  filter.zone = request.zone.value_or("*");
  if (request.name) {
    auto pattern = TagPattern::read(*request.name);
    if (!pattern) return Failure(pattern.error());
    filter.name = *std::move(pattern);
  }
  for (const std::string& value : request.tag) {
    const std::size_t equals = value.find('=');
    if (equals == std::string::npos) {
      return fail(Errc::invalid_argument, "the tag " + in_quotes(value) + " is not of the form key=value",
                  "write for example tag=role=web; * stands for any text");
    }
    auto pattern = TagPattern::read(std::string_view(value).substr(equals + 1));
    if (!pattern) return Failure(pattern.error());
    filter.tags.emplace_back(value.substr(0, equals), *std::move(pattern));
  }
  for (std::string_view rest : request.status) {
    while (!rest.empty()) {
      const std::size_t comma = std::min(rest.find(','), rest.size());
      const std::string_view item = rest.substr(0, comma);
      rest.remove_prefix(std::min(comma + 1, rest.size()));
      const std::string_view status = base::find_word(item, kStatusWords);
      if (status.empty()) {
        const auto near = base::closest(item, kStatusWords);
        return fail(Errc::invalid_argument, in_quotes(item) + " is not a status",
                    near.empty() ? "use alive, suspect, leaving, left, failed or unreachable"
                                 : "did you mean " + std::string(near) + "?");
      }
      filter.statuses.emplace_back(status);
    }
  }
  return filter;
}

void list_members(Cluster& cluster, const api::MemberFilter& request, const ReplyWith<api::MemberList>& reply) {
  const auto filter = read_filter(request);
  if (!filter) return reply.fail(filter.error());
  cluster.members([reply, filter = *filter](const Cluster::Members& members, Now now) {
    reply.send_slices([filter, members, now] {
      const auto view = [filter, now](const Member& member) {
        const bool is_listed = filter.takes_status(member) && filter.takes_facts(member);
        return is_listed ? std::optional(member_view(member, now)) : std::nullopt;
      };
      return sliced({.notes = notes_on_filter(filter, *members)}, &api::MemberList::members, members, view);
    });
  });
}

void get_member(Cluster& cluster, const api::MemberName& request, const ReplyWith<api::Member>& reply) {
  cluster.members([reply, request](const Cluster::Members& members, Now now) {
    const auto found = std::ranges::find(*members, request.name, &Member::name);
    found != members->end() ? reply.send(member_view(*found, now)) : reply.fail(unknown_member(request.name));
  });
}

void get_history(Cluster& cluster, const api::HistoryQuery& request, const ReplyWith<api::History>& reply) {
  cluster.history([reply, request](const std::vector<Notice>& history) {
    api::History out;
    for (const Notice& notice : history) {
      const auto* change = std::get_if<MemberChange>(&notice.body);
      if (request.member.empty() || (change != nullptr && change->member.name == request.member))
        out.history.push_back(notice_view(notice));
    }
    reply.send(out);
  });
}

void add_cause_from_identities(const Identities& identities, const std::vector<Member>& members,
                               const Explanation& told, std::string& cause) {
  // Of one name, valid identities come first.
  const auto identity = std::ranges::find(identities.members, told.member, &Identity::name);
  if (identity != identities.members.end() && identity->revoked) {
    cause = told.member +
            " is revoked; only an invitation brings it back: a new one, or a reusable one that is still open";
    return;
  }
  const auto member = std::ranges::find(members, told.member, &Member::name);
  if (member == members.end()) return;
  const bool is_unheard =
      member->status == Status::suspect || member->status == Status::failed || !told.links.empty();
  if (is_unheard && std::ranges::count(identities.outdated, told.member) > 0)
    cause += ". It runs release 0.4, so members with crypto.require_forward_secrecy do not talk to it";
}

void explain_member(Cluster& cluster, const api::MemberName& request, const ReplyWith<api::Why>& reply) {
  cluster.why(request.name, [&cluster, reply, name = request.name](const Result<Explanation>& told) {
    if (!told) {
      // Quotes the name, like all other messages here.
      Error error = told.error();
      if (error.code == Errc::not_found) error.cause = "no member is called " + in_quotes(name);
      return reply.fail(error);
    }
    cluster.info([&cluster, reply, told = *told](const NodeInfo& info, const SocketCounters&, Now) {
      cluster.members([&cluster, reply, told, cut_off = info.cut_off](const Cluster::Members& members, Now now) {
        cluster.history([&cluster, reply, told, cut_off, members, now](const std::vector<Notice>& history) {
          auto out = why_view(*members, history, told, cut_off, now);
          add_cause_from_identities(cluster.read(ReadIdentities{}), *members, told, out.cause);
          reply.send(out);
        });
      });
    });
  });
}

void join_cluster(Cluster& cluster, const api::JoinRequest& request, const ReplyWith<api::Joined>& reply) {
  const auto is_wrong = [](const std::string& peer) { return peer.empty() || peer.size() > kPeerBytesMax; };
  if (request.peers.empty() || request.peers.size() > kJoinPeersMax ||
      std::ranges::any_of(request.peers, is_wrong)) {
    return reply.reject("\"peers\" is not a list of 1 to " + std::to_string(kJoinPeersMax) + " peers",
                        R"(send {"peers":["10.0.0.1:7946"]})");
  }
  cluster.join(request.peers, reply.with([](std::uint32_t joined) { return api::Joined{joined}; }));
}

void force_leave(Cluster& cluster, const api::ForceLeaveRequest& request, const ReplyWith<api::Left>& reply) {
  if (request.name.empty()) return reply.reject("\"name\" is not the name of a member", R"(send {"name":"n7"})");
  cluster.force_leave(request.name, request.prune, reply.with([](std::uint32_t) { return api::Left{true}; }));
}

}  // namespace

void add_member_routes(Router& router, Cluster& cluster) {
  router.serve(api::kListMembers, &list_members, cluster);
  router.serve(api::kGetMember, &get_member, cluster);
  router.serve(api::kGetHistory, &get_history, cluster);
  router.serve(api::kExplainMember, &explain_member, cluster);
  router.serve(api::kJoin, &join_cluster, cluster);
  router.serve(api::kForceLeave, &force_leave, cluster);
}

}  // namespace hearsay::agent
