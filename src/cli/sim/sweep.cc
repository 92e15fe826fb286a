// `hearsay sim sweep`: runs many simulations, and summarises their results.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cmath>

#include "cli/command.h"
#include "cli/options.h"
#include "cli/sim/plan_options.h"
#include "console/interrupts.h"
#include "console/output_file.h"
#include "console/progress.h"
#include "experiments/parallel/workers.h"
#include "experiments/plan/memory.h"
#include "experiments/plan/plan_file.h"
#include "experiments/report/numbers.h"
#include "experiments/sweep/experiments.h"
#include "experiments/sweep/sweep_page.h"
#include "experiments/sweep/sweep_results.h"
#include "experiments/sweep/sweep_run.h"
#include "experiments/sweep/sweep_summary.h"
#include "experiments/sweep/sweep_table.h"

namespace hearsay::cli {
namespace {

struct SweepCommandOptions : OutputOptions {
  experiments::SweepOptions sweep;
  experiments::PlanSource plan;        // the settings that all points share
  std::optional<std::string> out;      // CSV of the runs
  std::optional<std::string> summary;  // CSV
  std::optional<std::string> report;   // HTML
  unsigned jobs = 0;                   // 0: one per core
};

void declare_sim_sweep(CLI::App& app, SweepCommandOptions& options) {
  add_output_options(app, options);
  const auto add_list = [&](const char* flag, std::vector<std::string>& values, const char* type,
                            const char* help) { repeatable(app.add_option(flag, values, help), type); };
  app.add_option("--of", options.sweep.of,
                 "what is repeated: cluster, or spread, the epidemic model (default: cluster)")
      ->type_name("cluster|spread");
  add_list("--vary", options.sweep.vary, "KEY=VALUE,...",
           "a knob and its values, for example network.loss=0,0.05; several make a grid; repeatable");
  add_list("--point", options.sweep.points, "KEY=VALUE,...", "instead of a grid: one point of a list; repeatable");
  count_from(app.add_option("--seeds", options.sweep.seeds, "runs of each point, from --seed on (default: 10)"), 0,
             "N");
  add_list(
      "--figures", options.sweep.figures, "NAME,...",
      "what to record: names of `sim cluster --format json`, or settled, agreed, detected, unharmed, violations; "
      "all; repeatable");
  app.add_option("--out", options.out, "a line of CSV for each run; repeating the command resumes from this file")
      ->type_name("FILE.csv");
  app.add_option("--summary", options.summary, "means and intervals of each point as CSV")->type_name("FILE.csv");
  app.add_option("--report", options.report, "a page with a panel for each figure")->type_name("FILE.html");
  count_from(app.add_option("--jobs", options.jobs,
                            "how many at once (default: one for each core, as far as memory goes)"),
             0, "N");
  add_plan_options(app, options.plan);
  app.footer(
      "Exit status: 0 done, 1 failed or partial, 2 wrong usage, 3 a limit of the plan's [expect] does not hold in "
      "some "
      "run.");
}

constexpr unsigned kJobsMax = 1024;

struct Prepared {
  experiments::Sweep sweep;
  unsigned jobs = 1;
  std::vector<agent::ConfigError> errors;
};

// Sets the number of parallel runs: the requested one, or one per core if there is enough memory.
void choose_jobs(const SweepCommandOptions& options, Prepared& prepared) {
  const experiments::RankPlace place = experiments::rank_place();
  const auto cores = static_cast<unsigned>(std::max(1L, ::sysconf(_SC_NPROCESSORS_ONLN)));
  const unsigned share = std::max(1u, cores / static_cast<unsigned>(place.here));
  prepared.jobs = options.jobs > 0 ? options.jobs : std::min(experiments::threads_here(), share);
  if (options.jobs > kJobsMax) {
    prepared.errors.push_back({"--jobs", "", std::to_string(options.jobs) + " are too many", "give 1 to 1024"});
    return;
  }
  const double each = prepared.sweep.experiment->run_bytes();
  const auto available = experiments::available_memory();
  if (!available) return;
  const double free = *available / place.here;
  const double fitting = std::floor(free / each);
  if (fitting < 1) {
    prepared.errors.push_back({"--nodes", "",
                               "a single run needs about " + experiments::gib_text(each) + " of memory, and " +
                                   experiments::gib_text(free) + " are free",
                               "try fewer nodes"});
  } else if (options.jobs > fitting) {
    prepared.errors.push_back({"--jobs", "",
                               std::to_string(options.jobs) + " runs at once need about " +
                                   experiments::gib_text(each * options.jobs) + " of memory, and " +
                                   experiments::gib_text(free) + " are free",
                               "give --jobs " + experiments::fixed_text(fitting, 0) + ", or fewer nodes"});
  } else if (fitting < prepared.jobs) {
    prepared.jobs = static_cast<unsigned>(fitting);
  }
}

Prepared prepare(const SweepCommandOptions& options) {
  experiments::SweepOptions sweep_words = options.sweep;
  sweep_words.config_file = options.plan.agent_file;
  Prepared prepared;
  if (options.plan.file) {
    auto file = experiments::read_plan_file(*options.plan.file);
    sweep_words.values = std::move(file.values);
    prepared.errors = std::move(file.errors);
    if (!prepared.errors.empty()) return prepared;
    prepared.errors = experiments::take_sweep_table(sweep_words.values, options.plan.values, sweep_words);
  }
  sweep_words.values.insert(sweep_words.values.end(), options.plan.values.begin(), options.plan.values.end());
  auto loaded = experiments::make_sweep(sweep_words);
  prepared.sweep = std::move(loaded.sweep);
  std::ranges::move(loaded.errors, std::back_inserter(prepared.errors));
  const auto apart = console::check_apart(
      {{"the plan", options.plan.file.value_or("")}, {"--config", options.plan.agent_file.value_or("")}},
      {{"--out", options.out.value_or("")},
       {"--summary", options.summary.value_or("")},
       {"--report", options.report.value_or("")}});
  if (!apart)
    prepared.errors.push_back({"--out, --summary, --report", "", apart.error().cause, apart.error().cure});
  if (prepared.errors.empty()) choose_jobs(options, prepared);
  return prepared;
}

std::string runs_text(std::size_t count) { return experiments::grouped(count) + (count == 1 ? " run" : " runs"); }

void print_summary(const experiments::Sweep& sweep, const experiments::SweepSummary& summary, Terminal& terminal) {
  terminal.out(experiments::summary_table(sweep, summary, terminal));
  terminal.out("Means over seeds ± half of their 95 % interval (Student's t); shares with theirs (Wilson).\n");
}

// The runs in which the figure of this name meets the condition.
template <class Such>
std::vector<std::size_t> runs_where(const experiments::Sweep& sweep, const experiments::Rows& rows,
                                    std::string_view name, Such such) {
  std::vector<std::size_t> found;
  const auto figure = std::ranges::find(sweep.figures, name);
  if (figure == sweep.figures.end()) return found;
  const auto place = static_cast<std::size_t>(figure - sweep.figures.begin());
  for (const auto& [run, row] : rows) {
    if (row[place] && such(*row[place])) found.push_back(run);
  }
  return found;
}

// The work of rank 0, or of the only process.
class SweepCommand {
 public:
  SweepCommand(const SweepCommandOptions& options, Prepared prepared, const experiments::Ranks* ranks,
               Terminal& terminal)
      : options_(options),
        prepared_(std::move(prepared)),
        sweep_(prepared_.sweep),
        ranks_(ranks),
        terminal_(terminal) {}

