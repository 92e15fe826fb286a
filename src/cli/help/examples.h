// The examples in --help, the manual page and the reference.
#pragma once

#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the name of the library
class App;
}

namespace hearsay::cli {

// Lines for a shell. A group has one example of each of its first commands, and the program has some first steps.
std::vector<std::string> examples_of(const CLI::App& app);

}  // namespace hearsay::cli
