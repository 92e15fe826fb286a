// Turns the configuration of a Serf agent into our settings, with Serf's defaults where ours differ.
// Source: Serf, cmd/serf/command/agent/command.go.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "agent/config/file.h"

namespace hearsay::agent {

struct FromSerf {
  Written written;
  // What has no effect here, or another one, with its place and what to do instead.
  std::vector<std::string> not_taken_over;
  // A place and our key -> the key that is written there, for errors.
  std::map<std::pair<std::string, std::string>, std::string> serf_keys;
};

// `paths` are files or directories. Settings that `later` replaces are left out, so that they cause no errors.
FromSerf translate_serf_config(const std::vector<std::string>& paths, const std::vector<Given>& later);

}  // namespace hearsay::agent
