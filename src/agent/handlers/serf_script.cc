#include "agent/handlers/serf_script.h"

#include <algorithm>

namespace hearsay::agent {
namespace {

std::string tag(const Tags& tags, std::string_view key) {
  const auto found = tags.find(key);
  return found == tags.end() ? std::string() : found->second;
}

// Tabs and newlines separate fields, so they become \t and \n within one.
std::string field(std::string_view text) {
  std::string out;
  for (const char c : text) out += c == '\t' ? "\\t" : c == '\n' ? "\\n" : std::string(1, c);
  return out;
}

// Replaces everything except letters, digits and '_'.
std::string variable(std::string_view key) {
  std::string out = "SERF_TAG_";
  for (const char c : key) {
    const bool lower = c >= 'a' && c <= 'z';
    const bool plain = (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    out += lower ? static_cast<char>(c - 'a' + 'A') : plain ? c : '_';
  }
  return out;
}

}  // namespace

std::string_view word_of(MemberChange::What what) {
  switch (what) {
    case MemberChange::What::joined:
      return "join";
    case MemberChange::What::left:
      return "leave";
    case MemberChange::What::failed:
      return "failed";
    case MemberChange::What::updated:
      return "update";
    case MemberChange::What::forgotten:
      return "reap";
    case MemberChange::What::restarted:
      return "restarted";
    default:
      return {};
  }
}

Environment self_environment(const std::string& name, const Tags& tags) {
  Environment out{{"SERF_SELF_NAME", name}, {"SERF_SELF_ROLE", tag(tags, "role")}};
  for (const auto& [key, value] : tags) out[variable(key)] = value;
  return out;
}

Environment environment_of(const UserEvent& event) {
  Environment all{{"SERF_EVENT", "user"},
                  {"SERF_USER_EVENT", event.name},
                  {"SERF_USER_LTIME", std::to_string(event.time.value)}};
  if (!event.from.empty()) all.insert(all.end(), Environment::value_type{"HEARSAY_FROM", event.from});
  return all;
}

Environment environment_of(const QueryAsked& query) {
  return {{"SERF_EVENT", "query"},
          {"SERF_QUERY_NAME", query.name},
          {"SERF_QUERY_LTIME", std::to_string(query.time.value)}};
}

Environment environment_of_members(std::string_view word) {
  return {{"SERF_EVENT", "member-" + std::string(word)}};
}

Environment environment_of(const Rollout& rollout) {
  return {{"SERF_EVENT", "rollout"},
          {"HEARSAY_ROLLOUT_PREFIX", rollout.prefix},
          {"HEARSAY_ROLLOUT_VERSION", rollout.version},
          {"HEARSAY_ROLLOUT_STATE", name_of(rollout.state)},
          {"HEARSAY_ROLLOUT_STAGE", std::to_string(rollout.stage)}};
}

Environment environment_of(const ZoneChanged& changed) {
  return {{"SERF_EVENT", "zone"},
          {"HEARSAY_ZONE_NAME", changed.zone},
          {"HEARSAY_ZONE_STATE", changed.cut_off       ? "cut_off"
                                 : changed.members > 0 ? "back"
                                                       : "empty"},
          {"HEARSAY_ZONE_MEMBERS", std::to_string(changed.members)}};
}

Environment environment_of(const Leader& leader) {
  return {{"SERF_EVENT", "leader"},
          {"HEARSAY_LEADER", leader.name},
          {"HEARSAY_LEADER_ADDRESS", leader.address},
          {"HEARSAY_LEADER_EPOCH", std::to_string(leader.epoch)},
          {"HEARSAY_LEADER_MEMBER", leader.member},
          {"HEARSAY_LEADER_STATE", name_of(leader.state)}};
}

std::string input_of(std::string payload) {
  if (!payload.empty() && payload.back() != '\n') payload += '\n';
  return payload;
}

std::string line_of(const Member& member) {
  std::string tags;
  for (const auto& [key, value] : member.tags) tags += (tags.empty() ? "" : ",") + key + "=" + value;
  return field(member.name) + "\t" + ip_to_string(member.address) + "\t" + field(tag(member.tags, "role")) + "\t" +
         field(tags) + "\n";
}

}  // namespace hearsay::agent
