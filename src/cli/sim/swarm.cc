// `hearsay sim swarm`: runs many seeded clusters with random faults. If one breaks an invariant, prints it, and the
// command that repeats it.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <mutex>

#include "agent/text.h"
#include "cli/command.h"
#include "console/interrupts.h"
#include "cli/options.h"
#include "experiments/plan/plan_words.h"
#include "experiments/parallel/workers.h"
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

  sim::ClusterPlan plan(std::uint64_t seed) const {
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
  app.add_flag("--shrink", options.shrink,
               "take faults and nodes away from the first three that fail, while they do");
}

struct FailedSeed {
  std::uint64_t seed = 0;
  std::vector<std::string> wrong;
};

int run_sim_swarm(const SwarmOptions& options, Terminal& terminal) {
  if (options.all && (options.kv || options.zoned || options.family)) {
    terminal.err(
        "hearsay sim swarm: with --all each seed chooses for itself; leave out --family, --kv and --zoned\n");
    return kUsage;
  }
  if (options.zoned && options.family == Family::heartbeat) {
    terminal.err("hearsay sim swarm: the heartbeat family has no zones; leave out --zoned or --family\n");
    return kUsage;
  }
  std::optional<Duration> budget;
  if (!options.budget.empty()) {
    budget = agent::parse_duration(options.budget);
    if (!budget) {
      terminal.err("hearsay sim swarm: --for \"" + printable(options.budget) +
                   "\": a time has a unit, such as 60s or 10m\n");
      return kUsage;
    }
  }
  using Clock = std::chrono::steady_clock;
  const auto began = Clock::now();
  const auto elapsed = [&] { return Clock::now() - began; };
  const std::uint64_t count = budget ? UINT64_MAX - options.first : options.seeds;

  std::atomic<std::uint64_t> done{0};
  std::atomic<std::uint64_t> apart{0};
  std::mutex mutex;
  std::vector<FailedSeed> failures;
  const auto work = [&](std::size_t number) {
    auto [wrong, is_apart] = sim::judge(options.plan(options.first + number));
    ++done;
    if (is_apart) ++apart;
    if (wrong.empty()) return;
    const std::lock_guard lock(mutex);
    failures.push_back({options.first + number, std::move(wrong)});
  };
  bool interrupted = false;
  {
    const console::Interrupts interrupts;  // before the threads, so that they inherit the blocked signals
    const bool terminal_there = ::isatty(STDERR_FILENO) != 0;
    experiments::run_workers(count, options.jobs > 0 ? options.jobs : experiments::threads_here(), work,
                             [&](double) {
                               interrupted = interrupts.wait(0);
                               if (terminal_there) {
                                 const std::lock_guard lock(mutex);
                                 terminal.err("\r" + std::to_string(done) + " seeds, " +
                                              std::to_string(failures.size()) + " failed\x1b[K");
                               }
                               return !interrupted && !(budget && elapsed() >= *budget);
                             });
    if (terminal_there) terminal.err("\r\x1b[K");
  }
  std::ranges::sort(failures, {}, &FailedSeed::seed);

  constexpr std::size_t kShrunk = 3;
  constexpr std::size_t kTries = 200;
  json::array list;
  for (std::size_t i = 0; i < failures.size(); ++i) {
    const FailedSeed& failure = failures[i];
    const bool shrunk = options.shrink && i < kShrunk;
    auto plan = options.plan(failure.seed);
    if (shrunk) plan = sim::shrink(std::move(plan), kTries);
    const std::string plan_text = experiments::plan_words(plan);
    const std::string repeat = "hearsay sim cluster " + plan_text;
    if (options.json) {
      json::array wrong;
      for (const auto& what : failure.wrong) wrong.emplace_back(what);
      list.push_back(json::object{{"seed", failure.seed}, {"wrong", std::move(wrong)}, {"repeat", repeat}});
      continue;
    }
    terminal.out(terminal.paint(Style::bad, "seed " + std::to_string(failure.seed)) + "\n");
    for (const auto& what : failure.wrong) terminal.out("  " + printable(what) + "\n");
    terminal.out("  repeat: " + repeat + "\n");
    const std::string seed = "--swarm-seed " + std::to_string(failure.seed) +
                             (options.family == Family::heartbeat ? " --family heartbeat" : "");
    terminal.out("  trace:  hearsay sim replay " +
                 (shrunk || options.all || options.kv || options.zoned ? plan_text : seed) + "\n");
  }
  const std::uint64_t passed = done - failures.size();
  if (options.json) {
    terminal.out(http::pretty(json::object{{"first", options.first},
                                           {"seeds", done.load()},
                                           {"passed", passed},
                                           {"apart", apart.load()},
                                           {"complete", !interrupted},
                                           {"failures", std::move(list)},
                                           {"wall_s", std::chrono::duration<double>(elapsed()).count()}}) +
                 "\n");
  } else {
    if (interrupted) terminal.out(terminal.paint(Style::warn, "interrupted: this is partial") + "\n");
    terminal.out(std::to_string(done) + " clusters from seed " + std::to_string(options.first) + ": " +
                 std::to_string(passed) + " held every invariant and agreed in the end, " +
                 std::to_string(failures.size()) + " did not\n");
    if (apart > 0) {
      terminal.out(std::to_string(apart) + " fell into parts without a contact to each other; each part agreed\n");
    }
  }
  return failures.empty() && !interrupted ? kDone : kFailed;
}

}  // namespace

Command sim_swarm_command() {
  return {"sim swarm", "Try many clusters with random faults, and check what must always hold", &declare_sim_swarm,
          &run_sim_swarm};
}

}  // namespace hearsay::cli
