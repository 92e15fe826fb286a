// Reads configuration files: their values in order, each with its file and line, and syntax errors.
// agent/config/config checks the values.
//
// A directory stands for all of its *.toml files, in the order of their names. If several files have the same key,
// the last one counts, but peers to join and tables such as [[on]] are added up. Files with other extensions, or
// with a dot in front, are ignored, because editors and packages leave such files behind.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/config.h"

namespace hearsay::agent {

// A key of version 0.1, accepted so that its files still work.
inline constexpr std::string_view kRetired = "join_interval";

struct Written {
  std::vector<std::string> files;  // in order; places in messages begin with these names
  std::vector<Given> given;
  std::vector<ConfigError> errors;
  std::vector<std::string> warnings;
  std::vector<std::string> notes;  // not errors, but useful for finding one
  std::vector<EmptyFile> empty_files;
  std::map<std::string, std::string> entries;  // "tags.role" -> "agent.toml:12"
};

// `name` is used for the file in messages.
Written read_config_text(std::string_view toml, std::string_view name);
// `path` is a file or a directory.
Written read_config_path(const std::string& path);

}  // namespace hearsay::agent