  int run() {
    bool has_error = !prepared_.errors.empty();
    for (const auto& error : prepared_.errors) print_error(describe(error), "");
    int status = has_error ? kUsage : kDone;
    // Creates the files first, so that errors come before the work.
    const auto create = [&](const std::optional<std::string>& path, std::optional<console::OutputFile>& file) {
      if (!path || has_error) return;
      auto created = console::OutputFile::create(*path);
      if (created) {
        file.emplace(std::move(*created));
        return;
      }
      print_error(created.error().cause, created.error().cure);
      has_error = true;
      status = kFailed;
    };
    create(options_.summary, summary_file_);
    create(options_.report, page_file_);
    if (!has_error && options_.out) {
      auto opened = file_.open(*options_.out, sweep_);
      if (opened) {
        rows_ = std::move(*opened);
      } else {
        print_error(opened.error().cause, opened.error().cure);
        has_error = true;
        status = opened.error().code == Errc::invalid_argument ? kUsage : kFailed;
      }
    }
    if (ranks_ != nullptr) {
      if (const auto wrong = experiments::agree(*ranks_, sweep_, has_error)) {
        if (!has_error) print_error(wrong->cause, wrong->cure);
        return has_error ? status : kUsage;
      }
    }
    return has_error ? status : run_all();
  }

 private:
  void print_error(const std::string& cause, const std::string& cure) {
    terminal_.err("hearsay sim sweep: " + printable(cause) + "\n" +
                  (cure.empty() ? "" : "  " + printable(cure) + "\n"));
  }

