// `hearsay leader`: prints the leader and its address.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <thread>

#include "base/duration_text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/help/suggestions.h"
#include "cli/leader/notes.h"
#include "cli/options.h"
#include "hearsay/leader.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;
using std::chrono::steady_clock;

struct LeaderOptions : ClientOptions {
  std::string name;
  bool wait = false;
  std::string other_than;
  std::string timeout = "30s";
  std::string take;
  bool resign = false;
  std::uint64_t epoch = 0;
  std::string ttl;
  bool history = false;

  bool waits() const { return wait || !other_than.empty(); }
};

void declare_leader(CLI::App& app, LeaderOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "the election, such as \"scheduler\"; without it, all are listed")
      ->type_name("");
  auto* wait = app.add_flag("--wait", options.wait, "until there is a leader");
  auto* other = app.add_option("--other-than", options.other_than,
                               "until a member other than this one leads; \"\": until one does")
                    ->type_name("ADDRESS");
  app.add_option("--timeout", options.timeout, "give up waiting after this time (default: 30s)")->type_name("TIME");
  auto* take = app.add_option("--take", options.take,
                              "for scripts that elect by themselves: tell all members that this one leads")
                   ->type_name("ADDRESS");
  app.add_option("--ttl,--lasts", options.ttl, "it ends after this time unless taken again")
      ->type_name("TIME")
      ->needs(take);
  auto* resign =
      app.add_flag("--resign", options.resign, "end the leadership announced with --take")->excludes(take);
  auto* epoch =
      app.add_option("--epoch", options.epoch, "for --take and --resign; it must increase with each election");
  count_from(epoch, 1, "N");
  take->needs(epoch);
  resign->needs(epoch);
  app.add_flag("--history", options.history,
               "why each epoch began, as far as the program that announced it has noted")
      ->excludes(wait, other, take, resign);
  app.footer("Exit status: 0 done, 1 failed, 2 wrong usage, 3 nobody leads now.");
}

// Says on standard error why voters do not vote: in the election of this name, or in all. Earlier versions of the
// agent do not have the route.
void print_warnings(const ApiClient& client, const LeaderOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kListElections);
  if (!answer) return;
  for (const auto& election : answer->elections) {
    const std::string& name = election.name;
    if (!options.name.empty() && name != options.name) continue;
    for (const auto& warning : election.troubles) terminal.err(printable(name + ": " + warning) + "\n");
  }
}

int list(const ApiClient& client, const LeaderOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kListLeaders);
  if (!answer || options.json) return error_or_json(terminal, "leader", answer);
  Table table({"Name", "Leader", "Epoch", "State", "Says"});
  for (const auto& leader : answer->leaders) {
    const Style style = leader.leads ? Style::plain : Style::bad;
    table.add({{printable(leader.latest.name)},
               {printable(leader.latest.address)},
               {std::to_string(leader.latest.epoch)},
               {leader.latest.state, style},
               {printable(leader.latest.member)}});
  }
  terminal.out(table.render(terminal));
  print_warnings(client, options, terminal);
  return kDone;
}

int print_history(const ApiClient& client, const LeaderOptions& options, Terminal& terminal) {
  const auto notes = read_leader_history(client, options.name);
  if (!notes) return report(terminal, "leader", notes.error());
  json::array history;
  std::string lines;
  for (const LeaderNote& note : *notes) {
    history.push_back(json::object{{"name", note.name}, {"epoch", note.epoch}, {"text", note.text}});
    lines += (options.name.empty() ? printable(note.name) + ", " : "") + line_of(note) + "\n";
  }
  terminal.out(options.json ? http::pretty(json::object{{"history", std::move(history)}}) + "\n" : lines);
  if (notes->empty() && !options.json)
    terminal.err("Nothing is noted. A program that announces a leader can write leaders/NAME/history/EPOCH.\n");
  return kDone;
}

int announce(const ApiClient& client, const LeaderOptions& options, Terminal& terminal) {
  api::LeaderClaim body{options.name, options.epoch, options.take};
  if (!options.ttl.empty()) {
    const auto ttl = base::parse_duration(options.ttl);
    if (!ttl || *ttl < std::chrono::milliseconds(1))
      return wrong_usage(terminal, "leader", "\"" + options.ttl + "\" is not a valid duration",
                         "write for example --ttl 10s");
    body.lasts_ms = *ttl / std::chrono::milliseconds(1);
  }
  const auto end = [&](const auto& answer) {
    return !answer || options.json ? error_or_json(terminal, "leader", answer) : kDone;
  };
  return options.resign ? end(client.call(api::kResignLeader, {options.name, options.epoch}))
                        : end(client.call(api::kAnnounceLeader, body));
}

