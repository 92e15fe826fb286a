// `hearsay summary`: the state of the cluster in one sentence, and whom it concerns.
#include <CLI/CLI.hpp>

#include "cli/client/api_client.h"
#include "cli/client/incomplete.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/overview/text.h"

namespace hearsay::cli {
namespace {

int run_summary(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kGetSummary, {.wait = true});
  if (answer) warn_if_alone(client, terminal);
  if (!answer || options.json) return error_or_json(terminal, "summary", answer);
  terminal.out(sentence_text(*answer, terminal));
  for (const auto& part : answer->parts) {
    const auto named = part.members.size();
    if (named == 0) continue;
    terminal.out("  " + printable(part.text) + ": " + printable(listed(part.members)) +
                 (part.count > named ? ", ...\n" : "\n"));
  }
  return kDone;
}

}  // namespace

Command summary_command() {
  return {"summary", "Summarize the cluster's health in one sentence", &add_client_options, &run_summary};
}

}  // namespace hearsay::cli
