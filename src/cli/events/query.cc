// `hearsay query`: asks members, and prints each answer when it comes.
#include <CLI/CLI.hpp>

#include "base/duration_text.h"
#include "cli/client/api_client.h"
#include "cli/client/incomplete.h"
#include "cli/client/trace.h"
#include "cli/command.h"
#include "cli/options.h"
#include "console/interrupts.h"
#include "hearsay/queries.h"

namespace hearsay::cli {
namespace {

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
  repeatable(app.add_option("--member,--node", options.nodes, "only this member; repeatable"), "NAME");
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
std::string said(const api::QueryReply& reply) {
  std::string payload = reply.payload;
  if (payload.ends_with('\n')) payload.pop_back();  // most programs print one
  std::string text = printable(reply.from) + ":";
  if (!payload.contains('\n')) return text + " " + printable(payload) + "\n";
  text += "\n";
  for (std::size_t begin = 0; begin < payload.size();) {
    const std::size_t end = std::min(payload.find('\n', begin), payload.size());
    text += "  " + printable(payload.substr(begin, end - begin)) + "\n";
    begin = end + 1;
  }
  return text;
}

int run_query(const ApiClient& client, const QueryOptions& options, Terminal& terminal) {
  const auto tags = pairs_of(options.tags, "--tag role=^web$");
  if (!tags) return wrong_usage(terminal, "query", tags.error());
  if (tags->size() < options.tags.size())
    terminal.err(
        "warning: of several --tag with the same key, only the last counts; write role=^(web|db)$ for either\n");
  api::QueryRequest body{options.name, read_payload(options.payload), options.nodes, *tags, options.relays};
  body.stream = !options.json;
  auto patience = std::chrono::duration_cast<std::chrono::milliseconds>(kQueryTimeoutMax);
  if (options.timeout) {
    const auto timeout = base::parse_duration(*options.timeout);
    if (!timeout || *timeout < std::chrono::milliseconds(1) || *timeout > kQueryTimeoutMax) {
      return wrong_usage(terminal, "query",
                         {Errc::invalid_argument, "\"" + *options.timeout + "\" is not a valid timeout",
                          "write for example --timeout 5s"});
    }
    patience = std::chrono::duration_cast<std::chrono::milliseconds>(*timeout);
    body.timeout_ms = patience.count();
  }
  if (options.json) {
    const auto answer = client.call(api::kSendQuery, body, patience + kPatience);
    if (!answer) return report(terminal, "query", answer.error());
    print_json(terminal, answer->json);
    print_notes(terminal, answer->end.notes);
    return answer->end.answered > 0 ? kDone : kFailed;
  }
  http::Call call = api::call_of(api::kSendQuery, body);
  call.timeout = patience + kPatience;
  const console::Interrupts interrupts;
  std::int64_t answered = 0;
  const auto ended = client.client().events(
      call, call.timeout, interrupts.fd(), [] {},
      [&](const auto& event) {
        trace_answer(call, 200, event.name, event.data);
        if (event.name == "reply") {
          ++answered;
          terminal.out(said(api::parse<api::QueryReply>(event.data)));
        } else if (event.name == "end") {
          const auto end = api::parse<api::QueryEnd>(event.data);
          print_notes(terminal, end.notes);
          terminal.err(printable(end.line) + "\n");
        }
        return event.name != "end";
      },
      &warn_if_incomplete);
  if (!ended) return report(terminal, "query", ApiClient::with_cure(ended.error()));
  return answered > 0 ? kDone : kFailed;
}

}  // namespace

Command query_command() {
  return {"query", "Ask members something, and print their answers as they come", &declare_query, &run_query};
}

}  // namespace hearsay::cli