// There is no leader now, or still the unwanted one.
int report_no_leader(Terminal& terminal, const LeaderOptions& options, const Outcome<api::Leader>& last) {
  Error error = last ? Error{Errc::not_found, "nobody leads " + options.name + " now", "--wait waits for a leader"}
                     : last.error();
  if (last && last->leads) {
    error = {Errc::timed_out, "still " + last->latest.address + " leads " + options.name,
             "--timeout waits for longer"};
  } else if (last) {
    error.cause += "; the last one was " + last->latest.address + ", epoch " + std::to_string(last->latest.epoch) +
                   ": " + last->latest.state;
  }
  if (!last && error.code == Errc::not_found && looks_like_subcommand(options.name))
    error.cure = "this was read as the name of an election; plain `hearsay leader` lists all";
  const bool known = last || last.error().code == Errc::not_found;
  const int status = report(terminal, "leader", error);
  return known ? kUnmet : status;
}

// Programs that keep a status, such as the failover of Redis, announce a leader on several members. If the one that
// reports it has just failed, the report of the next one is on its way.
Outcome<api::Leader> read_leader(const ApiClient& client, const std::string& name) {
  constexpr int kRetries = 20;
  for (int retries = 0;; ++retries) {
    auto answer = client.call(api::kGetLeader, {name});
    const bool may_continue = answer && !answer->leads && answer->latest.state != name_of(Leader::State::resigned);
    if (!may_continue || retries == kRetries || (retries == 0 && read_leader_status(client, name).empty()))
      return answer;
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

bool is_wanted_leader(const Outcome<api::Leader>& answer, const LeaderOptions& options) {
  return answer && answer->leads && answer->latest.address != options.other_than;
}

// Asks until the wanted leader is there or the time is over, and returns the last answer. Errors do not end the
// wait, because the agent may be starting.
Outcome<api::Leader> await_leader(const ApiClient& client, const LeaderOptions& options, Duration timeout,
                                  Terminal& terminal) {
  const auto deadline = steady_clock::now() + timeout;
  bool has_shown_refusal = false;
  for (;;) {
    auto answer = read_leader(client, options.name);
    // A missing permission rarely fixes itself, so the user should not have to wait for the timeout to see it.
    if (!answer && answer.error().code == Errc::refused && !has_shown_refusal) {
      terminal.err("waiting: " + printable(answer.error().cause) + "\n");
      has_shown_refusal = true;
    }
    if (is_wanted_leader(answer, options) || steady_clock::now() >= deadline) return answer;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

// Scripts read the address from standard output, so all explanations go to standard error.
int print_leader(const ApiClient& client, const LeaderOptions& options, const Outcome<api::Leader>& answer,
                 Terminal& terminal) {
  // After any other error, the requests for warnings and status would fail, too.
  if (!answer && answer.error().code != Errc::not_found) return report_no_leader(terminal, options, answer);
  if (answer && options.json) print_json(terminal, answer->json);
  print_warnings(client, options, terminal);
  if (is_wanted_leader(answer, options)) {
    if (!options.json) terminal.out(printable(answer->latest.address) + "\n");
    return kDone;
  }
  if (const std::string status = read_leader_status(client, options.name); !status.empty())
    terminal.err(printable(options.name + ": " + status) + "\n");
  return report_no_leader(terminal, options, answer);
}

int run_leader(const ApiClient& client, const LeaderOptions& options, Terminal& terminal) {
  if (options.history) return print_history(client, options, terminal);
  if (options.name.empty()) {
    if (!options.waits() && options.epoch == 0) return list(client, options, terminal);
    return wrong_usage(terminal, "leader", "no election is named", "write hearsay leader NAME ...");
  }
  if (!options.take.empty() || options.resign) return announce(client, options, terminal);
  const auto timeout = base::parse_duration(options.timeout);
  if (!timeout || *timeout > std::chrono::hours(24 * 365))
    return wrong_usage(terminal, "leader", "\"" + options.timeout + "\" is not a valid timeout",
                       "write for example --timeout 30s");
  const auto answer =
      options.waits() ? await_leader(client, options, *timeout, terminal) : read_leader(client, options.name);
  return print_leader(client, options, answer, terminal);
}

}  // namespace

Command leader_command() {
  return {"leader", "Show the leader of an election, or announce one", &declare_leader, &run_leader};
}

}  // namespace hearsay::cli
