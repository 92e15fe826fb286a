// Options that several commands have, and helpers to declare them.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/config.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the name of the library
class App;
class Option;
}  // namespace CLI

namespace hearsay::cli {

// The format of a command's output.
struct OutputOptions {
  bool json = false;
  bool csv = false;  // only if the command offers it
};
// Adds --format and --no-color. `csv`: with the format csv.
void add_formats(CLI::App& app, OutputOptions& options, bool csv);
void add_output_options(CLI::App& app, OutputOptions& options);

// Options of commands that ask an agent.
struct ClientOptions : OutputOptions {
  std::string http = "127.0.0.1:7980";
  std::string token_file;  // empty: none
  std::string ca_file;     // empty: the authorities of this system
};
// Adds --http, --token-file, --ca-file, --format and --no-color.
void add_client_options(CLI::App& app, ClientOptions& options);

// Adds an argument that can be repeated, and keeps each one whole. CLI11 itself would split arguments such as [::1]
// or [1,2]. Only once per command, as its last argument. Sets the callback of `app`.
CLI::Option* add_words(CLI::App& app, const char* name, std::vector<std::string>& options, const char* help);
// Leaves these options out of the help, the manual and the completions. They are still accepted.
void hide_options(CLI::App& app, std::initializer_list<const char*> names);
// Allows an option several times, each time with one value.
void repeatable(CLI::Option* option, const char* type);
// Accepts only these words, in upper or lower case.
CLI::Option* one_of(CLI::Option* option, std::vector<std::string_view> words);
// Accepts whole numbers from `least` on. CLI11 itself would take -1 for the largest number, and read 010 as 8.
CLI::Option* count_from(CLI::Option* option, std::uint64_t least, const char* type);
// Adds a repeatable option, whose values are passed on unchanged.
CLI::Option* add_each(CLI::App& app, const std::string& flag, const char* type, const char* help,
                      std::function<void(const std::string&)> take);
// Parses KEY=VALUE of --set.
agent::Given pair_of(const std::string& pair);

}  // namespace hearsay::cli
