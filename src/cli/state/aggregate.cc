// `hearsay aggregate`: prints aggregates over many members.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/aggregates.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct AggregateOptions : ClientOptions {
  std::string key;
  std::string figure;              // empty: all
  std::string share;               // argument of `quantile`
  std::vector<std::string> where;  // KEY=PATTERN
  bool gossip = false;
};

void declare_aggregate(CLI::App& app, AggregateOptions& options) {
  add_client_options(app, options);
  app.add_option("KEY", options.key, "a key that members publish: load")->required()->type_name("");
  one_of(
      app.add_option("FIGURE", options.figure,
                     "show only one figure: sum, avg, min, max, count, median, or quantile 0.95; without it all"),
      {"sum", "avg", "min", "max", "count", "median", "quantile"})
      ->type_name("");
  app.add_option("SHARE", options.share, "for quantile: the fraction of members at or below the result, 0 to 1")
      ->type_name("");
  app.add_option("--where", options.where,
                 "only members with these values in their own state; * and ? stand for any text")
      ->type_name("KEY=PATTERN[,...]")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_flag("--gossip", options.gossip,
               "compute it by gossip among the members, not from this agent's view; takes a few seconds");
}

// "0.71 ± 0.02". For minimum and maximum, which have their member beside them, only the value.
std::string figure_text(const json::value& found, const std::string& figure) {
  const auto& value = at(found, figure);
  return describe(value.is_object() ? Figure{real_at(value, "value")}
                                    : Figure{real_at(found, figure), real_at(at(found, "error"), figure)});
}

// Selected members that do not count: "2 more members do not count: n4 publishes none, n5 publishes a text".
std::string left_out_text(const json::value& found) {
  const std::int64_t count = number_at(found, "left_out_count");
  const auto& told = at(found, "left_out");
  if (count == 0 || !told.is_array()) return {};
  constexpr std::size_t kNamedMax = 8;
  std::vector<std::string> names;
  for (const auto& one : told.get_array()) {
    if (names.size() == kNamedMax) break;
    const std::string why = text_at(one, "why");
    names.push_back(printable(text_at(one, "member")) + (why == "text"     ? " publishes a text"
                                                         : why == "silent" ? " was not heard"
                                                                           : " publishes none"));
  }
  return std::to_string(count) + (count == 1 ? " member does" : " members do") + " not count: " + listed(names) +
         (static_cast<std::int64_t>(names.size()) < count ? ", ...\n" : "\n");
}

void print_all(const json::value& found, Terminal& terminal) {
  Table table({printable(text_at(found, "of")), "Value", "Member"});
  for (const char* figure : {"count", "sum", "avg", "min", "median", "quantile", "max"}) {
    table.add({{std::string(figure) == "quantile" ? "p95" : figure},
               {figure_text(found, figure)},
               {printable(text_at(at(found, figure), "member"))}});
  }
  terminal.out(table.render(terminal));
  if (number_at(found, "oldest_ms") > 0)
    terminal.out("The oldest value has been known for " + age_text(at(found, "oldest_ms")) + ".\n");
}

int run_aggregate(const AggregateOptions& options, Terminal& terminal) {
  if (options.share.empty() != (options.figure != "quantile")) {
    report(terminal, "aggregate",
           {Errc::invalid_argument, options.share.empty() ? "which quantile?" : "only quantile has a share",
            "write for example: hearsay aggregate load quantile 0.95"});
    return kUsage;
  }
  if (const auto conditions = pairs_of(options.where, "--where dc=eu"); !conditions) {
    report(terminal, "aggregate", conditions.error());
    return kUsage;
  }
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "aggregate", client.error());
  std::string target = "/v1/aggregates/" + http::percent_encode(options.key) +
                       "?quantile=" + http::percent_encode(options.share.empty() ? "0.95" : options.share);
  for (const auto& condition : options.where) target += "&where=" + http::percent_encode(condition);
  if (options.gossip) target += "&gossip=true";
  const auto found = client->call("GET", target, {}, options.gossip ? kLong : kPatience);
  if (!found) return report(terminal, "aggregate", found.error());
  if (options.json) {
    terminal.out(http::pretty(*found) + "\n");
    return kDone;
  }
  if (options.figure.empty()) {
    print_all(*found, terminal);
  } else {
    terminal.out(figure_text(*found, options.figure) + "\n");
  }
  terminal.err(left_out_text(*found));
  return kDone;
}

}  // namespace

Command aggregate_command() {
  return {"aggregate", "Aggregate a value that members publish, such as their load", &declare_aggregate,
          &run_aggregate};
}

}  // namespace hearsay::cli
