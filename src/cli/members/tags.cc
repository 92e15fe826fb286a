// `hearsay tags`: shows or changes the tags of an agent's member.
#include <CLI/CLI.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"

namespace hearsay::cli {
namespace {

struct TagsOptions : ClientOptions {
  std::vector<std::string> set;
  std::vector<std::string> remove;
};

void declare_tags(CLI::App& app, TagsOptions& options) {
  add_client_options(app, options);
  repeatable(app.add_option("--set", options.set, "add this tag or change it; repeatable"), "KEY=VALUE");
  repeatable(app.add_option("--delete", options.remove, "remove this tag; repeatable"), "KEY");
}

int run_tags(const ApiClient& client, const TagsOptions& options, Terminal& terminal) {
  const auto set = pairs_of(options.set, "--set role=web");
  if (!set) return wrong_usage(terminal, "tags", set.error());
  const auto print = [&](const auto& answer) {
    if (!answer || options.json) return error_or_json(terminal, "tags", answer);
    for (const auto& [key, value] : answer->tags) terminal.out(printable(key + "=" + value) + "\n");
    return kDone;
  };
  if (set->empty() && options.remove.empty()) return print(client.call(api::kGetTags));
  const auto answer = client.call(api::kChangeTags, {*set, options.remove});
  if (const int status = print(answer); !answer || options.json) return status;
  if (const auto& error = answer->error) {
    return report(terminal, "tags",
                  {Errc::io, "changed, but not kept for a restart yet: " + error->cause,
                   error->cure + "; the agent tries again by itself"});
  }
  if (!answer->kept) {
    terminal.err("changed until the agent exits: it has no data directory to keep them in\n");
  }
  return kDone;
}

}  // namespace

Command tags_command() { return {"tags", "Show an agent's tags, or change them", &declare_tags, &run_tags}; }

}  // namespace hearsay::cli
