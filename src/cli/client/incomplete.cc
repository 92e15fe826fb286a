#include "cli/client/incomplete.h"

#include <atomic>
#include <iostream>

#include "agent/api/alone.h"
#include "base/ascii.h"
#include "cli/client/api_client.h"

namespace hearsay::cli {
namespace {

std::atomic<bool> has_warned_of_incomplete;

}  // namespace

Result<void> check_agent_complete(const ApiClient& client) {
  const auto response = client.client().call(api::call_of(api::kGetReadiness, {}));
  if (!response)
    return fail(Errc::unreachable, response.error().cause, ApiClient::with_cure(response.error()).cure);
  const auto readiness = api::parse<api::Readiness>(response->body);
  const std::string& why = readiness.ready ? readiness.incomplete : readiness.why;
  if (readiness.ready && why.empty()) return {};
  if (why.empty()) return Failure(http::error_of(*response));
  return fail(Errc::unreachable, "the agent is not ready: " + why, "`hearsay info` shows its state");
}

void warn_if_incomplete(const http::Response& response) {
  for (const auto& [name, why] : response.fields) {
    if (base::lower_case(name) == base::lower_case(api::kIncompleteField) &&
        !has_warned_of_incomplete.exchange(true))
      std::cerr << "warning: the answer may be incomplete: " << printable(why) << "\n";
  }
}

bool was_incomplete() { return has_warned_of_incomplete; }

void warn_if_alone(const ApiClient& client, Terminal& terminal) {
  const auto response = client.client().call(api::call_of(api::kGetReadiness, {}));
  if (!response) return;
  for (const auto& [name, why] : response->fields) {
    if (base::lower_case(name) == base::lower_case(agent::kAloneField))
      terminal.err("warning: this covers only this agent, because " + printable(why) + "\n");
    if (base::lower_case(name) == base::lower_case(agent::kMissedField))
      terminal.err("warning: this covers only a part of the cluster, because the agent has not heard " +
                   printable(why) + " of its peers since its restart\n");
  }
}

int fail_if_incomplete(Terminal& terminal, std::string_view command, int status) {
  if (status != kDone || !was_incomplete()) return status;
  return report(terminal, command,
                {Errc::wrong_state, "only the keys that this agent has were covered, and there may be more",
                 "repeat the command on another member"});
}

}  // namespace hearsay::cli
