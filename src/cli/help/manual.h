// Help, the manual page, the reference and the shells' completions. All are made from the table of commands and the
// table of settings.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the name of the library
class App;
class Option;
}  // namespace CLI

namespace hearsay::cli {

// "hearsay sim cluster".
std::string full_name(const CLI::App* app);
// The subcommands of a group, or of the program.
std::vector<const CLI::App*> commands_of(const CLI::App& app);
// The options and positionals of a command, without hidden ones.
std::vector<const CLI::Option*> shown_options(const CLI::App& app);
// "-h, --help", or a positional's name.
std::string names_of(const CLI::Option& option);
// "hearsay kv put KEY [VALUE]".
std::string usage_of(const CLI::App& app);
// What --help prints.
std::string help_of(const CLI::App& app);
// The manual page, in the format of man(7).
std::string man_page(const CLI::App& app);
// A page of docs/reference in Markdown: "settings" or "commands". Empty for other names.
std::string reference_page(const CLI::App& app, std::string_view page);
// A script for bash, zsh or fish; empty for others.
std::string completion(const CLI::App& app, std::string_view shell);

}  // namespace hearsay::cli
