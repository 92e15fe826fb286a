// `hearsay sim spread`: models of gossip. Runs Monte Carlo simulations on all cores, and compares them with the
// exact Markov chain, if there is one, and with closed formulas.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "cli/command.h"
#include "cli/options.h"
#include "console/interrupts.h"
#include "console/output_file.h"
#include "console/progress.h"
#include "experiments/spread/averaging.h"
#include "experiments/spread/spread_compare.h"
#include "experiments/spread/spread_report.h"
#include "experiments/spread/spread_table.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

using epidemic::Settings;

struct SpreadOptions : OutputOptions {
  epidemic::Settings settings;
  std::string report_file;  // HTML; empty: none
  std::string csv_file;     // CSV of the curve, or of --table or --compare; empty: none
  bool table = false;
  bool compare = false;
  std::uint32_t degree = 4;   // of the tree to compare with
  std::uint32_t bytes = 100;  // size of the update
  std::string average;        // initial values whose average is gossiped: uniform, peak; empty: a rumor spreads
};

// Adds a flag with a few known values, which `parse` understands.
template <class Value>
void add_word(CLI::App& app, const char* flag, Value& value, std::optional<Value> (*parse)(std::string_view),
              const char* options, const char* help) {
  app.add_option_function<std::string>(
         flag,
         [&value, flag, parse, options](const std::string& text) {
           const auto parsed = parse(text);
           if (!parsed) throw CLI::ValidationError(flag, "\"" + text + "\" is not one of " + options);
           value = *parsed;
         },
         help)
      ->type_name(options);
}

void declare_sim_spread(CLI::App& app, SpreadOptions& options) {
  add_formats(app, options, true);
  auto& settings = options.settings;
  using namespace epidemic;
  count_from(app.add_option("--nodes", settings.nodes, "how many nodes, 2 to 10000000 (default: 1000)"), 0, "N");
  count_from(app.add_option("--fanout", settings.fanout, "contacts of a node in each round, 1 to 64 (default: 1)"),
             0, "K");
  add_word(app, "--mode", settings.mode, &parse_mode, "push|pull|push-pull",
           "who hands over the rumor: the caller, the one called, or both (default: push)");
  add_word(app, "--timing", settings.timing, &parse_timing, "sync|unsync|poisson",
           "rounds; timers with random phases, as real agents have; Poisson clocks (default: sync)");
  app.add_option("--loss", settings.loss, "share of datagrams that is lost, 0 to 0.9 (default: 0)")->type_name("P");
  add_word(app, "--stop", settings.stop, &parse_stop, "forever|die|counter|coin|budget|median",
           "when a node stops telling: never; after one round; after M rounds in which nobody needed it; with "
           "probability 1/M after such a round; after M transmissions; Karp's median counter (default: forever)");
  count_from(app.add_option("--copies", settings.copies,
                            "M of --stop, 1 to 1000 (default: counter, coin 3; median 2; budget 4 per digit of N)"),
             0, "M");
  auto* feedback = app.add_flag_callback(
      "--feedback", [&settings] { settings.feedback = true; },
      "counter, coin: only rounds in which all receivers knew it already count (the default)");
  app.add_flag_callback(
         "--blind", [&settings] { settings.feedback = false; }, "counter, coin: every round of telling counts")
      ->excludes(feedback);
  app.add_flag("--digest-first", settings.digest_first,
               "offer first; the content goes only to who lacks it, and once");
  count_from(
      app.add_option("--trials", settings.trials, "epidemics to run, 1 to 1000000 (default: 4 to 10000, by N)"), 0,
      "T");
  count_from(app.add_option("--seed", settings.seed, "the seed for all random choices (default: 1)"), 0, "S");
  app.add_option("--report", options.report_file, "write a page with the curve beside theory: one HTML file")
      ->type_name("FILE.html");
  app.add_option("--csv", options.csv_file, "write the curve by rounds, or the lines of --table or --compare")
      ->type_name("FILE.csv");
  auto* table = app.add_flag(
      "--table", options.table,
      "rounds and messages for 10 to 1000000 nodes, fanout 1 to 3 and all modes, beside what is often claimed");
  auto* compare = app.add_flag("--compare", options.compare,
                               "gossip beside a broadcast to all, a hub and a tree: messages, bytes, the busiest "
                               "node, and what survives deaths and loss");
  compare->excludes(table);
  for (const char* flag :
       {"--nodes", "--fanout", "--mode", "--timing", "--stop", "--copies", "--feedback", "--blind"})
    table->excludes(app.get_option(flag));
  for (const char* flag : {"--mode", "--timing", "--stop", "--feedback", "--blind", "--digest-first"}) {
    compare->excludes(app.get_option(flag));
  }
  auto* average =
      app.add_option("--average", options.average,
                     "gossip an average instead of a rumor (push-sum): the error after each round, beside "
                     "theory; of values from 0 to 1, or where one node has all")
          ->type_name("uniform|peak")
          ->check(CLI::IsMember({"uniform", "peak"}))
          ->excludes(table)
          ->excludes(compare);
  for (const char* flag : {"--mode", "--timing", "--stop", "--copies", "--feedback", "--blind", "--digest-first"})
    average->excludes(app.get_option(flag));
  count_from(
      app.add_option("--degree", options.degree, "--compare: children of a node in the tree, 1 to 64 (default: 4)"),
      0, "D")
      ->needs(compare);
  count_from(app.add_option("--bytes", options.bytes, "--compare: bytes of the update, 1 to 65000 (default: 100)"),
             0, "B")
      ->needs(compare);
}

