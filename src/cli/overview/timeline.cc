// `hearsay timeline`: what an agent remembers of the last hour.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/overview/text.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

struct TimelineOptions : ClientOptions {
  bool samples = false;
};

void declare_timeline(CLI::App& app, TimelineOptions& options) {
  add_client_options(app, options);
  app.add_flag("--samples", options.samples, "show counts and traffic for every ten seconds instead");
}

std::string samples_table(const boost::json::value& timeline, const Terminal& terminal) {
  Table table(
      {"At", "Alive", "Suspect", "Failed", "Bytes in", "Bytes out", "Joins", "Verdicts", "Events", "Changes"});
  for (const auto& sample : list_at(timeline, "samples")) {
    std::vector<Cell> row{{printable(text_at(sample, "at"))}};
    for (const char* key :
         {"alive", "suspect", "failed", "bytes_in", "bytes_out", "joins", "verdicts", "events", "changes"})
      row.push_back({std::to_string(number_at(sample, key))});
    table.add(std::move(row));
  }
  return table.render(terminal);
}

int run_timeline(const TimelineOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "timeline", client.error());
  const auto answer = client->call("GET", "/v1/timeline");
  if (!answer) return report(terminal, "timeline", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
  } else if (options.samples) {
    terminal.out(samples_table(*answer, terminal));
  } else {
    for (const auto& notice : list_at(*answer, "notices")) {
      terminal.out(printable(text_at(notice, "at")) + "  " +
                   terminal.paint(style_of_kind(text_at(notice, "kind")), printable(text_at(notice, "line"))) +
                   "\n");
    }
    const std::string since = text_at(*answer, "complete_since");
    if (since != text_at(*answer, "started"))
      terminal.err("notices from before " + printable(since) + " may be missing\n");
  }
  return kDone;
}

}  // namespace

Command timeline_command() {
  return {"timeline", "Show what happened in the last hour", &declare_timeline, &run_timeline};
}

}  // namespace hearsay::cli
