// Explains arguments that are neither commands nor options: typing errors, or names from Serf, Consul and others.
#pragma once

#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the name of the library
class App;
}

namespace hearsay::cli {

// `words` are the arguments that `command` does not know. Empty: there is nothing to say.
std::string complaint_about(const CLI::App& command, const std::vector<std::string>& words);

}  // namespace hearsay::cli