int print_error(const Error& error, Terminal& terminal, int status) {
  terminal.err("hearsay sim spread: " + printable(error.cause) + "\n  " + printable(error.cure) + "\n");
  return status;
}

// The contents of the files; an empty text writes no file.
struct Kept {
  std::string csv;
  std::string page;
};

// Shows the progress of some work, which ends early on Ctrl-C.
template <class Work>
auto watched(const char* what, Terminal& terminal, Work work) {
  const console::Interrupts interrupts;
  console::Progress progress(terminal);
  return work([&](double share) {
    progress.show(what, share);
    return !interrupts.wait(0);
  });
}

int find_out(const SpreadOptions& options, Terminal& terminal, Kept& kept) {
  const Settings& settings = options.settings;
  auto found = watched("trials", terminal,
                       [&](const auto& on_progress) { return experiments::find_spread(settings, on_progress); });
  found.command = terminal.typed;
  kept.csv = experiments::curve_csv(found);
  if (!options.report_file.empty()) kept.page = experiments::spread_html(found);
  if (options.csv) {
    terminal.out(experiments::spread_csv(found));
  } else if (options.json) {
    terminal.out(http::pretty(experiments::spread_json(found)) + "\n");
  } else {
    experiments::print_spread(found, terminal);
  }
  return found.run.interrupted ? kFailed : kDone;
}

int tabulate(const SpreadOptions& options, Terminal& terminal, Kept& kept) {
  const Settings& settings = options.settings;
  const auto table = watched("table", terminal, [&](const auto& on_progress) {
    return experiments::make_spread_table(settings, on_progress);
  });
  kept.csv = experiments::table_csv(table);
  if (options.csv) {
    terminal.out(kept.csv);
  } else if (options.json) {
    terminal.out(http::pretty(experiments::table_json(table)) + "\n");
  } else {
    experiments::print_table(table, terminal);
  }
  return table.interrupted ? kFailed : kDone;
}

