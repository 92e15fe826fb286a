#include "agent/api/self.h"

#include <numeric>

#include "agent/api/alone.h"
#include "agent/api/cause.h"
#include "agent/api/info_views.h"
#include "agent/api/views.h"
#include "agent/config/schema.h"
#include "agent/config/settings.h"
#include "agent/version.h"
#include "api/openapi.h"
#include "base/types/ephemeral.h"
#include "hearsay/kv.h"
#include "hearsay/readiness.h"

namespace hearsay::agent {
namespace {

void with_figures(const AgentSelf& self, std::function<void(const Figures&)> use) {
  self.cluster.info([&self, use = std::move(use)](NodeInfo info, const SocketCounters& sockets, Now now) {
    if (self.add_figures) self.add_figures(info);
    use({info, sockets, self.server->counters(), now});
  });
}

void get_info(const AgentSelf& self, api::Nothing, const ReplyWith<api::Info>& reply) {
  with_figures(self, [&self, reply](const Figures& figures) {
    api::Info info = info_view(self.facts, figures);
    info.agent.profile = name_of(self.live.config().profile);  // a reload may have changed it
    reply.send(info);
  });
}

void get_metrics(const AgentSelf& self, api::Nothing, const ReplyWith<api::PlainText>& reply) {
  with_figures(self, [&self, reply](const Figures& figures) {
    reply->respond({200, "text/plain; version=0.0.4", metrics_text(self.facts.version, self.started, figures), {}});
  });
}

void get_health(const AgentSelf& self, api::Nothing, const ReplyWith<api::AgentHealth>& reply) {
  self.cluster.info([reply](const NodeInfo& info, const SocketCounters&, Now now) {
    const std::string status = info.defunct ? "defunct" : name_of(info.has_left ? Status::left : info.self.status);
    reply.send({status, info.local_health, info.cut_off ? cut_off_text(*info.cut_off, now) : ""},
               status == "alive" ? 200 : 503);
  });
}

constexpr std::string_view kLeftBefore =
    "it left its cluster the last time and has no peers to join: `hearsay join HOST`";
constexpr std::string_view kStillSeeking = "none of the peers to join has answered yet; its log says why";

bool is_apart_since_leave(const AgentSelf& self, const NodeInfo& info) {
  const bool knows_others = std::accumulate(std::begin(info.members), std::end(info.members), 0u) > 1;
  return self.has_left_before && !knows_others && self.live.config().join.empty() && self.live.config().rejoin;
}

// A node with peers to join is ready when it has fetched the cluster's data from another member. The first node of
// a cluster has no peers but itself, and is ready at once.
std::string_view why_not_ready(const AgentSelf& self, const NodeInfo& info) {
  if (info.defunct) return "it is defunct";
  if (info.has_left) return "it has left";
  if (info.of<IdentityFigures>().shut_out) {
    const bool is_new = self.cluster.read(ReadIdentities{}).own_key.empty();
    return is_new ? "its invitation is not accepted yet; its log says why" : "it is revoked";
  }
  if (info.is_seeking) return kStillSeeking;
  if (is_apart_since_leave(self, info)) return kLeftBefore;
  const bool is_awaited =
      self.completeness && self.completeness(SharedData::neither).level == Completeness::Level::awaited;
  if (is_awaited || self.cluster.read(ReadCopyState{}) == CopyState::running)
    return "it is fetching the cluster's keys, services and leaders";
  return info.of<KvFigures>().behind ? "its configuration is being compared with another member's" : "";
}

// Empty: it has met its cluster since it started, or is all of it.
std::string_view why_alone(const AgentSelf& self, const NodeInfo& info) {
  const auto count = [&info](Status status) { return info.members[static_cast<std::size_t>(status)]; };
  if (count(Status::alive) + count(Status::suspect) > 1) return {};
  if (is_apart_since_leave(self, info)) return kLeftBefore;
  // Saved peers that stay silent are missed at first, and later listed as failed.
  if (!info.missed.empty() ||
      (count(Status::failed) > 0 && self.cluster.read(ReadCopyState{}) == CopyState::no_peer))
    return "it has joined none of its saved peers since it started";
  return info.is_seeking ? kStillSeeking : std::string_view();
}

void get_readiness(const AgentSelf& self, api::Nothing, const ReplyWith<api::Readiness>& reply) {
  self.cluster.info([&self, reply](const NodeInfo& info, const SocketCounters&, Now) {
    if (const std::string_view why = why_alone(self, info); !why.empty()) {
      reply->add_field(std::string(kAloneField), std::string(why));
    } else if (!info.missed.empty()) {
      reply->add_field(std::string(kMissedField), std::to_string(info.missed.size()));
    }
    const std::string_view why_not = why_not_ready(self, info);
    api::Readiness answer{why_not.empty(), std::string(why_not)};
    if (answer.ready && self.completeness) answer.incomplete = self.completeness(SharedData::both).why;
    reply.send(answer, answer.ready ? 200 : 503);
  });
}

void get_version(const AgentSelf&, api::Nothing, const ReplyWith<api::Version>& reply) {
  const auto view = [](const Protocol& protocol) {
    return api::ProtocolVersions{protocol.min, protocol.max, protocol.spoken};
  };
  reply.send({std::string(version()), view(kMemberlistProtocol), view(kSerfProtocol)});
}

void get_openapi(const AgentSelf&, api::Nothing, const ReplyWith<api::Object>& reply) {
  static const auto kText = std::make_shared<const std::string>(
      api::serialize(api::Object{api::openapi(version(), definition_schemas())}) + "\n");
  reply->respond({200, "application/json", "", {}, {kText}});
}

// Whoever reads of a failed leave would otherwise expect that the agent still runs.
Error while_exiting(Error error) {
  error.cure += "; this agent is exiting now";
  return error;
}

void leave_cluster(const AgentSelf& self, api::Nothing, const ReplyWith<api::Left>& reply) {
  self.cluster.leave([&self, reply](const Result<std::uint32_t>& left) {
    // Unreachable: no other member was heard from, but this node has left.
    if (!left && left.error().code != Errc::unreachable) return reply.fail(left.error());
    const auto end = [&self, reply, left](const Result<void>&) {
      left ? reply.send({true}) : reply.fail(while_exiting(left.error()));
      self.on_left();
    };
    if (!self.when_saved) return end({});
    self.when_saved(end);  // saved before we answer, so that a restart never rejoins by itself
  });
}

void get_tags(const AgentSelf& self, api::Nothing, const ReplyWith<api::TagSet>& reply) {
  reply.send({self.live.published_tags()});
}

void apply_tags(const AgentSelf& self, const TagChange& change, const ReplyWith<api::TagsChanged>& reply) {
  const bool contradicts_setting = self.live.config().node.ephemeral
                                       ? std::ranges::count(change.remove, kEphemeralTag) > 0 ||
                                             (change.set.contains(kEphemeralTag) && !is_ephemeral(change.set))
                                       : is_ephemeral(change.set);
  if (contradicts_setting)
    return reply.reject("the tag _ephemeral follows the setting ephemeral", "change that, and restart the agent");
  self.live.change_tags(change, [&self, reply](const Result<void>& done) {
    if (!done) return reply.fail(done.error());
    api::TagsChanged answer{.updated = true, .tags = self.live.published_tags()};
    if (!self.when_saved) return reply.send(answer);
    self.when_saved([reply, answer](const Result<void>& saved) mutable {
      answer.kept = saved.has_value();
      if (!saved) answer.error = error_view(saved.error());
      reply.send(answer);
    });
  });
}

void set_tags(const AgentSelf& self, const api::TagSet& request, const ReplyWith<api::TagsChanged>& reply) {
  apply_tags(self, {true, request.tags, {}}, reply);
}

void change_tags(const AgentSelf& self, const api::TagChange& request, const ReplyWith<api::TagsChanged>& reply) {
  if (request.set.empty() && request.delete_.empty())
    return reply.reject("the body changes no tag", R"(send {"set":{"role":"web"},"delete":["zone"]})");
  apply_tags(self, {false, request.set, request.delete_}, reply);
}

void list_settings(const AgentSelf& self, const api::SettingsQuery& request,
                   const ReplyWith<api::SettingList>& reply) {
  api::SettingList out;
  for (const SettingInForce& setting : self.live.all()) {
    out.settings.push_back({setting.key, setting.value, setting.source, setting.where, setting.reload});
    if (!request.meanings) continue;
    out.settings.back().meaning = find_setting(setting.key)->help;
    out.settings.back().default_ = default_of(*find_setting(setting.key));
  }
  reply.send(out);
}

void reload_settings(const AgentSelf& self, api::Nothing, const ReplyWith<api::Reloaded>& reply) {
  if (!self.reload) return reply.fail({Errc::wrong_state, "nothing can be reloaded", {}});
  reply->set_guard(nullptr);  // the caller gets the report, also if this reload replaces its token
  self.reload([reply](const Result<Reloaded>& reloaded) {
    if (!reloaded) return reply.fail(reloaded.error());
    const std::size_t count = reloaded->errors.size();
    if (count == 0) return reply.send({reloaded->changed, reloaded->needs_restart, reloaded->warnings});
    std::string cause = "the configuration has " + (count == 1 ? "an error" : std::to_string(count) + " errors") +
                        "; the old one stays in force";
    for (const auto& error : reloaded->errors) cause += "\n" + describe(error);
    reply.fail({Errc::invalid_config, cause, "correct the file and reload again"});
  });
}

}  // namespace

void find_readiness(const AgentSelf& self, std::function<void(std::string_view why_not)> done) {
  self.cluster.info([&self, done = std::move(done)](const NodeInfo& info, const SocketCounters&, Now) {
    done(why_not_ready(self, info));
  });
}

void add_self_routes(Router& router, const AgentSelf& self) {
  router.serve(api::kGetInfo, &get_info, self);
  router.serve(api::kGetMetrics, &get_metrics, self);
  router.serve(api::kGetHealth, &get_health, self);
  router.serve(api::kGetReadiness, &get_readiness, self);
  router.serve(api::kGetVersion, &get_version, self);
  router.serve(api::kGetOpenApi, &get_openapi, self);
  router.serve(api::kLeave, &leave_cluster, self);
  router.serve(api::kGetTags, &get_tags, self);
  router.serve(api::kSetTags, &set_tags, self);
  router.serve(api::kChangeTags, &change_tags, self);
  router.serve(api::kListSettings, &list_settings, self);
  router.serve(api::kReload, &reload_settings, self);
}

}  // namespace hearsay::agent
