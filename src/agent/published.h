// Keeps keys out of what an agent publishes: tags, state, and the tags and meta of services. In TOML, a line that
// is appended to a file belongs to its last table, so `encrypt = "KEY"` easily becomes a tag.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agent/config.h"
#include "hearsay/result.h"

namespace hearsay::agent {

// The fingerprint of the key that this text is in base64; none: it does not look like a key.
std::optional<std::string> fingerprint_of_text(std::string_view text);

// Why this entry must not be published: it has one of this agent's keys or tokens, or it is named like a secret
// setting and has such a value. The error does not repeat the secret.
std::optional<Error> fault_of_published(std::string_view name, std::string_view value, const AgentConfig& config);

// Adds a fault for each such entry of the configuration's tables.
void refuse_published_keys(Loaded& loaded);

}  // namespace hearsay::agent
