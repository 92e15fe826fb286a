// `hearsay sim relay`: a transaction and a block among thousands of nodes, by the methods of Bitcoin and Ethereum.
#include <CLI/CLI.hpp>
#include <string>

#include "base/duration_text.h"
#include "cli/command.h"
#include "cli/options.h"
#include "console/progress.h"
#include "experiments/relay/report.h"
#include "experiments/relay/study.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

struct SimRelayOptions : OutputOptions {
  relay::Study study;
};

void add_relay_time(CLI::App& app, const char* flag, Duration& value, const char* help) {
  const auto take = [&value, flag](const std::string& text) {
    const auto parsed = base::parse_duration(text);
    if (!parsed)
      throw CLI::ValidationError(flag, "\"" + text + "\" is not a duration; write for example 50ms or 2s");
    value = *parsed;
  };
  app.add_option_function<std::string>(flag, take, help)->type_name("TIME");
}

void declare_sim_relay(CLI::App& app, SimRelayOptions& options) {
  add_output_options(app, options);
  auto& study = options.study;
  count_from(app.add_option("--nodes", study.nodes, "how many nodes, 2 to 1000000 (default: 10000)"), 0, "N");
  count_from(app.add_option("--neighbours", study.neighbours, "of a node; even, 2 to 128 (default: 8)"), 0, "K");
  add_relay_time(app, "--latency", study.latency, "of a link, one way, in the mean (default: 50ms)");
  app.add_option("--mbits", study.mbits, "Mbit/s of the median uplink (default: 50)")->type_name("M");
  count_from(app.add_option("--block-bytes", study.block_bytes, "1000 to 100000000 (default: 1000000)"), 0, "B");
  add_relay_time(app, "--check", study.check, "how long a node checks a block (default: 100ms)");
  app.add_option("--missing", study.missing,
                 "share of nodes that lack transactions of a compact block (default: 0.1)")
      ->type_name("P");
  app.add_option("--die", study.die, "share of nodes that die, 0 to 0.9 (default: 0.1)")->type_name("P");
  add_relay_time(app, "--timeout", study.timeout, "how long a dead node is waited for (default: 2s)");
  count_from(app.add_option("--trials", study.trials, "networks to try, 1 to 1000 (default: 5)"), 0, "T");
  count_from(app.add_option("--seed", study.seed, "the seed for all random choices (default: 1)"), 0, "S");
}

int run_sim_relay(const SimRelayOptions& options, Terminal& terminal) {
  const auto errors = validate(options.study);
  for (const auto& error : errors) terminal.err("hearsay sim relay: " + error.cause + "\n  " + error.cure + "\n");
  if (!errors.empty()) return kUsage;
  const auto rows = [&] {
    console::Progress progress(terminal);
    return conduct(options.study, [&progress](double share) { progress.show("trials", share); });
  }();
  if (options.json) {
    terminal.out(http::pretty(study_json(options.study, rows)) + "\n");
  } else {
    print_study(options.study, rows, terminal);
  }
  return kDone;
}

}  // namespace

Command sim_relay_command() {
  return {"sim relay", "Relay a block as Bitcoin and Ethereum do", &declare_sim_relay, &run_sim_relay};
}

}  // namespace hearsay::cli
