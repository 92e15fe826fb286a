// `hearsay wait`: waits until an agent has joined its cluster, for start scripts.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value.hpp>
#include <thread>

#include "base/duration_text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;
using std::chrono::steady_clock;

struct WaitOptions : ClientOptions {
  std::uint64_t members = 1;
  std::string timeout = "30s";
};

void declare_wait(CLI::App& app, WaitOptions& options) {
  add_client_options(app, options);
  count_from(app.add_option("--members", options.members,
                            "until this many members are alive, this one included (default: 1)"),
             1, "N");
  app.add_option("--timeout", options.timeout, "give up after this time, with status 1 (default: 30s)")
      ->type_name("TIME");
}

constexpr std::chrono::milliseconds kPause{200};
constexpr Duration kAnswerWithin = std::chrono::seconds(5);

struct Found {
  std::uint64_t alive = 0;
  std::string incomplete{};
};

// The condition that is not yet met; empty: none.
std::string unmet_condition(const ApiClient& client, std::uint64_t wanted, Duration patience, Found& found) {
  http::Call call = api::call_of(api::kGetReadiness);
  call.timeout = std::chrono::ceil<std::chrono::milliseconds>(patience);
  const auto ready = client.client().call(call);
  if (!ready) return ready.error().cause;
  const auto readiness = api::parse<api::Readiness>(ready->body);
  if (!readiness.why.empty()) return readiness.why;
  found.incomplete = readiness.incomplete;
  if (ready->status != 200) return http::error_of(*ready).cause;
  const auto members = client.call(api::kListMembers, {.status = {"alive"}});
  if (!members) return members.error().cause;
  found.alive = static_cast<std::uint64_t>(
      std::ranges::count_if(members->members, [](const api::Member& member) { return !member.unreachable_since; }));
  if (found.alive >= wanted) return {};
  return std::to_string(found.alive) + " of " + std::to_string(wanted) + " members are alive";
}

int run_wait(const ApiClient& client, const WaitOptions& options, Terminal& terminal) {
  const std::string& patience = options.timeout;
  const auto timeout = base::parse_duration(patience);
  if (!timeout || *timeout <= Duration{} || *timeout > std::chrono::hours(24))
    return wrong_usage(terminal, "wait", "\"" + patience + "\" is not a valid timeout",
                       "write for example --timeout 30s");
  const auto end = steady_clock::now() + *timeout;
  Found found;
  std::string printed;
  for (;;) {
    // Limits each request, so that an agent that hangs does not make us wait longer than requested.
    const Duration left =
        std::clamp<Duration>(end - steady_clock::now(), std::chrono::milliseconds(100), kAnswerWithin);
    const std::string missing = unmet_condition(client, options.members, left, found);
    const std::uint64_t alive = found.alive;
    const bool over = missing.empty() || steady_clock::now() >= end;
    if (over && options.json) {
      json::object out{{"ready", missing.empty()}, {"alive", alive}};
      if (!missing.empty()) out["missing"] = http::clean_text(missing);
      if (!found.incomplete.empty()) out["incomplete"] = http::clean_text(found.incomplete);
      print_json(terminal, out);
    }
    if (missing.empty()) {
      if (!found.incomplete.empty()) terminal.err("warning: " + printable(found.incomplete) + "\n");
      if (!options.json)
        terminal.out("ready: " + std::to_string(alive) + (alive == 1 ? " member is" : " members are") + " alive\n");
      return kDone;
    }
    if (over) {
      return report(terminal, "wait",
                    {Errc::timed_out, "not ready after " + patience + ": " + missing,
                     "the agent's log says more, and so does `hearsay info`; --timeout waits for longer"});
    }
    if (missing != printed) terminal.err("waiting: " + printable(missing) + "\n");
    printed = missing;
    std::this_thread::sleep_for(kPause);
  }
}

}  // namespace

Command wait_command() { return {"wait", "Wait until an agent is in its cluster", &declare_wait, &run_wait}; }

}  // namespace hearsay::cli
