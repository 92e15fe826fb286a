// `hearsay sim swarm`: runs many seeded clusters with random faults. If one breaks an invariant, prints it, and the
// command that repeats it.
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <mutex>

#include "base/duration_text.h"
#include "cli/command.h"
#include "cli/options.h"
#include "console/interrupts.h"
#include "experiments/parallel/workers.h"
#include "experiments/plan/plan_words.h"
#include "http/json.h"
#include "sim/swarm/swarm.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct SwarmOptions : OutputOptions {
  std::optional<Family> family;
  std::uint64_t first = 1;
  std::uint64_t seeds = 100;
  std::string budget;  // empty: run all seeds
  unsigned jobs = 0;   // 0: one per core
  bool shrink = false;
  bool kv = false;
  bool zoned = false;
  bool all = false;
  bool rollouts = false;

  sim::ClusterPlan plan(std::uint64_t seed) const {
    if (rollouts) return sim::rollout_swarm_plan(seed);
    if (all) return sim::all_swarm_plan(seed);
    const Family chosen = family.value_or(Family::swim);
    const sim::ClusterPlan flat = kv ? sim::kv_swarm_plan(seed, chosen) : sim::swarm_plan(seed, chosen);
    return zoned ? sim::with_zones(flat) : flat;
  }
};

void declare_sim_swarm(CLI::App& app, SwarmOptions& options) {
  add_output_options(app, options);
  app.add_option_function<std::string>(
         "--family",
         [&options](const std::string& word) {
           options.family = word == "heartbeat" ? Family::heartbeat : Family::swim;
         },
         "the protocol family (default: swim)")
      ->check(CLI::IsMember({"swim", "heartbeat"}))
      ->type_name("swim|heartbeat");
  count_from(app.add_option("--first", options.first, "the first seed (default: 1)"), 0, "SEED");
  count_from(app.add_option("--seeds", options.seeds, "how many clusters to try (default: 100)"), 1, "N");
  app.add_option("--for", options.budget, "as many as this time allows instead, for example 10m")
      ->type_name("TIME");
  count_from(app.add_option("--jobs", options.jobs, "how many at once (default: one for each core)"), 0, "N");
  app.add_flag(
      "--kv", options.kv,
      "all write the shared configuration too, and some are away for longer than deletions are remembered");
  app.add_flag("--zoned", options.zoned, "the nodes are in zones, which are cut off from each other now and then");
  app.add_flag(
      "--all", options.all,
      "the nodes are agents with data directories; each seed chooses its protocol, zones, features and faults");
  app.add_flag("--rollouts", options.rollouts,
               "only one kind of the plans of --all: versions are rolled out while machines come and go");
  app.add_flag("--shrink", options.shrink,
               "take faults and nodes away from the first three that fail, while they do");
}

struct FailedSeed {
  std::uint64_t seed = 0;
  std::vector<std::string> wrong;
};

struct SwarmResult {
  std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
  std::uint64_t done = 0;
  std::uint64_t apart = 0;  // clusters that ended in parts without a contact to each other
  std::vector<FailedSeed> failures;
  bool interrupted = false;

  std::uint64_t passed() const { return done - failures.size(); }
  auto elapsed() const { return std::chrono::steady_clock::now() - began; }
};

// Empty: the options are valid.
std::string validate_swarm_options(const SwarmOptions& options) {
  if (options.all && (options.kv || options.zoned || options.family))
    return "with --all each seed chooses for itself; leave out --family, --kv and --zoned";
  if (options.rollouts && (options.all || options.kv || options.zoned || options.family))
    return "with --rollouts each seed chooses for itself; leave out --all, --family, --kv and --zoned";
  if (options.zoned && options.family == Family::heartbeat)
    return "the heartbeat family has no zones; leave out --zoned or --family";
  if (!options.budget.empty() && !base::parse_duration(options.budget))
    return "--for \"" + printable(options.budget) + "\": a time has a unit, such as 60s or 10m";
  return {};
}

