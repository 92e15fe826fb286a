// `hearsay aggregate`: prints aggregates over many members.
#include <CLI/CLI.hpp>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/aggregates.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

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
std::string figure_text(const api::Aggregate& found, const std::string& figure) {
  const std::map<std::string, Figure> all{{"count", {found.count, found.error.count}},
                                          {"sum", {found.sum, found.error.sum}},
                                          {"avg", {found.avg, found.error.avg}},
                                          {"median", {found.median, found.error.median}},
                                          {"quantile", {found.quantile, found.error.quantile}},
                                          {"min", {found.min.value}},
                                          {"max", {found.max.value}}};
  return describe(all.at(figure));
}

// Selected members that do not count: "2 more members do not count: n4 publishes none, n5 publishes a text".
std::string left_out_text(const api::Aggregate& found) {
  const auto count = found.left_out_count;
  if (count == 0) return {};
  constexpr std::size_t kNamedMax = 8;
  std::vector<std::string> names;
  for (const auto& omitted : found.left_out) {
    if (names.size() == kNamedMax) break;
    const std::string& why = omitted.why;
    names.push_back(printable(omitted.member) + (why == "text"     ? " publishes a text"
                                                 : why == "silent" ? " was not heard"
                                                                   : " publishes none"));
  }
  return std::to_string(count) + (count == 1 ? " member does" : " members do") + " not count: " + listed(names) +
         (names.size() < count ? ", ...\n" : "\n");
}

void print_all(const api::Aggregate& found, Terminal& terminal) {
  Table table({printable(found.of), "Value", "Member"});
  for (const std::string figure : {"count", "sum", "avg", "min", "median", "quantile", "max"}) {
    table.add({{figure == "quantile" ? "p95" : figure},
               {figure_text(found, figure)},
               {printable(figure == "min"   ? found.min.member
                          : figure == "max" ? found.max.member
                                            : "")}});
  }
  terminal.out(table.render(terminal));
  if (found.oldest_ms > 0) terminal.out("The oldest value has been known for " + age_text(found.oldest_ms) + ".\n");
}

int run_aggregate(const ApiClient& client, const AggregateOptions& options, Terminal& terminal) {
  if (options.share.empty() != (options.figure != "quantile"))
    return wrong_usage(terminal, "aggregate",
                       options.share.empty() ? "which quantile?" : "only quantile has a share",
                       "write for example: hearsay aggregate load quantile 0.95");
  if (const auto conditions = pairs_of(options.where, "--where dc=eu"); !conditions)
    return wrong_usage(terminal, "aggregate", conditions.error());
  const api::AggregateQuery query{options.key, options.where, options.share.empty() ? "0.95" : options.share,
                                  options.gossip};
  const auto found = client.call(api::kGetAggregate, query, options.gossip ? kLong : kPatience);
  if (!found || options.json) return error_or_json(terminal, "aggregate", found);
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
