// If-Match and If-None-Match, for everything that can be written.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agent/api/reply.h"
#include "api/types/common.h"

namespace hearsay::agent {

// Removes the quotes of an entity tag, if there are any.
std::string tag_of(std::string_view field);

inline bool has_any(const api::Preconditions& only_if) { return only_if.if_match || only_if.if_none_match; }

// `version` is that of `name` on this agent: none if it does not exist, and empty if such things have no versions.
// False: the caller has its answer.
bool check_preconditions(const api::Preconditions& only_if, std::string_view name,
                         const std::optional<std::string>& version, const AnyReply& reply);

}  // namespace hearsay::agent
