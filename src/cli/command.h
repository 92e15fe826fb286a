// A command: its flags, the options that they fill, and the function that uses these. Each command has its own
// file; commands.cc lists them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cli/console/terminal.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the name of the library
class App;
}

namespace hearsay::cli {

using console::Cell;
using console::printable;
using console::Style;
using console::style_of;
using console::Table;
using console::Terminal;

// Exit statuses.
inline constexpr int kDone = 0;
inline constexpr int kFailed = 1;
inline constexpr int kUsage = 2;
inline constexpr int kUnmet = 3;  // a condition does not hold: a limit of a plan, or that there is a leader

using Run = std::function<int(Terminal&)>;

class ApiClient;
struct ClientOptions;
// Calls `run` with a client of the agent, or reports why there is none.
int with_client(const ClientOptions& options, std::string_view command, Terminal& terminal,
                const std::function<int(const ApiClient&)>& run);

struct Command {
  // `declare` adds the flags, and says where their values go. `run` does the work with these values.
  template <class Options>
  Command(const char* its_name, const char* its_summary, void (*its_declare)(CLI::App&, Options&),
          int (*run)(const Options&, Terminal&))
      : name(its_name), summary(its_summary), declare([its_declare, run](CLI::App& app) {
          const auto words = std::make_shared<Options>();
          its_declare(app, *words);
          return [words, run](Terminal& terminal) { return run(*words, terminal); };
        }) {}
  // For a command that asks an agent.
  template <class Options>
  Command(const char* its_name, const char* its_summary, void (*its_declare)(CLI::App&, Options&),
          int (*run)(const ApiClient&, const Options&, Terminal&))
      : name(its_name), summary(its_summary), declare([its_name, its_declare, run](CLI::App& app) {
          const auto words = std::make_shared<Options>();
          its_declare(app, *words);
          return [its_name, words, run](Terminal& terminal) {
            return with_client(*words, its_name, terminal,
                               [&](const ApiClient& client) { return run(client, *words, terminal); });
          };
        }) {}

  std::string name;                       // "sim cluster" is a command of the group "sim"
  std::string summary;                    // its line in --help
  std::function<Run(CLI::App&)> declare;  // returns the function to call after the arguments were parsed
};

// A group of commands, "hearsay sim ...".
struct Group {
  std::string name;
  std::string summary;
  // Names of other tools' commands that people may look for in this group, and what to use instead.
  std::vector<std::string> foreign{};
  std::string where{};
};

// In the order of --help.
std::vector<Command> all_commands();
std::vector<Group> all_groups();

}  // namespace hearsay::cli
