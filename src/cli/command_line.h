// Checks the arguments before the parser does: typical mistakes, and the results of unset shell variables.
#pragma once

#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the name of the library
class App;
}

namespace hearsay::cli {

// If DIR is not set, `--data-dir=$DIR` is `--data-dir=`, for which the parser would take the next argument as the
// value. Here it is an empty value. That is a fault, except for options whose help explains an empty value (`"":
// nothing is kept`). If a value is itself an option, that is a fault, too: `--data-dir $DIR --join SEED` gives
// that. `-join` is accepted as `--join`.
struct CommandLine {
  std::vector<std::string> words;  // without the program's name
  std::string fault;               // empty: there is none
  const CLI::App* command;         // the command with the fault
  std::vector<std::string> warnings{};
};
CommandLine read_command_line(const CLI::App& program, int count, const char* const* words);

// Checks the arguments that are no options, after parsing: names and addresses must not be empty. Empty: no fault.
std::string empty_word_of(const CLI::App& command);

}  // namespace hearsay::cli
