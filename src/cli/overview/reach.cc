// `hearsay reach`: who reaches whom, from every member's own view.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/overview/text.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

// The answer of a member, or why there is none.
Cell report_cell(const boost::json::value& member) {
  const std::string answer = text_at(member, "answer");
  if (answer == "silent") return {"did not answer", Style::warn};
  if (answer == "unable") return {"cannot say: Serf, an older hearsay, or the library", Style::dim};
  if (answer != "answered") return {printable(text_at(member, "status")), Style::bad};
  std::string text = "knows " + std::to_string(number_at(member, "knows"));
  if (!list_at(member, "suspects").empty()) text += "; suspect: " + names_at(member, "suspects");
  if (!list_at(member, "failed").empty()) text += "; failed: " + names_at(member, "failed");
  return {at(member, "more") == true ? text + "; and more" : text};
}

int run_reach(const ClientOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "reach", client.error());
  const auto answer = client->call("GET", "/v1/reach");
  if (!answer) return report(terminal, "reach", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  Table table({"Name", "Zone", "Its view"});
  for (const auto& member : list_at(*answer, "members"))
    table.add({{printable(text_at(member, "name"))}, {or_dash(text_at(member, "zone"))}, report_cell(member)});
  terminal.out(table.render(terminal) + "\n");
  for (const auto& line : list_at(*answer, "lines")) {
    terminal.out(terminal.paint(Style::warn, printable(text_at(line, "line"))) + " (from " +
                 names_at(line, "said_by") + ")\n");
  }
  if (list_at(*answer, "lines").empty()) terminal.out("no member reports a broken link\n");
  if (at(*answer, "more_lines") == true) terminal.out("more links are broken\n");
  return kDone;
}

}  // namespace

Command reach_command() {
  return {"reach", "Ask all members which peers they reach, and list broken links", &add_client_options,
          &run_reach};
}

}  // namespace hearsay::cli
