// `hearsay timeline`: what an agent remembers of the last hour.
#include <CLI/CLI.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/overview/text.h"

namespace hearsay::cli {
namespace {

struct TimelineOptions : ClientOptions {
  bool samples = false;
};

void declare_timeline(CLI::App& app, TimelineOptions& options) {
  add_client_options(app, options);
  app.add_flag("--samples", options.samples, "show counts and traffic for every ten seconds instead");
}

std::string samples_table(const api::Timeline& timeline, const Terminal& terminal) {
  Table table(
      {"At", "Alive", "Suspect", "Failed", "Bytes in", "Bytes out", "Joins", "Verdicts", "Events", "Changes"});
  for (const auto& sample : timeline.samples) {
    std::vector<Cell> row{{printable(sample.at)}};
    for (const auto number : {sample.alive, sample.suspect, sample.failed, sample.bytes_in, sample.bytes_out,
                              sample.joins, sample.verdicts, sample.events, sample.changes})
      row.push_back({std::to_string(number)});
    table.add(std::move(row));
  }
  return table.render(terminal);
}

int run_timeline(const ApiClient& client, const TimelineOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kGetTimeline);
  if (!answer) return report(terminal, "timeline", answer.error());
  if (options.json) {
    print_json(terminal, answer->json);
  } else if (options.samples) {
    terminal.out(samples_table(*answer, terminal));
  } else {
    for (const auto& notice : answer->notices) {
      terminal.out(printable(notice.at) + "  " +
                   terminal.paint(style_of_kind(notice.kind), printable(notice.line)) + "\n");
    }
    const std::string& since = answer->complete_since;
    if (since != answer->started) terminal.err("notices from before " + printable(since) + " may be missing\n");
  }
  return kDone;
}

}  // namespace

Command timeline_command() {
  return {"timeline", "Show what happened in the last hour", &declare_timeline, &run_timeline};
}

}  // namespace hearsay::cli
