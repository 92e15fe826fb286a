// Explains arguments that are neither commands nor options: typing errors, or names from Serf, Consul and others.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the name of the library
class App;
}

namespace hearsay::cli {

// `words` are the arguments that `command` does not know. Empty: there is nothing to say.
std::string describe_usage_error(const CLI::App& command, const std::vector<std::string>& words);

// What somebody meant who gave a member's name to a command without arguments. Empty: unknown.
std::string hint_for_argument(const CLI::App& command, const std::string& word);
// Whether a name, such as "list" in `hearsay event list`, was probably meant as a subcommand.
bool looks_like_subcommand(std::string_view name);

}  // namespace hearsay::cli
