// `hearsay wait`: waits until an agent has joined its cluster, for start scripts.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <thread>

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

// The condition that is not yet met; empty: none. Sets `alive` to the number of living members.
std::string look(const ApiClient& client, std::uint64_t wanted, Duration patience, std::uint64_t& alive) {
  const auto ready = client.client().call(
      {"GET", "/v1/ready", {}, std::chrono::duration_cast<std::chrono::milliseconds>(patience)});
  if (!ready) return ready.error().cause;
  const auto body = http::parse_json(ready->body);
  if (ready->status == 503 && body) return text_at(*body, "why");
  if (ready->status != 200) return http::error_of(*ready).cause;
  const auto members = client.call("GET", "/v1/members?status=alive");
  if (!members) return members.error().cause;
  alive =
      static_cast<std::uint64_t>(std::ranges::count_if(list_at(*members, "members"), [](const json::value& member) {
        return at(member, "unreachable_since").is_null();
      }));
  if (alive >= wanted) return {};
  return std::to_string(alive) + " of " + std::to_string(wanted) + " members are alive";
}

int run_wait(const WaitOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "wait", client.error());
  const std::string& patience = options.timeout;
  const auto timeout = agent::parse_duration(patience);
  if (!timeout || *timeout <= Duration{} || *timeout > std::chrono::hours(24)) {
    report(
        terminal, "wait",
        {Errc::invalid_argument, "\"" + patience + "\" is not a valid timeout", "write for example --timeout 30s"});
    return kUsage;
  }
  const auto end = steady_clock::now() + *timeout;
  std::uint64_t alive = 0;
  std::string told;
  for (;;) {
    // Limits each request, so that an agent that hangs does not make us wait longer than requested.
    const Duration left =
        std::clamp<Duration>(end - steady_clock::now(), std::chrono::milliseconds(100), kAnswerWithin);
    const std::string missing = look(*client, options.members, left, alive);
    const bool over = missing.empty() || steady_clock::now() >= end;
    if (over && options.json) {
      json::object out{{"ready", missing.empty()}, {"alive", alive}};
      if (!missing.empty()) out["missing"] = http::clean_text(missing);
      terminal.out(http::pretty(out) + "\n");
    }
    if (missing.empty()) {
      if (!options.json)
        terminal.out("ready: " + std::to_string(alive) + (alive == 1 ? " member is" : " members are") + " alive\n");
      return kDone;
    }
    if (over) {
      return report(terminal, "wait",
                    {Errc::timed_out, "not ready after " + patience + ": " + missing,
                     "the agent's log says more, and so does `hearsay info`; --timeout waits for longer"});
    }
    if (missing != told) terminal.err("waiting: " + printable(missing) + "\n");
    told = missing;
    std::this_thread::sleep_for(kPause);
  }
}

}  // namespace

Command wait_command() { return {"wait", "Wait until an agent is in its cluster", &declare_wait, &run_wait}; }

}  // namespace hearsay::cli
