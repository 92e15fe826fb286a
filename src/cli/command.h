// A command: its flags, the options that they fill, and the function that uses these. Each command has its own
// file; commands.cc lists them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "console/terminal.h"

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

// Only the two virtual functions are compiled for each type of options.
class CommandBody {
 public:
  virtual ~CommandBody() = default;
  virtual void declare(CLI::App& app) = 0;
  virtual int run(const ApiClient* client, Terminal& terminal) const = 0;

  const ClientOptions* client_options = nullptr;  // null: it needs no client
};

template <class Options, class... Client>
class CommandBodyOf final : public CommandBody {
 public:
  CommandBodyOf(void (*its_declare)(CLI::App&, Options&),
                int (*its_run)(const Client&..., const Options&, Terminal&))
      : declare_(its_declare), run_(its_run) {
    if constexpr (sizeof...(Client) > 0) client_options = &options_;
  }
  void declare(CLI::App& app) override { declare_(app, options_); }
  int run([[maybe_unused]] const ApiClient* client, Terminal& terminal) const override {
    return run_(*static_cast<const Client*>(client)..., options_, terminal);
  }

 private:
  Options options_{};
  void (*declare_)(CLI::App&, Options&);
  int (*run_)(const Client&..., const Options&, Terminal&);
};

class Command {
 public:
  // `declare` adds the flags, and says where their values go. `run` does the work with these values.
  template <class Options>
  Command(const char* its_name, const char* its_summary, void (*its_declare)(CLI::App&, Options&),
          int (*run)(const Options&, Terminal&))
      : Command(its_name, its_summary, new CommandBodyOf<Options>(its_declare, run)) {}
  // For a command that asks an agent.
  template <class Options>
  Command(const char* its_name, const char* its_summary, void (*its_declare)(CLI::App&, Options&),
          int (*run)(const ApiClient&, const Options&, Terminal&))
      : Command(its_name, its_summary, new CommandBodyOf<Options, ApiClient>(its_declare, run)) {}

  // Call it once. Returns the function to call after the arguments were parsed.
  Run declare(CLI::App& app) const;
  // The same command as a subcommand of this group.
  Command in_group(const std::string& group) const;

  std::string name;     // "sim cluster" is a command of the group "sim"
  std::string summary;  // its line in --help

 private:
  Command(const char* its_name, const char* its_summary, CommandBody* body)
      : name(its_name), summary(its_summary), body_(body) {}
  std::shared_ptr<CommandBody> body_;
};

// A group of commands, "hearsay sim ...".
struct Group {
  std::string name;
  std::string summary;
};

// The commands for one kind of task.
struct CommandSection {
  std::string heading;
  std::vector<Command> commands;
};

// In the order of --help.
std::vector<CommandSection> all_sections();
std::vector<Group> all_groups();

}  // namespace hearsay::cli
