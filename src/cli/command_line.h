// Checks the arguments before the parser does: typical mistakes, and the results of unset shell variables.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the name of the library
class App;
}

namespace hearsay::cli {

// If DIR is not set, `--data-dir=$DIR` is `--data-dir=`, for which the parser would take the next argument as the
// value. Here it is an empty value. That is an error, except for options whose help explains an empty value (`"":
// nothing is kept`). If a value is itself an option, that is an error, too: `--data-dir $DIR --join SEED` gives
// that. `-join` is accepted as `--join`, and options may stand between a group and its subcommand.
struct CommandLine {
  std::vector<std::string> words;  // without the program's name
  std::string error;               // empty: there is none
  const CLI::App* command;         // the command with the error
  std::vector<std::string> warnings{};
};
CommandLine read_command_line(const CLI::App& program, int count, const char* const* arguments);

// Checks the arguments that are no options, after parsing: names and addresses must not be empty. Empty: no error.
std::string empty_word_of(const CLI::App& command);

// As for the parser, "-" and negative numbers are values.
bool looks_like_option(std::string_view word);

}  // namespace hearsay::cli
