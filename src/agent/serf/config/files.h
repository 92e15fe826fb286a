// Reads the JSON files of a Serf agent, checks the names and types of their keys, and merges them as Serf does.
//
// A directory stands for its *.json files in the order of their names. A later value replaces an earlier one,
// unless it is null, "", 0 or false. Lists are added up, and tags are merged. Keys may be written in any letter
// case. Source: Serf, cmd/serf/command/agent/config.go.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/config/file.h"

namespace hearsay::agent {

struct SerfFiles {
  // What counts of each key, in the order of the files: one value, or all lists and all tables of tags. The keys
  // are Serf's, in lower case; those of the object `mdns` begin with "mdns.". Durations are valid texts.
  std::map<std::string, std::vector<Given>, std::less<>> values;
  Written written;  // the files and their errors; nothing is given there
};

SerfFiles read_serf_files(const std::vector<std::string>& paths);

}  // namespace hearsay::agent
