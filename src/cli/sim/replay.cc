// `hearsay sim replay`: prints the trace of a plan, or of a seed of the swarm, between two times and for some
// nodes. The same options give the same text.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "base/duration_text.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/sim/plan_options.h"
#include "console/interrupts.h"
#include "experiments/plan/plan_file.h"
#include "http/json.h"
#include "sim/cluster/cluster.h"
#include "sim/swarm/swarm.h"
#include "wire/describe.h"

namespace hearsay::cli {
namespace {

struct ReplayOptions : OutputOptions {
  experiments::PlanSource plan;
  std::optional<std::uint64_t> swarm_seed;
  std::string from = "0s";
  std::string to;  // empty: until the end
  std::vector<std::size_t> nodes;
  std::string match;
  bool datagrams = false;
  bool joining = false;
};

void declare_sim_replay(CLI::App& app, ReplayOptions& options) {
  add_output_options(app, options);
  count_from(app.add_option("--swarm-seed", options.swarm_seed,
                            "the plan of this seed of the swarm, instead of one in words"),
             0, "SEED");
  app.add_option("--from", options.from, "since when, on the plan's clock (default: 0s)")->type_name("TIME");
  app.add_option("--to", options.to, "until when (default: the end)")->type_name("TIME");
  repeatable(app.add_option("--node", options.nodes, "only what concerns this node, by its number; repeatable"),
             "N");
  app.add_option("--match", options.match, "only lines that contain this text")->type_name("TEXT");
  app.add_flag("--datagrams", options.datagrams, "every datagram as well, in words");
  app.add_flag("--joining", options.joining, "what happened before the plan's clock started, too");
  add_plan_options(app, options.plan);
}

std::string stamp(Duration at) {
  const auto ms = at / std::chrono::milliseconds(1);
  std::string fraction = std::to_string(ms % 1000);
  fraction.insert(0, 3 - fraction.size(), '0');
  std::string text = std::to_string(ms / 1000) + "." + fraction;
  if (text.size() < 9) text.insert(0, 9 - text.size(), ' ');
  return text;
}

class Replay {
 public:
  Replay(const ReplayOptions& options, Terminal& terminal, Duration from, Duration to)
      : options_(options), json_(options.json), terminal_(terminal), from_(from), to_(to) {}

  sim::Watch watch() {
    sim::Watch watch;
    watch.notice = [this](Duration at, bool joining, sim::Place place, const Notice& notice) {
      if (shows(at, joining) && concerns(place, place))
        line(at, joining, "n" + std::to_string(place) + " " + describe(notice));
    };
    if (options_.datagrams) {
      watch.datagram = [this](Duration at, bool joining, sim::Place from, sim::Place to, ByteView bytes,
                              bool lost) {
        if (!shows(at, joining) || !concerns(from, to)) return;
        line(at, joining,
             "n" + std::to_string(from) + " -> n" + std::to_string(to) + (lost ? " LOST " : " ") +
                 wire::describe_datagram(bytes));
      };
    }
    watch.fault = [this](Duration at, const std::string& what) {
      if (shows(at, false)) line(at, false, "*** " + what);
    };
    return watch;
  }
  bool is_over(Duration at) const { return at > to_; }

 private:
  bool shows(Duration at, bool joining) const { return joining ? options_.joining : at >= from_ && at <= to_; }
  bool concerns(sim::Place first, sim::Place second) const {
    const auto& only = options_.nodes;
    return only.empty() || std::ranges::count(only, first) > 0 || std::ranges::count(only, second) > 0;
  }
  void line(Duration at, bool joining, const std::string& what) {
    if (!options_.match.empty() && !what.contains(options_.match)) return;
    if (json_) {
      terminal_.out(boost::json::serialize(boost::json::object{{"at_s", std::chrono::duration<double>(at).count()},
                                                               {"joining", joining},
                                                               {"what", http::clean_text(what)}}) +
                    "\n");
      return;
    }
    if (!joining && was_joining_ && options_.joining)
      terminal_.out("--- all have joined; the plan's clock starts\n");
    was_joining_ = joining;
    terminal_.out(stamp(at) + " " + printable(what) + "\n");
  }

  const ReplayOptions& options_;
  bool json_;
  Terminal& terminal_;
  Duration from_;
  Duration to_;
  bool was_joining_ = true;
};

int run_sim_replay(const ReplayOptions& options, Terminal& terminal) {
  const auto print_error = [&](const std::string& what) {
    terminal.err("hearsay sim replay: " + printable(what) + "\n");
    return kUsage;
  };
  sim::ClusterPlan plan;
  if (options.swarm_seed) {
    Family family = Family::swim;
    bool more = options.plan.file.has_value();
    for (const auto& given : options.plan.values) {
      const auto* word = std::get_if<std::string>(&given.value);
      more = more || given.key != "family" || word == nullptr || (*word != "swim" && *word != "heartbeat");
      if (!more && *word == "heartbeat") family = Family::heartbeat;
    }
    if (more) {
      return print_error(
          "--swarm-seed: the seed chooses the whole plan, but for its --family; leave out everything else that "
          "describes one");
    }
    plan = sim::swarm_plan(*options.swarm_seed, family);
  } else {
    auto loaded = experiments::load_plan(options.plan);
    for (const auto& error : loaded.errors) print_error(describe(error));
    if (!loaded.errors.empty()) return kUsage;
    plan = std::move(loaded.plan);
  }
  const auto from = base::parse_duration(options.from);
  // The members may need further time to agree, and what goes wrong then belongs to the trace.
  const Duration end = plan.duration + plan.patience;
  const auto to = options.to.empty() ? std::optional(end) : base::parse_duration(options.to);
  if (!from) return print_error("--from \"" + options.from + "\": a time has a unit, such as 20s");
  if (!to || *to < *from)
    return print_error("--to \"" + options.to + "\": it is not a time after --from, such as 20s");
  for (const auto node : options.nodes) {
    if (node < sim::nodes_in_all(plan)) continue;
    return print_error("--node " + std::to_string(node) + ": with " + std::to_string(sim::nodes_in_all(plan)) +
                       " nodes the last one is " + std::to_string(sim::nodes_in_all(plan) - 1));
  }
  Replay replay(options, terminal, *from, *to);
  const console::Interrupts interrupts;
  bool interrupted = false;
  const auto report = run_cluster(
      plan,
      [&](double done) {
        interrupted = interrupted || interrupts.wait(0);
        return !interrupted && !replay.is_over(std::chrono::duration_cast<Duration>(done * plan.duration));
      },
      replay.watch());
  if (interrupted) terminal.err("interrupted: the trace ends here and is partial\n");
  for (const auto& violation : report.violations) terminal.err("broken: " + printable(violation) + "\n");
  if (!report.interrupted && !report.agreed) terminal.err("in the end: " + printable(report.disagreement) + "\n");
  return interrupted || !report.violations.empty() ? kFailed : kDone;
}

}  // namespace

Command sim_replay_command() {
  return {"sim replay", "Show what happened in a cluster under virtual time, line by line", &declare_sim_replay,
          &run_sim_replay};
}

}  // namespace hearsay::cli
