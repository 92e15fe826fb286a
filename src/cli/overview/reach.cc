// `hearsay reach`: who reaches whom, from every member's own view.
#include <CLI/CLI.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/overview/text.h"

namespace hearsay::cli {
namespace {

// The answer of a member, or why there is none.
Cell report_cell(const api::Surveyed& member) {
  const std::string& answer = member.answer;
  if (answer == "silent") return {"did not answer", Style::warn};
  if (answer == "unable") return {"cannot say: Serf, an older hearsay, or the library", Style::dim};
  if (!member.report) return {printable(member.status), Style::bad};
  std::string text = "knows " + std::to_string(member.report->knows);
  if (!member.report->suspects.empty()) text += "; suspect: " + printable(listed(member.report->suspects));
  if (!member.report->failed.empty()) text += "; failed: " + printable(listed(member.report->failed));
  return {member.report->more ? text + "; and more" : text};
}

int run_reach(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kGetReach);
  if (!answer || options.json) return error_or_json(terminal, "reach", answer);
  Table table({"Name", "Zone", "Its view"});
  for (const auto& member : answer->members)
    table.add({{printable(member.name)}, {or_dash(member.zone)}, report_cell(member)});
  terminal.out(table.render(terminal) + "\n");
  for (const auto& line : answer->lines) {
    terminal.out(terminal.paint(Style::warn, printable(line.line)) + " (from " + printable(listed(line.said_by)) +
                 ")\n");
  }
  if (answer->lines.empty()) terminal.out("no member reports a broken link\n");
  if (answer->more_lines) terminal.out("more links are broken\n");
  return kDone;
}

}  // namespace

Command reach_command() {
  return {"reach", "Ask all members which peers they reach, and list broken links", &add_client_options,
          &run_reach};
}

}  // namespace hearsay::cli
