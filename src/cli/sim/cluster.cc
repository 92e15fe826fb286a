// `hearsay sim cluster`: makes a plan from the options. experiments/cluster/cluster_report prints the result.
#include <sys/resource.h>

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <optional>

#include "cli/command.h"
#include "cli/options.h"
#include "cli/sim/plan_options.h"
#include "console/interrupts.h"
#include "console/output_file.h"
#include "console/progress.h"
#include "experiments/cluster/cluster_report.h"
#include "experiments/cluster/playback.h"
#include "experiments/plan/plan_file.h"
#include "http/json.h"
#include "sim/cluster/cluster.h"

namespace hearsay::cli {
namespace {

struct ClusterOptions : OutputOptions {
  experiments::PlanSource plan;
  std::string report_file;    // HTML; empty: none
  std::string playback_file;  // HTML; empty: none
  std::string csv_file;       // traffic over time; empty: none
};

void declare_sim_cluster(CLI::App& app, ClusterOptions& options) {
  add_formats(app, options, true);
  add_plan_options(app, options.plan);
  app.add_option_function<std::vector<std::string>>(
         "--figures",
         [&options](const auto& names) { options.plan.values.push_back({"measure.figures", "--figures", names}); },
         "show only these, by their names in --format json; repeatable")
      ->type_name("NAME,...")
      ->delimiter(',');
  app.add_option("--report", options.report_file, "write a page with plots: one HTML file that needs nothing else")
      ->type_name("FILE.html");
  app.add_option("--playback", options.playback_file, "write the agents' page, with this run to play back in it")
      ->type_name("FILE.html");
  app.add_option("--csv", options.csv_file, "write what a node sends over time, by type of message")
      ->type_name("FILE.csv");
  app.footer("Exit status: 0 done, 1 failed, 2 wrong usage, 3 a limit of the plan's [expect] does not hold.");
}

int print_error(const Error& error, Terminal& terminal) {
  terminal.err("hearsay sim cluster: " + printable(error.cause) + "\n  " + printable(error.cure) + "\n");
  return kFailed;
}

int run_sim_cluster(const ClusterOptions& options, Terminal& terminal) {
  const auto loaded = experiments::load_plan(options.plan);
  const sim::ClusterPlan& plan = loaded.plan;
  if (!loaded.errors.empty()) {
    for (const auto& error : loaded.errors)
      terminal.err("hearsay sim cluster: " + printable(describe(error)) + "\n");
    return kUsage;
  }
  // Creates the files first, so that errors come before the work.
  std::vector<console::OutputFile> files;
  const auto apart = console::check_apart(
      {{"the plan", options.plan.file.value_or("")}, {"--config", options.plan.agent_file.value_or("")}},
      {{"--report", options.report_file}, {"--playback", options.playback_file}, {"--csv", options.csv_file}});
  if (!apart) return print_error(apart.error(), terminal), kUsage;
  std::optional<experiments::Playback> playback;
  if (!options.playback_file.empty()) {
    if (const auto has_page = experiments::Playback::check_page(); !has_page)
      return print_error(has_page.error(), terminal);
    playback.emplace(plan);
  }
  for (const auto& path : {options.report_file, options.playback_file, options.csv_file}) {
    if (path.empty()) continue;
    auto file = console::OutputFile::create(path);
    if (!file) return print_error(file.error(), terminal);
    files.push_back(std::move(*file));
  }
  experiments::ClusterRun run;
  run.plan = plan;
  run.command = terminal.typed;
  run.figures = loaded.figures;
  const auto began = std::chrono::steady_clock::now();
  const auto wall = [&] { return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count(); };
  {
    const console::Interrupts interrupts;
    console::Progress progress(terminal);
    const auto on_progress = [&](double done) {
      if (done == 0) run.cost.settle_wall_s = wall();
      run.cost.measured_wall_s = wall() - run.cost.settle_wall_s;
      progress.show(done == 0 ? "joining" : "simulated", done);
      return !interrupts.wait(0);
    };
    run.report = run_cluster(plan, on_progress, playback ? playback->watch() : sim::Watch{});
  }
  run.cost.wall_s = wall();
  if (!run.report.interrupted) run.verdicts = experiments::judge(loaded.expectations, run.report);
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  run.cost.memory_mib = static_cast<double>(usage.ru_maxrss) / 1024;
  // Writes the files first, because the reader of the terminal's output may go away.
  for (auto& file : files) {
    const std::string text = file.path() == options.report_file ? experiments::cluster_html(run)
                             : playback && file.path() == options.playback_file
                                 ? playback->html(run)
                                 : experiments::traffic_csv(run.report);
    if (const auto done = file.commit(text); !done) return print_error(done.error(), terminal);
  }
  if (options.csv) {
    terminal.out(experiments::cluster_csv(run));
  } else if (options.json) {
    terminal.out(http::pretty(experiments::cluster_json(run)) + "\n");
  } else {
    experiments::print_cluster(run, terminal);
  }
  if (run.report.interrupted) return kFailed;
  if (!run.report.violations.empty()) {
    return print_error({Errc::defunct, "an invariant was broken: " + run.report.violations.front(),
                        "please report it with the command, which repeats it"},
                       terminal);
  }
  for (const experiments::Verdict& verdict : run.verdicts) {
    if (!verdict.met) terminal.err("hearsay sim cluster: " + printable(describe(verdict)) + "\n");
  }
  return experiments::all_met(run.verdicts) ? kDone : kUnmet;
}

}  // namespace

Command sim_cluster_command() {
  return {"sim cluster", "Run a whole cluster under virtual time, with faults", &declare_sim_cluster,
          &run_sim_cluster};
}

}  // namespace hearsay::cli