int compare(const SpreadOptions& options, Terminal& terminal, Kept& kept) {
  const auto comparison = experiments::comparison_of(options.settings, options.degree, options.bytes);
  const auto& trials = options.settings.trials;
  auto errors = validate(comparison);
  if (trials && (*trials < 1 || *trials > 100'000)) {
    errors.push_back({Errc::invalid_argument, "--trials is " + std::to_string(*trials), "give 1 to 100000"});
  }
  for (const auto& error : errors) print_error(error, terminal, kUsage);
  if (!errors.empty()) return kUsage;
  const auto found = watched("patterns", terminal, [&](const auto& on_progress) {
    return experiments::compare_patterns(comparison, trials, on_progress);
  });
  if (!found) {
    return print_error(
        {Errc::timed_out, "interrupted; half a comparison would compare nothing", "give fewer --trials"}, terminal,
        kFailed);
  }
  kept.csv = experiments::comparison_csv(*found);
  if (options.csv) {
    terminal.out(kept.csv);
  } else if (options.json) {
    terminal.out(http::pretty(experiments::comparison_json(*found)) + "\n");
  } else {
    experiments::print_comparison(*found, terminal);
  }
  return kDone;
}

int average(const SpreadOptions& options, Terminal& terminal, Kept& kept) {
  const Settings& settings = options.settings;
  if (settings.nodes > epidemic::kAveragedNodesMax) {
    return print_error({Errc::invalid_argument, "--nodes is " + std::to_string(settings.nodes),
                        "averages are computed for up to 1000000 nodes"},
                       terminal, kUsage);
  }
  const epidemic::Averaging averaging{settings.nodes, settings.fanout, settings.loss, options.average == "peak",
                                      settings.seed};
  auto found = watched("trials", terminal, [&](const auto& on_progress) {
    return experiments::find_averaging(averaging, settings.trials, on_progress);
  });
  if (!found) {
    return print_error({Errc::timed_out, "interrupted; there is nothing yet", "give fewer --trials"}, terminal,
                       kFailed);
  }
  found->command = terminal.typed;
  kept.csv = experiments::averaging_csv(*found);
  if (!options.report_file.empty()) kept.page = experiments::averaging_html(*found);
  if (options.csv) {
    terminal.out(kept.csv);
  } else if (options.json) {
    terminal.out(http::pretty(experiments::averaging_json(*found)) + "\n");
  } else {
    experiments::print_averaging(*found, terminal);
  }
  return kDone;
}

int run_sim_spread(const SpreadOptions& options, Terminal& terminal) {
  if ((options.compare || options.table) && !options.report_file.empty()) {
    return print_error({Errc::invalid_argument, "--report is of one epidemic",
                        "leave out " + std::string(options.compare ? "--compare" : "--table") + ", or take --csv"},
                       terminal, kUsage);
  }
  const auto apart = console::check_apart({}, {{"--report", options.report_file}, {"--csv", options.csv_file}});
  if (!apart) return print_error(apart.error(), terminal, kUsage);
  if (!options.compare) {  // --compare has its own
    const auto errors = validate(options.settings);
    for (const auto& error : errors) print_error(error, terminal, kUsage);
    if (!errors.empty()) return kUsage;
  }
  // Creates the files first, so that errors come before the work.
  std::vector<console::OutputFile> files;
  for (const auto& path : {options.report_file, options.csv_file}) {
    if (path.empty()) continue;
    auto file = console::OutputFile::create(path);
    if (!file) return print_error(file.error(), terminal, kFailed);
    files.push_back(std::move(*file));
  }
  Kept kept;
  const auto work = options.compare            ? &compare
                    : options.table            ? &tabulate
                    : !options.average.empty() ? &average
                                               : &find_out;
  const int status = work(options, terminal, kept);
  for (auto& file : files) {
    const auto& text = file.path() == options.report_file ? kept.page : kept.csv;
    if (text.empty()) continue;
    if (const auto done = file.commit(text); !done) return print_error(done.error(), terminal, kFailed);
  }
  return status;
}

}  // namespace

Command sim_spread_command() {
  return {"sim spread", "Spread a rumor among up to ten million nodes", &declare_sim_spread, &run_sim_spread};
}

}  // namespace hearsay::cli