// Runs seeds in parallel until all are done, the time is over, or the user interrupts.
SwarmResult run_swarm_seeds(const SwarmOptions& options, Terminal& terminal) {
  const auto budget = options.budget.empty() ? std::nullopt : base::parse_duration(options.budget);
  const std::uint64_t count = budget ? UINT64_MAX - options.first : options.seeds;
  const bool shows_progress = ::isatty(STDERR_FILENO) != 0;
  const console::Interrupts interrupts;  // before the threads, so that they inherit the blocked signals
  SwarmResult result;
  std::mutex mutex;
  const auto run_seed = [&](std::size_t number) {
    auto [wrong, is_apart] = sim::judge(options.plan(options.first + number));
    const std::lock_guard lock(mutex);
    ++result.done;
    if (is_apart) ++result.apart;
    if (!wrong.empty()) result.failures.push_back({options.first + number, std::move(wrong)});
  };
  const auto should_continue = [&](double) {
    const std::lock_guard lock(mutex);
    result.interrupted = interrupts.wait(0);
    if (shows_progress)
      terminal.err("\r" + std::to_string(result.done) + " seeds, " + std::to_string(result.failures.size()) +
                   " failed\x1b[K");
    return !result.interrupted && !(budget && result.elapsed() >= *budget);
  };
  experiments::run_workers(count, options.jobs > 0 ? options.jobs : experiments::threads_here(), run_seed,
                           should_continue);
  if (shows_progress) terminal.err("\r\x1b[K");
  // Threads finish in any order, but the report must be the same each time.
  std::ranges::sort(result.failures, {}, &FailedSeed::seed);
  return result;
}

// The commands that show a failure again.
struct Reproduction {
  std::string repeat;
  std::string trace;
};

// `rank` is the place of the seed among those that failed.
Reproduction make_reproduction(const SwarmOptions& options, std::uint64_t seed, std::size_t rank) {
  // Each try is a whole simulation, so only the first failures are shrunk.
  constexpr std::size_t kShrunk = 3;
  constexpr std::size_t kTries = 200;
  const bool shrinks = options.shrink && rank < kShrunk;
  auto plan = options.plan(seed);
  if (shrinks) plan = sim::shrink(std::move(plan), kTries);
  const std::string plan_text = experiments::plan_words(plan);
  // --swarm-seed is shorter, but it only knows the unchanged plans of the plain swarm.
  const bool needs_plan = shrinks || options.all || options.rollouts || options.kv || options.zoned;
  const std::string seed_text =
      "--swarm-seed " + std::to_string(seed) + (options.family == Family::heartbeat ? " --family heartbeat" : "");
  return {"hearsay sim cluster " + plan_text, "hearsay sim replay " + (needs_plan ? plan_text : seed_text)};
}

void print_swarm_json(const SwarmOptions& options, const SwarmResult& result, Terminal& terminal) {
  json::array failures;
  for (const FailedSeed& failure : result.failures) {
    json::array wrong;
    for (const auto& what : failure.wrong) wrong.emplace_back(what);
    const Reproduction commands = make_reproduction(options, failure.seed, failures.size());
    failures.push_back(
        json::object{{"seed", failure.seed}, {"wrong", std::move(wrong)}, {"repeat", commands.repeat}});
  }
  const json::object summary{{"first", options.first},
                             {"seeds", result.done},
                             {"passed", result.passed()},
                             {"apart", result.apart},
                             {"complete", !result.interrupted},
                             {"failures", std::move(failures)},
                             {"wall_s", std::chrono::duration<double>(result.elapsed()).count()}};
  terminal.out(http::pretty(summary) + "\n");
}

void print_swarm_text(const SwarmOptions& options, const SwarmResult& result, Terminal& terminal) {
  for (std::size_t rank = 0; rank < result.failures.size(); ++rank) {
    const FailedSeed& failure = result.failures[rank];
    const Reproduction commands = make_reproduction(options, failure.seed, rank);
    terminal.out(terminal.paint(Style::bad, "seed " + std::to_string(failure.seed)) + "\n");
    for (const auto& what : failure.wrong) terminal.out("  " + printable(what) + "\n");
    terminal.out("  repeat: " + commands.repeat + "\n  trace:  " + commands.trace + "\n");
  }
  if (result.interrupted) terminal.out(terminal.paint(Style::warn, "interrupted: this is partial") + "\n");
  terminal.out(std::to_string(result.done) + " clusters from seed " + std::to_string(options.first) + ": " +
               std::to_string(result.passed()) + " held every invariant and agreed in the end, " +
               std::to_string(result.failures.size()) + " did not\n");
  if (result.apart > 0)
    terminal.out(std::to_string(result.apart) +
                 " fell into parts without a contact to each other; each part agreed\n");
}

int run_sim_swarm(const SwarmOptions& options, Terminal& terminal) {
  if (const std::string error = validate_swarm_options(options); !error.empty()) {
    terminal.err("hearsay sim swarm: " + error + "\n");
    return kUsage;
  }
  const SwarmResult result = run_swarm_seeds(options, terminal);
  if (options.json) {
    print_swarm_json(options, result, terminal);
  } else {
    print_swarm_text(options, result, terminal);
  }
  // An interrupted run has not checked what was asked for, so a script must not take it for a pass.
  return result.failures.empty() && !result.interrupted ? kDone : kFailed;
}

}  // namespace

Command sim_swarm_command() {
  return {"sim swarm", "Try many clusters with random faults, and check what must always hold", &declare_sim_swarm,
          &run_sim_swarm};
}

}  // namespace hearsay::cli
