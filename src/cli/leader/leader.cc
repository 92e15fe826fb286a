// `hearsay leader`: prints the leader and its address.
#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <thread>

#include "agent/text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/leader/notes.h"
#include "cli/options.h"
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
  std::string lasts;
  bool history = false;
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
  app.add_option("--lasts", options.lasts, "it ends after this time unless taken again")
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

std::string target_of(const LeaderOptions& options) { return "/v1/leader/" + http::percent_encode(options.name); }

bool leads(const json::value& leader) {
  const auto& flag = at(leader, "leads");
  return flag.is_bool() && flag.get_bool();
}

// Says on standard error why voters do not vote: in the election of this name, or in all. Earlier versions of the
// agent do not have the route.
void tell_troubles(const ApiClient& client, const LeaderOptions& options, Terminal& terminal) {
  const auto answer = client.call("GET", "/v1/elections");
  if (!answer) return;
  for (const auto& election : list_at(*answer, "elections")) {
    const std::string name = text_at(election, "name");
    if (!options.name.empty() && name != options.name) continue;
    for (const auto& trouble : list_at(election, "troubles")) {
      if (trouble.is_string()) terminal.err(printable(name + ": " + std::string(trouble.get_string())) + "\n");
    }
  }
}

int list(const ApiClient& client, const LeaderOptions& options, Terminal& terminal) {
  const auto answer = client.call("GET", "/v1/leader");
  if (!answer) return report(terminal, "leader", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  Table table({"Name", "Leader", "Epoch", "State", "Says"});
  for (const auto& leader : list_at(*answer, "leaders")) {
    const Style style = leads(leader) ? Style::plain : Style::bad;
    table.add({{printable(text_at(leader, "name"))},
               {printable(text_at(leader, "address"))},
               {std::to_string(number_at(leader, "epoch"))},
               {text_at(leader, "state"), style},
               {printable(text_at(leader, "member"))}});
  }
  terminal.out(table.render(terminal));
  tell_troubles(client, options, terminal);
  return kDone;
}

int tell_history(const ApiClient& client, const LeaderOptions& options, Terminal& terminal) {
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

int say(const ApiClient& client, const LeaderOptions& options, Terminal& terminal) {
  json::object body{{"epoch", options.epoch}, {"address", http::clean_text(options.take)}};
  if (!options.lasts.empty()) {
    const auto lasts = agent::parse_duration(options.lasts);
    if (!lasts || *lasts < std::chrono::milliseconds(1)) {
      report(terminal, "leader",
             {Errc::invalid_argument, "\"" + options.lasts + "\" is not a valid duration",
              "write for example --lasts 10s"});
      return kUsage;
    }
    body["lasts_ms"] = *lasts / std::chrono::milliseconds(1);
  }
  const auto answer = options.resign
                          ? client.call("DELETE", target_of(options) + "?epoch=" + std::to_string(options.epoch))
                          : client.call("PUT", target_of(options), json::serialize(body));
  if (!answer) return report(terminal, "leader", answer.error());
  if (options.json) terminal.out(http::pretty(*answer) + "\n");
  return kDone;
}

// There is no leader now, or still the unwanted one.
int none(Terminal& terminal, const LeaderOptions& options, const Result<json::value>& last) {
  Error error = last ? Error{Errc::not_found, "nobody leads " + options.name + " now", "--wait waits for a leader"}
                     : last.error();
  if (last && leads(*last)) {
    error = {Errc::timed_out, "still " + text_at(*last, "address") + " leads " + options.name,
             "--timeout waits for longer"};
  } else if (last) {
    error.cause += "; the last one was " + text_at(*last, "address") + ", epoch " +
                   std::to_string(number_at(*last, "epoch")) + ": " + text_at(*last, "state");
  }
  const bool known = last || last.error().code == Errc::not_found;
  const int status = report(terminal, "leader", error);
  return known ? kUnmet : status;
}

int run_leader(const LeaderOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "leader", client.error());
  if (options.history) return tell_history(*client, options, terminal);
  if (options.name.empty()) {
    if (!options.wait && options.other_than.empty() && options.epoch == 0) return list(*client, options, terminal);
    report(terminal, "leader", {Errc::invalid_argument, "no election is named", "write hearsay leader NAME ..."});
    return kUsage;
  }
  if (!options.take.empty() || options.resign) return say(*client, options, terminal);
  const auto timeout = agent::parse_duration(options.timeout);
  if (!timeout || *timeout > std::chrono::hours(24 * 365)) {
    report(terminal, "leader",
           {Errc::invalid_argument, "\"" + options.timeout + "\" is not a valid timeout",
            "write for example --timeout 30s"});
    return kUsage;
  }
  const auto end = steady_clock::now() + *timeout;
  for (;;) {
    const auto answer = client->call("GET", target_of(options));
    const bool found = answer && leads(*answer) && text_at(*answer, "address") != options.other_than;
    if (found || !(options.wait || !options.other_than.empty()) || steady_clock::now() >= end) {
      if (answer && options.json) terminal.out(http::pretty(*answer) + "\n");
      if (answer || answer.error().code == Errc::not_found) {
        tell_troubles(*client, options, terminal);
        if (const std::string status = found ? "" : read_leader_status(*client, options.name); !status.empty())
          terminal.err(printable(options.name + ": " + status) + "\n");
      }
      if (!found) return none(terminal, options, answer);
      if (!options.json) terminal.out(printable(text_at(*answer, "address")) + "\n");
      return kDone;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

}  // namespace

Command leader_command() { return {"leader", "Show who leads, and where", &declare_leader, &run_leader}; }

}  // namespace hearsay::cli
