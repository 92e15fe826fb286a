// `hearsay render`: shows what a sync on this machine would make of a template.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "api/bytes.h"
#include "cli/kv/checkout.h"
#include "cli/kv/copy.h"
#include "cli/template/live_data.h"
#include "cli/template/render.h"
#include "cli/template/version.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

struct RenderOptions : ClientOptions {
  std::string file;
  std::string dir;
  std::string prefix;
};

void declare_render(CLI::App& app, RenderOptions& options) {
  add_client_options(app, options);
  app.add_option("FILE", options.file, "a Mustache template; - reads standard input")->required()->type_name("");
  auto* dir = app.add_option("--dir", options.dir, "take keys from this directory, as if it were deployed")
                  ->type_name("DIR");
  dir->needs(app.add_option("--prefix", options.prefix, "where --dir would be deployed: web/")
                 ->type_name("PREFIX")
                 ->needs(dir));
}

int run_render(const ApiClient& client, const RenderOptions& options, Terminal& terminal) {
  const auto text = disk::read_file(options.file == "-" ? "/dev/stdin" : options.file);
  if (!text) return report(terminal, "render", text.error());
  const auto checkout = options.dir.empty() ? Result<Checkout>(Checkout{}) : read_checkout(options.dir, {});
  if (!checkout) return report(terminal, "render", checkout.error());
  LiveTemplateData data(client, LiveTemplateData::Use::once);
  AskCluster ask = [&](const TemplateQuestion& question) { return data.ask(question); };
  if (!options.dir.empty()) ask = ask_version_first(checkout->files, folder_prefix(options.prefix), ask);
  std::set<std::string> warnings;
  const auto output = render_template(options.file, *text, ask, warnings);
  for (const std::string& warning : warnings) terminal.err("warning: " + printable(warning) + "\n");
  if (!output) return report(terminal, "render", output.error());
  if (options.json) return print_json(terminal, api::to_json(api::kv_value_of(*output)));
  print_value(terminal, *output);
  return kDone;
}

}  // namespace

Command render_command() {
  return {"render", "Print a template with the present services, members and keys", &declare_render, &run_render};
}

}  // namespace hearsay::cli
