// Renders all templates of one version of a synced directory.
#pragma once

#include <set>
#include <string>

#include "cli/sync/wanted_files.h"
#include "cli/template/data.h"

namespace hearsay::cli {

// Keys below `prefix` come from `sources`, so that they pass the stages with their version.
AskCluster ask_version_first(const Files& sources, const std::string& prefix, const AskCluster& ask);

struct RenderedVersion {
  Files files;  // without the outputs that have failed
  std::set<std::string> warnings;
  std::optional<Error> error;  // the first one
};
// Replaces each template by its output, and keeps the templates in kTemplatesFile.
RenderedVersion render_version(const Files& sources, const std::string& prefix, const AskCluster& ask);
// The reverse.
Files sources_of_version(Files rendered);
// Whether programs would read the same.
bool has_same_output(Files first, Files second);

}  // namespace hearsay::cli
