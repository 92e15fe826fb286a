// `hearsay help`: the help of a command, the manual, or the reference.
#include <CLI/CLI.hpp>

#include "agent/config/schema.h"
#include "agent/version.h"
#include "api/openapi.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/help/manual.h"

namespace hearsay::cli {
namespace {

struct HelpOptions {
  const CLI::App* program = nullptr;
  std::vector<std::string> topic;
  bool man = false;
  std::string page;
};

void declare_help(CLI::App& app, HelpOptions& options) {
  options.program = app.get_parent();
  app.add_option("COMMAND", options.topic, "the command to explain (default: all of them)")->type_name("");
  app.add_flag("--man", options.man, "the whole manual, in man(7) format");
  app.add_option(
         "--reference", options.page,
         "all settings or all commands in Markdown, a JSON Schema of agent.toml, or the HTTP API in OpenAPI")
      ->type_name("settings|commands|schema|openapi")
      ->check(CLI::IsMember({"settings", "commands", "schema", "openapi"}));
}

int run_help(const HelpOptions& options, Terminal& terminal) {
  const CLI::App& app = *options.program;
  if (options.man) {
    terminal.out(man_page(app));
    return kDone;
  }
  if (options.page == "openapi")
    return print_json(terminal, api::openapi(agent::version(), agent::definition_schemas()));
  if (!options.page.empty()) {
    terminal.out(reference_page(app, options.page));
    return kDone;
  }
  const CLI::App* where = &app;
  for (const auto& word : options.topic) {
    const auto found = where->get_subcommands([&](const CLI::App* sub) { return sub->get_name() == word; });
    if (found.empty()) {
      return report(terminal, "help",
                    {Errc::invalid_argument, "there is no command \"" + word + "\"", "`hearsay help` lists all"});
    }
    where = found.front();
  }
  terminal.out(help_of(*where));
  return kDone;
}

}  // namespace

Command help_command() { return {"help", "Show the help of a command, or the manual", &declare_help, &run_help}; }

}  // namespace hearsay::cli