  int run_all() {
    std::vector<std::size_t> todo;
    for (std::size_t run = 0; run < sweep_.runs(); ++run) {
      if (!rows_.contains(run)) todo.push_back(run);
    }
    const std::size_t found = rows_.size();
    const auto began = std::chrono::steady_clock::now();
    const experiments::SweepEnd end = do_runs(todo);
    const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
    const bool complete = rows_.size() == sweep_.runs();
    std::optional<Error> error = end.error;
    const auto keep = [&](const Result<void>& done) {
      if (!done && !error) error = done.error();
    };
    if (complete && options_.out && !error) keep(file_.finish(rows_));
    const auto summary = experiments::summarise(sweep_, rows_);
    if (summary_file_) keep(summary_file_->commit(experiments::summary_csv(sweep_, summary)));
    if (page_file_) keep(page_file_->commit(experiments::sweep_page(sweep_, summary, rows_.size())));
    if (options_.json) {
      terminal_.out(experiments::summary_json(sweep_, summary, rows_.size()));
    } else if (!rows_.empty()) {
      const std::size_t points = sweep_.points.size();
      terminal_.out(terminal_.paint(Style::bold, "sweep of " + sweep_.of + ": " + experiments::grouped(points) +
                                                     (points == 1 ? " point, " : " points, ") +
                                                     experiments::grouped(sweep_.seeds) + " seeds from " +
                                                     std::to_string(sweep_.first_seed)) +
                    "\n");
      print_summary(sweep_, summary, terminal_);
      terminal_.out(runs_text(rows_.size() - found) + " in " + experiments::fixed_text(seconds, 1) + " s" +
                    (found > 0 ? ", " + runs_text(found) + " from " + *options_.out : "") + "\n");
    }
    if (error) print_error(error->cause, error->cure);
    if (!complete) say_partial();
    const bool broken = any_broken();
    return complete && !error && !broken ? judged() : kFailed;
  }

  std::string place_of(std::size_t run) const {
    return "point " + std::to_string(sweep_.point_of(run)) + " with seed " + std::to_string(sweep_.seed_of(run));
  }

  bool any_broken() {
    const auto runs = runs_where(sweep_, rows_, "violations", [](double value) { return value > 0; });
    if (runs.empty()) return false;
    print_error("an invariant was broken at " + place_of(runs.front()),
                "run it with `hearsay sim cluster`, and please report it");
    return true;
  }

  // Checks whether all runs keep the limits of the plan.
  int judged() {
    const auto runs = runs_where(sweep_, rows_, experiments::kExpected, [](double value) { return value == 0; });
    if (runs.empty()) return kDone;
    print_error("the limits of the plan do not hold in " + experiments::grouped(runs.size()) + " of " +
                    runs_text(sweep_.runs()) + "; first at " + place_of(runs.front()),
                "");
    return kUnmet;
  }

  experiments::SweepEnd do_runs(const std::vector<std::size_t>& todo) {
    const console::Interrupts interrupts;  // before the threads, so that they inherit the blocked signals
    console::Progress progress(terminal_);
    return experiments::run_sweep(
        sweep_, todo, prepared_.jobs, ranks_,
        [&](std::size_t run, const experiments::Row& row) -> Result<void> {
          rows_[run] = row;
          return options_.out ? file_.add(run, row) : Result<void>();
        },
        [&](double done) {
          progress.show(std::to_string(rows_.size()) + " of " + runs_text(sweep_.runs()) + ",",
                        todo.empty() ? 1 : done / static_cast<double>(todo.size()));
          return !interrupts.wait(0);
        });
  }

  void say_partial() {
    std::string text = "partial: " + std::to_string(rows_.size()) + " of " + runs_text(sweep_.runs());
    if (options_.out) {
      text += " are in " + *options_.out + "; the same command resumes from there";
    } else {
      text += "; with --out FILE.csv the same command would resume from here";
    }
    terminal_.err(terminal_.paint(Style::warn, printable(text)) + "\n");
  }

  const SweepCommandOptions& options_;
  Prepared prepared_;
  const experiments::Sweep& sweep_;
  const experiments::Ranks* ranks_;
  Terminal& terminal_;
  experiments::ResultsFile file_;
  std::optional<console::OutputFile> summary_file_;
  std::optional<console::OutputFile> page_file_;
  experiments::Rows rows_;
};

int run_sim_sweep(const SweepCommandOptions& options, Terminal& terminal) {
  std::unique_ptr<experiments::Ranks> ranks;
  std::optional<console::Interrupts> from_the_start;
  if (experiments::rank_place().size > 1) {
    // MPI starts its own threads. They must inherit blocked signals, because an unblocked one would end the
    // process.
    from_the_start.emplace();
    auto joined = experiments::Ranks::join();
    if (!joined) {
      terminal.err("hearsay sim sweep: " + joined.error().cause + "\n  " + joined.error().cure + "\n");
      return kFailed;
    }
    ranks = std::move(*joined);
  }
  Prepared prepared = prepare(options);
  int status = kDone;
  if (ranks && ranks->rank() > 0) {
    const console::Interrupts interrupts;
    experiments::serve(*ranks, prepared.sweep, prepared.jobs,
                       prepared.errors.empty() ? "" : describe(prepared.errors.front()),
                       [&] { return interrupts.wait(0); });
  } else {
    status = SweepCommand(options, std::move(prepared), ranks.get(), terminal).run();
  }
  if (ranks) ranks->finish();
  return status;
}

}  // namespace

Command sim_sweep_command() {
  return {"sim sweep", "Repeat a simulation over many values of its knobs and many seeds", &declare_sim_sweep,
          &run_sim_sweep};
}

}  // namespace hearsay::cli
