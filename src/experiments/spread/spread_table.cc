#include "experiments/spread/spread_table.h"

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <cmath>

#include "experiments/epidemic/summary.h"
#include "experiments/parallel/workers.h"
#include "experiments/plan/fault_words.h"
#include "experiments/report/numbers.h"
#include "experiments/spread/trials.h"

namespace hearsay::experiments {
namespace {

namespace json = boost::json;
using console::Style;
using console::Table;
using console::Terminal;

constexpr std::array<std::uint32_t, 6> kSizes{10, 100, 1000, 10'000, 100'000, 1'000'000};
constexpr std::array<epidemic::Mode, 3> kModes{epidemic::Mode::push, epidemic::Mode::pull,
                                               epidemic::Mode::push_pull};
constexpr std::uint32_t kFanoutMax = 3;

constexpr std::size_t kCells = kSizes.size() * kFanoutMax * kModes.size();

using Line = SpreadTable::Line;

// "Everybody knows after log2 N rounds", rounded up: 4, 7, 10, 14, 17.
std::uint32_t claimed_rounds(std::uint32_t nodes) {
  std::uint32_t rounds = 0;
  while ((std::uint64_t{1} << rounds) < nodes) ++rounds;
  return rounds;
}

std::optional<Line> find_line(const epidemic::Settings& settings, const std::function<bool(double)>& on_progress) {
  Line line;
  line.settings = settings;
  line.claimed = claimed_rounds(settings.nodes);
  if (epidemic::chain_applies(settings)) {
    if (!on_progress(0)) return std::nullopt;
    const auto chain = run_chain(settings);
    line.exact = true;
    line.mean = chain.mean;
    line.p99 = chain.quantile(0.99);
    line.messages = chain.messages_per_node;
    return line;
  }
  const TrialRun run = run_trials(settings, threads_here(), on_progress);
  if (run.interrupted) return std::nullopt;
  const auto summary = summarise(settings, run.trials, run.arrivals);
  line.mean = summary.rounds.mean;
  line.error = summary.rounds.sd / std::sqrt(std::max(1u, summary.trials));
  line.p99 = summary.rounds.p99;
  line.messages = summary.messages_per_node.mean;
  return line;
}

json::object line_json(const Line& line) {
  return {{"nodes", line.settings.nodes},
          {"fanout", line.settings.fanout},
          {"mode", name_of(line.settings.mode)},
          {"method", line.exact ? "exact" : "monte-carlo"},
          {"rounds", json::object{{"mean", line.mean}, {"standard_error", line.error}, {"p99", line.p99}}},
          {"messages_per_node", json::object{{"mean", line.messages}}},
          {"claimed_rounds", line.claimed}};
}

std::string cell(const Line& line) {
  return fixed_text(line.mean, 2) + " (" + fixed_text(line.p99, 0) + ") " + fixed_text(line.messages, 2);
}

}  // namespace

SpreadTable make_spread_table(const epidemic::Settings& common, const std::function<bool(double)>& on_progress) {
  SpreadTable table;
  const auto share_of_all = [&](double share) {
    return on_progress((static_cast<double>(table.lines.size()) + share) / static_cast<double>(kCells));
  };
  for (std::uint32_t fanout = 1; fanout <= kFanoutMax; ++fanout) {
    for (const std::uint32_t nodes : kSizes) {
      for (const epidemic::Mode mode : kModes) {
        epidemic::Settings settings = common;
        settings.nodes = nodes;
        settings.fanout = fanout;
        settings.mode = mode;
        const auto line = find_line(settings, share_of_all);
        if (!line) {
          table.interrupted = true;
          return table;
        }
        table.lines.push_back(*line);
      }
    }
  }
  return table;
}

std::string table_csv(const SpreadTable& table) {
  std::string out =
      "nodes,fanout,mode,method,rounds.mean,rounds.standard_error,rounds.p99,messages_per_node.mean,claimed_"
      "rounds\n";
  for (const Line& line : table.lines) {
    out += std::to_string(line.settings.nodes) + "," + std::to_string(line.settings.fanout) + "," +
           std::string(name_of(line.settings.mode)) + (line.exact ? ",exact," : ",monte-carlo,") +
           number_text(line.mean) + "," + number_text(line.error) + "," + number_text(line.p99) + "," +
           number_text(line.messages) + "," + std::to_string(line.claimed) + "\n";
  }
  return out;
}

json::object table_json(const SpreadTable& table) {
  json::array rows;
  for (const Line& line : table.lines) rows.push_back(line_json(line));
  return {{"partial", table.interrupted}, {"rows", std::move(rows)}};
}

void print_table(const SpreadTable& found, Terminal& terminal) {
  const auto& lines = found.lines;
  terminal.out(
      "Synchronous rounds until all are informed: mean (p99), then messages per node. Up to 2,000 nodes exact, "
      "above\n"
      "it Monte Carlo. \"Claimed\" is log2 N rounded up, as texts on gossip give it without naming mode or "
      "fanout.\n");
  for (std::uint32_t fanout = 1; fanout <= kFanoutMax; ++fanout) {
    Table table({"Nodes", "Claimed", "push", "pull", "push-pull"});
    for (std::size_t i = 0; i + kModes.size() <= lines.size(); i += kModes.size()) {
      if (lines[i].settings.fanout != fanout) continue;
      table.add({{grouped(lines[i].settings.nodes)},
                 {std::to_string(lines[i].claimed)},
                 {cell(lines[i])},
                 {cell(lines[i + 1])},
                 {cell(lines[i + 2])}});
    }
    terminal.out(terminal.paint(Style::bold, "fanout " + std::to_string(fanout)) + "\n" + table.render(terminal));
  }
  if (found.interrupted) {
    terminal.out(terminal.paint(Style::warn, "partial: interrupted after " + std::to_string(lines.size()) + " of " +
                                                 std::to_string(kCells) + " cells") +
                 "\n");
  }
}

}  // namespace hearsay::experiments
