// `hearsay repair-generation`: resets the generation of an agent whose peers refuse it as too high.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"
#include "runtime/disk/data_dir.h"

namespace hearsay::cli {
namespace {

struct RepairOptions : OutputOptions {
  std::string dir;
};

void declare_repair_generation(CLI::App& app, RepairOptions& options) {
  add_output_options(app, options);
  app.add_option("DIR", options.dir, "the data directory of an agent that has been stopped")
      ->required()
      ->type_name("");
}

int run_repair_generation(const RepairOptions& options, Terminal& terminal) {
  constexpr const char* kCommand = "repair-generation";
  const std::string& path = options.dir;
  if (::access(path.c_str(), F_OK) != 0) {
    return report(terminal, kCommand,
                  {Errc::not_found, "there is no directory " + path, "name the agent's --data-dir"});
  }
  auto dir = disk::DataDir::open(path);
  if (!dir) return report(terminal, kCommand, dir.error());
  auto saved = (*dir)->load();
  if (!saved) return report(terminal, kCommand, saved.error());
  if (!*saved) {
    return report(terminal, kCommand,
                  {Errc::not_found, "no agent has kept anything in " + path, "name the agent's --data-dir"});
  }
  disk::SavedState& state = **saved;
  const std::uint32_t before = state.incarnation.value;
  state.incarnation = Incarnation{1};
  state.generation = 0;
  if (const auto done = (*dir)->save(state); !done) return report(terminal, kCommand, done.error());
  terminal.out(options.json ? http::pretty(boost::json::object{{"name", state.name}, {"forgotten", before}}) + "\n"
                            : state.name + " forgot its generation " + std::to_string(before) +
                                  ". Start its agent: it learns from its peers where to continue.\n");
  return kDone;
}

}  // namespace

Command repair_generation_command() {
  return {"repair-generation", "Recover an agent whose generation its peers reject", &declare_repair_generation,
          &run_repair_generation};
}

}  // namespace hearsay::cli
