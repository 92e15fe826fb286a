// The environment and standard input of handlers, exactly as Serf's agent gives them, so that its scripts work
// unchanged. Source: Serf's documentation of event handlers, and invoke.go.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>

#include "hearsay/events.h"
#include "hearsay/leader.h"
#include "hearsay/notice.h"
#include "hearsay/queries.h"
#include "hearsay/rollouts.h"
#include "hearsay/zones.h"

namespace hearsay::agent {

using Environment = std::map<std::string, std::string, std::less<>>;

// Serf's names for changes of members, and `restarted`, which Serf does not have.
inline constexpr std::array<std::string_view, 6> kMemberWords{"join",   "leave", "failed",
                                                              "update", "reap",  "restarted"};
// Empty: handlers are not told of this change.
std::string_view word_of(MemberChange::What what);

// SERF_SELF_NAME, SERF_SELF_ROLE, SERF_TAG_*
Environment self_environment(const std::string& name, const Tags& tags);
// SERF_EVENT, SERF_USER_EVENT, ...
Environment environment_of(const UserEvent& event);
Environment environment_of(const QueryAsked& query);
Environment environment_of_members(std::string_view word);
// Serf does not have these: HEARSAY_LEADER, HEARSAY_LEADER_ADDRESS, ...
Environment environment_of(const Leader& leader);
Environment environment_of(const ZoneChanged& changed);
Environment environment_of(const Rollout& rollout);

// Adds a newline at the end, unless the payload is empty.
std::string input_of(std::string payload);
// "n7 TAB 10.0.0.7 TAB web TAB role=web,dc=eu"
std::string line_of(const Member& member);

}  // namespace hearsay::agent
