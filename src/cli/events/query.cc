// `hearsay query`: asks members, and prints each answer when it comes.
#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/console/interrupts.h"
#include "cli/options.h"
#include "hearsay/queries.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct QueryOptions : ClientOptions {
  std::string name;
  std::string payload;
  std::vector<std::string> nodes;
  std::vector<std::string> tags;
  std::optional<std::string> timeout;
  unsigned relays = 0;
};

void declare_query(CLI::App& app, QueryOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "the query's name: \"load\"")->required()->type_name("");
  app.add_option("PAYLOAD", options.payload, "an optional payload; - reads it from standard input")->type_name("");
  repeatable(app.add_option("--node", options.nodes, "only this member; repeatable"), "NAME");
  repeatable(app.add_option(
                 "--tag", options.tags,
                 "only members whose tag has a match of this anywhere; role=^web$ for the whole value; repeatable"),
             "KEY=REGEX");
  app.add_option("--timeout", options.timeout, "how long to wait for answers, at most 10m (default: 3s or more)")
      ->type_name("TIME");
  count_from(
      app.add_option("--relays", options.relays, "answers come through this many other members as well, 0 to 5"), 0,
      "N");
}

// A member's answer. If it has several lines, it begins on its own line.
std::string said(const json::value& reply) {
  std::string payload = text_at(reply, "payload");
  if (payload.ends_with('\n')) payload.pop_back();  // most programs print one
  std::string text = printable(text_at(reply, "from")) + ":";
  if (payload.find('\n') == std::string::npos) return text + " " + printable(payload) + "\n";
  text += "\n";
  for (std::size_t begin = 0; begin < payload.size();) {
    const std::size_t end = std::min(payload.find('\n', begin), payload.size());
    text += "  " + printable(payload.substr(begin, end - begin)) + "\n";
    begin = end + 1;
  }
  return text;
}

int run_query(const QueryOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "query", client.error());
  const auto wrong_usage = [&](const Error& error) {
    report(terminal, "query", error);
    return kUsage;
  };
  const auto tags = pairs_of(options.tags, "--tag role=^web$");
  if (!tags) return wrong_usage(tags.error());
  if (tags->size() < options.tags.size())
    terminal.err(
        "warning: of several --tag with the same key, only the last counts; write role=^(web|db)$ for either\n");
  json::object body{
      {"name", http::clean_text(options.name)}, {"relays", options.relays}, {"stream", !options.json}};
  put_payload(body, options.payload);
  json::array nodes;
  for (const auto& name : options.nodes) nodes.emplace_back(http::clean_text(name));
  if (!nodes.empty()) body["nodes"] = std::move(nodes);
  if (!tags->empty()) body["tags"] = *tags;
  auto patience = std::chrono::duration_cast<std::chrono::milliseconds>(kQueryTimeoutMax);
  if (options.timeout) {
    const auto timeout = agent::parse_duration(*options.timeout);
    if (!timeout || *timeout < std::chrono::milliseconds(1) || *timeout > kQueryTimeoutMax) {
      return wrong_usage({Errc::invalid_argument, "\"" + *options.timeout + "\" is not a valid timeout",
                          "write for example --timeout 5s"});
    }
    patience = std::chrono::duration_cast<std::chrono::milliseconds>(*timeout);
    body["timeout_ms"] = patience.count();
  }
  const http::Call call{"POST", "/v1/queries", json::serialize(body), patience + kPatience};
  if (options.json) {
    const auto answer = client->call(call.method, call.target, call.body, call.timeout);
    if (!answer) return report(terminal, "query", answer.error());
    terminal.out(http::pretty(*answer) + "\n");
    print_notes(terminal, *answer);
    return number_at(*answer, "answered") > 0 ? kDone : kFailed;
  }
  const console::Interrupts interrupts;
  std::int64_t answered = 0;
  const auto ended = client->client().events(
      call, call.timeout, interrupts.fd(), [] {},
      [&](const auto& event) {
        const auto told = http::parse_json(event.data);
        if (told && event.name == "reply") {
          ++answered;
          terminal.out(said(*told));
        } else if (told && event.name == "end") {
          print_notes(terminal, *told);
          terminal.err(printable(text_at(*told, "line")) + "\n");
        }
        return event.name != "end";
      });
  if (!ended) return report(terminal, "query", ApiClient::with_cure(ended.error()));
  return answered > 0 ? kDone : kFailed;
}

}  // namespace

Command query_command() {
  return {"query", "Ask members something, and print their answers as they come", &declare_query, &run_query};
}

}  // namespace hearsay::cli
