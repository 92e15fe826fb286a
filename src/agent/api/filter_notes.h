// Sentences that explain why a filter selects no member, or other members than people expect.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "hearsay/member.h"

namespace hearsay::agent {

// For a TagPattern. None: it takes at least one member.
std::optional<std::string> note_on_name(std::span<const Member> members, std::string_view pattern);
std::optional<std::string> note_on_tag(std::span<const Member> members, std::string_view key,
                                       std::string_view pattern);
// For the regular expression of a query. None: it takes members that are up, and the same as a TagPattern would.
std::optional<std::string> note_on_query_tag(std::span<const Member> members, std::string_view key,
                                             std::string_view expression);

}  // namespace hearsay::agent
