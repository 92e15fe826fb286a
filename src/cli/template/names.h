// The names of the files that have to do with templates.
#pragma once

#include <string_view>

namespace hearsay::cli {

// "nginx.conf.mustache" is rendered as "nginx.conf".
inline constexpr std::string_view kTemplateEnding = ".mustache";
// Each version of a synced directory keeps its templates in this file, so that it can be rendered again while the
// store has a newer version that is halted or broken.
inline constexpr std::string_view kTemplatesFile = ".hearsay-templates";

}  // namespace hearsay::cli
