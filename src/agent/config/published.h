// Keeps keys out of what an agent publishes: tags, state, and the tags and meta of services. In TOML, a line that
// is appended to a file belongs to its last table, so `encrypt = "KEY"` easily becomes a tag.
#pragma once

#include <any>
#include <optional>
#include <string>
#include <string_view>

#include "agent/config/config.h"
#include "hearsay/result.h"
#include "hearsay/service.h"

namespace hearsay::agent {

// Why this entry must not be published: it has one of this agent's keys or tokens, or it is named like a secret
// setting and has such a value. The error does not repeat the secret.
std::optional<Error> validate_published(std::string_view name, std::string_view value, const AgentConfig& config);

// The same for the keys that the node has now, and all that a command of a service would publish.
std::optional<Error> validate_published(const Tags& tags, const Services& node);
std::optional<Error> validate_published(const std::any& command, const Services& node);

// Adds an error for each such entry of the configuration's tables.
void refuse_published_keys(Loaded& loaded);

}  // namespace hearsay::agent
