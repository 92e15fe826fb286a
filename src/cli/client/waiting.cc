#include "cli/client/waiting.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "base/duration_text.h"
#include "base/listed.h"
#include "cli/client/api_client.h"
#include "cli/client/incomplete.h"
#include "hearsay/queries.h"

namespace hearsay::cli {
namespace {

bool is_share(const std::optional<std::string>& wait) {
  const auto wanted = parse_holders(wait.value_or("1"));
  return wanted && wanted->percent;
}

}  // namespace

bool may_read_members(const ApiClient& client) {
  const auto access = client.call(api::kGetAccess);
  const auto allows_it = [](const std::string& permission) { return permission == "*" || permission == "members"; };
  return access && (access->change || std::ranges::any_of(access->read, allows_it));
}

void add_waiting_options(CLI::App& app, WaitingOptions& options, const std::string& help) {
  auto* wait = app.add_option("--wait", options.wait, help)->type_name("SHARE");
  app.add_option("--timeout", options.timeout, "how long to wait, at most 10m (default: 10s)")
      ->type_name("TIME")
      ->needs(wait);
}

Result<std::chrono::milliseconds> put_waiting(api::WaitFor& body, const WaitingOptions& options) {
  if (!options.wait) return kPatience;
  if (const auto wanted = parse_holders(*options.wait); !wanted) return Failure(wanted.error());
  const auto timeout = base::parse_duration(options.timeout.value_or("10s"));
  if (!timeout || *timeout < std::chrono::milliseconds(1) || *timeout > kQueryTimeoutMax) {
    return fail(Errc::invalid_argument, "\"" + *options.timeout + "\" is not a valid timeout",
                "write for example --timeout 30s, at most 10m");
  }
  const auto whole = std::chrono::duration_cast<std::chrono::milliseconds>(*timeout);
  body.wait = *options.wait;
  body.timeout_ms = whole.count();
  return kPatience + whole;
}

void print_waiting(Terminal& terminal, const std::optional<api::WaitResult>& result, const WaitingText& options) {
  if (!result || !result->counts || result->counts->members == 0) return;
  using std::to_string;
  const api::WaitCounts& wait = *result->counts;
  std::string text = options.done + to_string(wait.held) + " of " + to_string(wait.members) + " members after " +
                     base::duration_text(std::chrono::milliseconds(wait.took_ms));
  text += (wait.others > 0 ? "; " + to_string(wait.others) + options.others : "") + "\n";
  if (const auto& cost = result->cost) {
    text += "cost: " + to_string(cost->answer_bytes) + " bytes in " + to_string(cost->answers) +
            " answers to this agent; " + to_string(cost->question_bytes) + " bytes in " +
            to_string(cost->questions) + " questions, forwarded like any rumor\n";
  }
  if (result->error) {
    for (const std::string& name : wait.missing) text += options.missing + printable(name) + "\n";
    if (wait.more) text += options.missing + "and others\n";
  }
  terminal.out(text);
}

int report_failed_wait(Terminal& terminal, std::string_view command, const api::WaitResult& result,
                       const ClientOptions& agent) {
  if (!result.error) return kDone;
  if (const auto client = ApiClient::create(agent)) warn_if_alone(*client, terminal);
  return report(terminal, command, {Errc::timed_out, result.error->cause, result.error->cure});
}

int report_waiting(Terminal& terminal, std::string_view command, const std::optional<api::WaitResult>& result,
                   const WaitingOptions& options, const ClientOptions& agent) {
  if (!result) return kDone;
  if (result->error) return report_failed_wait(terminal, command, *result, agent);
  const bool is_alone = result->counts && result->counts->members == 1;
  if (!is_alone || !was_incomplete() || !is_share(options.wait)) {
    warn_of_uncounted(terminal, options.wait, agent);
    return kDone;
  }
  return report(terminal, command,
                {Errc::unreachable, "only this agent has it, and its cluster may have more members",
                 "keep the agent running until `hearsay wait` succeeds"});
}

void warn_of_uncounted(Terminal& terminal, const std::optional<std::string>& wait, const ClientOptions& agent) {
  if (!wait) return;
  const auto client = ApiClient::create(agent);
  if (!client) return;
  warn_if_alone(*client, terminal);
  if (!is_share(wait) || !may_read_members(*client)) return;
  const auto failed = client->call(api::kListMembers, api::MemberFilter{{"failed"}});
  if (!failed || failed->members.empty()) return;
  std::vector<std::string> names;
  for (const auto& member : failed->members) names.push_back(printable(member.name));
  terminal.err("warning: members that have failed, or are behind a partition, were not counted: " +
               base::listed(names) + "\n");
}

}  // namespace hearsay::cli
