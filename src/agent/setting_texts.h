// What people are told of a setting: its meaning, its default and its range. For `hearsay info --settings KEY` and
// docs/reference/settings.md.
#pragma once

#include <string>
#include <string_view>

#include "agent/settings.h"

namespace hearsay::agent {

// A sentence or a few, in Markdown. Of a table such as "swim" what all its keys have in common, after a short title
// and a colon. Empty: there is no such key.
std::string_view meaning_of(std::string_view key);
// "500ms (local 200ms, wan 3s)": by profile, where they differ. Empty: it is not set.
std::string default_of(const Setting& setting);
// "10ms to 1h", "local, lan, wan". Empty: what fits is in its meaning.
std::string range_of(const Setting& setting);

}  // namespace hearsay::agent
