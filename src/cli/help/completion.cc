// `hearsay completion`: prints the script with which a shell completes commands and options.
#include <CLI/CLI.hpp>

#include "cli/command.h"
#include "cli/help/manual.h"
#include "cli/options.h"

namespace hearsay::cli {
namespace {

struct CompletionOptions {
  const CLI::App* program = nullptr;
  std::string shell;
};

void declare_completion(CLI::App& app, CompletionOptions& options) {
  options.program = app.get_parent();
  one_of(app.add_option("SHELL", options.shell, "bash, zsh or fish"), {"bash", "zsh", "fish"})
      ->required()
      ->type_name("");
}

int run_completion(const CompletionOptions& options, Terminal& terminal) {
  terminal.out(completion(*options.program, options.shell));
  return kDone;
}

}  // namespace

Command completion_command() {
  return {"completion", "Print a shell completion script", &declare_completion, &run_completion};
}

}  // namespace hearsay::cli
