// `hearsay tags`: shows or changes the tags of an agent's member.
#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct TagsOptions : ClientOptions {
  std::vector<std::string> set;
  std::vector<std::string> remove;
};

void declare_tags(CLI::App& app, TagsOptions& options) {
  add_client_options(app, options);
  repeatable(app.add_option("--set", options.set, "add this tag or change it; repeatable"), "KEY=VALUE");
  repeatable(app.add_option("--delete", options.remove, "remove this tag; repeatable"), "KEY");
}

int run_tags(const TagsOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "tags", client.error());
  const auto set = pairs_of(options.set, "--set role=web");
  if (!set) {
    report(terminal, "tags", set.error());
    return kUsage;
  }
  json::array remove;
  for (const auto& key : options.remove) remove.emplace_back(http::clean_text(key));
  const bool change = !set->empty() || !remove.empty();
  const auto answer =
      change ? client->call("PATCH", "/v1/tags",
                            json::serialize(json::object{{"set", *set}, {"delete", std::move(remove)}}))
             : client->call("GET", "/v1/tags");
  if (!answer) return report(terminal, "tags", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  const auto& tags = at(*answer, "tags");
  if (tags.is_object()) {
    for (const auto& entry : tags.get_object()) {
      const std::string key(entry.key().data(), entry.key().size());
      terminal.out(printable(key + "=" + text_at(tags, key)) + "\n");
    }
  }
  const auto& kept = at(*answer, "kept");
  if (const auto& error = at(*answer, "error"); error.is_object()) {
    return report(terminal, "tags",
                  {Errc::io, "changed, but not kept for a restart yet: " + text_at(error, "cause"),
                   text_at(error, "cure") + "; the agent tries again by itself"});
  }
  if (change && kept.is_bool() && !kept.get_bool()) {
    terminal.err("changed until the agent exits: it has no data directory to keep them in\n");
  }
  return kDone;
}

}  // namespace

Command tags_command() { return {"tags", "Show an agent's tags, or change them", &declare_tags, &run_tags}; }

}  // namespace hearsay::cli
