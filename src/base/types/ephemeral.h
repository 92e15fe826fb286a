// How a member publishes that it will never return (Config::ephemeral): by a tag, which every release passes on.
#pragma once

#include "hearsay/config.h"

namespace hearsay {

inline constexpr const char* kEphemeralTag = "_ephemeral";

inline bool is_ephemeral(const Tags& tags) {
  const auto tag = tags.find(kEphemeralTag);
  return tag != tags.end() && tag->second == "yes";
}

inline Tags with_ephemeral_tag(Tags tags, const Config& config) {
  if (config.ephemeral) tags[kEphemeralTag] = "yes";
  return tags;
}

}  // namespace hearsay
