// `hearsay summary`: the state of the cluster in one sentence, and whom it concerns.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/overview/text.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

int run_summary(const ClientOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "summary", client.error());
  const auto answer = client->call("GET", "/v1/summary?wait=true");
  if (!answer) return report(terminal, "summary", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  terminal.out(sentence_text(*answer, terminal));
  for (const auto& part : list_at(*answer, "parts")) {
    const auto named = static_cast<std::int64_t>(list_at(part, "members").size());
    if (named == 0) continue;
    terminal.out("  " + printable(text_at(part, "text")) + ": " + names_at(part, "members") +
                 (number_at(part, "count") > named ? ", ...\n" : "\n"));
  }
  return kDone;
}

}  // namespace

Command summary_command() {
  return {"summary", "Summarize the cluster's health in one sentence", &add_client_options, &run_summary};
}

}  // namespace hearsay::cli
