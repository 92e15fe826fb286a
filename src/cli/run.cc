// Dispatch, --help and suggestions, made from the list of commands.
#include "cli/run.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <optional>

#include "agent/version.h"
#include "cli/command_line.h"
#include "cli/help/manual.h"
#include "cli/help/suggestions.h"
#include "experiments/parallel/ranks.h"

namespace hearsay::cli {
namespace {

// The parser's group for a command. Creates it if necessary.
CLI::App& group_of(CLI::App& app, const std::string& name, const std::string& heading) {
  const auto known = app.get_subcommands([&](CLI::App* sub) { return sub->get_name() == name; });
  if (!known.empty()) return *known.front();
  for (const Group& group : all_groups()) {
    if (name == group.name)
      return *app.add_subcommand(group.name, group.summary)->require_subcommand(0, 1)->group(heading);
  }
  return app;
}

// The innermost command or group that was given; otherwise the program itself.
const CLI::App* innermost(const CLI::App& app) {
  const CLI::App* where = &app;
  while (!where->get_subcommands().empty()) where = where->get_subcommands().front();
  return where;
}

// Quotes an argument for a shell.
std::string shell_quoted(std::string_view word) {
  const auto plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("-_./:@=+,%").contains(c);
  };
  if (!word.empty() && std::ranges::all_of(word, plain)) return std::string(word);
  std::string text = "'";
  for (const char c : word) text += c == '\'' ? "'\\''" : std::string(1, c);
  return text + "'";
}

// The parser, with all commands declared.
struct ProgramParser {
  ProgramParser();
  // Sets `chosen`. Returns an exit status if there is nothing to run, because it has printed help or an error.
  std::optional<int> parse(int count, const char* const* words, Terminal& terminal);

  CLI::App app{"Membership, service discovery, shared configuration and rollouts for a cluster without servers.",
               "hearsay"};
  std::map<const CLI::App*, Run> commands;
  const CLI::App* chosen = nullptr;
};

ProgramParser::ProgramParser() {
  app.set_help_flag("-h,--help", "Print this help and exit");
  app.set_version_flag("--version", "hearsay " + std::string(agent::version()), "Print the version and exit");
  app.require_subcommand(0, 1);  // otherwise "hearsay help join" would run join
  app.get_formatter()->label("SUBCOMMAND", "COMMAND");
  app.footer("Exit status: 0 done, 1 failed, 2 wrong usage.");  // commands inherit it
  for (const CommandSection& section : all_sections()) {
    for (const Command& command : section.commands) {
      const auto space = command.name.find(' ');
      const bool is_in_group = space != std::string::npos;
      CLI::App& parent = is_in_group ? group_of(app, command.name.substr(0, space), section.heading) : app;
      CLI::App* sub = parent.add_subcommand(command.name.substr(space + 1), command.summary);
      sub->group(is_in_group ? "Commands" : section.heading);
      commands[sub] = command.declare(*sub);
    }
  }
  app.footer(app.get_footer() + " `hearsay COMMAND --help` shows more.");
}

std::optional<int> ProgramParser::parse(int count, const char* const* words, Terminal& terminal) {
  const auto refuse = [&](const CLI::App* where, const std::string& what) {
    terminal.err(full_name(where) + ": " + printable(what) + "\n  `" + full_name(where) +
                 " --help` lists what there is.\n");
    return kUsage;
  };
  CommandLine line = read_command_line(app, count, words);
  if (!line.error.empty()) return refuse(line.command, line.error);
  try {
    std::ranges::reverse(line.words);  // the parser expects them in reverse
    app.parse(std::move(line.words));
    chosen = innermost(app);
    if (!commands.contains(chosen)) {  // no command, or only a group
      terminal.err(help_of(*chosen));
      return kUsage;
    }
  } catch (const CLI::Success& done) {  // help or version
    const bool version = dynamic_cast<const CLI::CallForVersion*>(&done) != nullptr;
    terminal.out(version ? std::string(done.what()) + "\n" : help_of(*innermost(app)));
    return kDone;
  } catch (const CLI::ParseError& error) {
    const auto rest = app.remaining(true);
    // In `hearsay get members`, the parser skips the unknown command and takes its argument for one.
    const bool is_command_unknown = !app.remaining().empty() && rest.front() == words[1] && words[1][0] != '-';
    if (is_command_unknown) return refuse(&app, describe_usage_error(app, rest));
    const CLI::App* where = innermost(app);
    // An unknown option explains why something else is missing, as in `serf keys -install KEY`.
    const bool unknown = dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr ||
                         (!rest.empty() && !hint_for_argument(*where, rest.front()).empty()) ||
                         std::ranges::any_of(rest, [](const std::string& word) { return word.starts_with('-'); });
    const std::string what = unknown ? describe_usage_error(*where, rest) : "";
    return refuse(where, what.empty() ? error.what() : what);
  }
  if (const std::string error = empty_word_of(*chosen); !error.empty()) return refuse(chosen, error);
  for (const std::string& warning : line.warnings) terminal.err("warning: " + warning + "\n");
  return std::nullopt;
}

}  // namespace

int check_usage(int count, const char* const* words, Terminal& terminal) {
  return ProgramParser().parse(count, words, terminal).value_or(kDone);
}

int run(int count, const char* const* words, Terminal& terminal) {
  // If mpirun starts several processes, only one prints. It prints to a pipe that looks like a terminal.
  if (const experiments::RankPlace place = experiments::rank_place();
      place.size > 1 && count > 2 && std::string_view(words[2]) == "sweep") {
    terminal.colour = false;
    if (place.rank > 0) terminal.out = terminal.err = [](std::string_view) {};
  }
  auto parser = std::make_unique<ProgramParser>();
  if (const auto status = parser->parse(count, words, terminal)) return *status;
  const CLI::App* chosen = parser->chosen;
  const CLI::Option* no_color = chosen->get_option_no_throw("--no-color");
  if (no_color != nullptr && no_color->count() > 0 && no_color->as<bool>()) terminal.colour = false;
  terminal.typed = "hearsay";
  for (int i = 1; i < count; ++i) terminal.typed += " " + shell_quoted(words[i]);
  const Run command = parser->commands.at(chosen);
  if (chosen->get_name() == "agent") parser.reset();  // it runs for years, and the parser has half a megabyte
  return command(terminal);
}

}  // namespace hearsay::cli
