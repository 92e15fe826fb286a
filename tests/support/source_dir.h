// The path of this build's sources. Only one object file contains it, so that no test's code depends on its length.
#pragma once

#include <string>

namespace hearsay::tests {

// The root of the repository plus "/" and a path below it.
std::string in_source_dir(const std::string& path_from_root);

}  // namespace hearsay::tests
