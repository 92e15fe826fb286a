#include "experiments/spread/spread_compare.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <cmath>

#include "experiments/epidemic/summary.h"
#include "experiments/parallel/workers.h"
#include "experiments/plan/fault_words.h"
#include "experiments/report/numbers.h"

namespace hearsay::experiments {
namespace {

namespace json = boost::json;
using console::Cell;
using console::Style;
using console::Table;
using console::Terminal;
using epidemic::Fault;
using epidemic::Job;
using epidemic::Pattern;

template <class Value>
double mean(const PatternCell& cell, Value value) {
  double sum = 0;
  for (const auto& trial : cell.trials) sum += static_cast<double>(value(trial));
  return sum / static_cast<double>(cell.trials.size());
}
double share_of(const PatternCell& cell) {
  return mean(cell, [](const auto& t) { return t.share; });
}
double rounds_p99(const PatternCell& cell) {
  std::vector<double> rounds;
  for (const auto& trial : cell.trials) rounds.push_back(trial.rounds);
  std::ranges::sort(rounds);
  return epidemic::quantile_of(rounds, 0.99);
}

// As many as finish within seconds.
std::uint32_t trials_of(std::uint32_t nodes, Job job) {
  const bool update = job == Job::update;
  const std::uint64_t work = update ? nodes : std::uint64_t{nodes} * nodes;
  return static_cast<std::uint32_t>(std::clamp<std::uint64_t>((update ? 1'000'000 : 50'000'000) / work, 10, 1000));
}

std::vector<PatternCell> cells_of(std::uint32_t nodes, std::optional<std::uint32_t> trials) {
  std::vector<PatternCell> cells;
  for (const Job job : {Job::update, Job::heartbeats}) {
    if (job == Job::heartbeats && nodes > epidemic::kHeartbeatNodesMax) continue;
    for (const Pattern pattern : epidemic::kPatterns) {
      if (!does(pattern, job)) continue;
      for (const Fault fault : epidemic::kFaults) {
        if (fault == Fault::key && !has_key(pattern)) continue;  // for these, the same as `one`
        cells.push_back({job, pattern, fault, {}});
        cells.back().trials.resize(trials.value_or(trials_of(nodes, job)));
      }
    }
  }
  return cells;
}

const char* title_of(Pattern pattern, Job job) {
  switch (pattern) {
    case Pattern::direct:
      return job == Job::update ? "direct, to all" : "all-to-all";
    case Pattern::hub:
      return "central hub";
    case Pattern::tree:
      return "tree";
    case Pattern::tree_repair:
      return "tree with repair";
    case Pattern::push:
      return "gossip, push";
    case Pattern::pull:
      return "gossip, pull";
    case Pattern::push_pull:
      return "gossip, push-pull";
  }
  return "";
}

json::array rows_json(const std::vector<PatternCell>& cells, Job job, std::uint32_t nodes) {
  json::array rows;
  for (const PatternCell& cell : cells) {
    if (cell.job != job) continue;
    if (cell.fault == Fault::none) {
      const double messages = mean(cell, [](const auto& t) { return t.messages; });
      const double bytes = mean(cell, [](const auto& t) { return t.bytes; });
      rows.push_back(json::object{
          {"pattern", name_of(cell.pattern)},
          {"trials", cell.trials.size()},
          {"messages", messages},
          {"messages_per_node", messages / nodes},
          {"bytes", bytes},
          {"bytes_per_node", bytes / nodes},
          {"busiest", json::object{{"messages", mean(cell, [](const auto& t) { return t.busiest_messages; })},
                                   {"bytes", mean(cell, [](const auto& t) { return t.busiest_bytes; })}}},
          {"rounds",
           json::object{{"mean", mean(cell, [](const auto& t) { return t.rounds; })}, {"p99", rounds_p99(cell)}}},
          {"informed", json::object{}},
          {"rounds_in_trouble", json::object{}}});
    }
    auto& row = rows.back().as_object();
    row["informed"].as_object()[name_of(cell.fault)] = share_of(cell);
    row["rounds_in_trouble"].as_object()[name_of(cell.fault)] = mean(cell, [](const auto& t) { return t.rounds; });
  }
  return rows;
}

// "100", "99.998", "> 99.999": never rounds to 100 if a node was missed.
std::string percent(double share) {
  if (share == 1) return "100";
  const double value = share * 100;
  for (int decimals = 1; decimals <= 3; ++decimals) {
    const std::string text = fixed_text(value, decimals);
    if (text.compare(0, 3, "100") != 0) return text;
  }
  return "> 99.999";
}

std::string bytes_text(double bytes) {
  if (bytes < 10'000) return grouped(static_cast<std::uint64_t>(std::llround(bytes))) + " ";
  return bytes < 1e6 ? fixed_text(bytes / 1e3, 0) + " k" : fixed_text(bytes / 1e6, 1) + " M";
}

void print_costs(const std::vector<PatternCell>& cells, Job job, std::uint32_t nodes, Terminal& terminal) {
  Table table({"", "Messages", "per node", "Bytes per node", "Busiest node", "Rounds (p99)"});
  const auto whole = [](double value) { return grouped(static_cast<std::uint64_t>(std::llround(value))); };
  for (const PatternCell& cell : cells) {
    if (cell.job != job || cell.fault != Fault::none) continue;
    const double messages = mean(cell, [](const auto& t) { return t.messages; });
    table.add({{title_of(cell.pattern, job)},
               {whole(messages)},
               {fixed_text(messages / nodes, 1)},
               {bytes_text(mean(cell, [](const auto& t) { return t.bytes; }) / nodes) + "B"},
               {whole(mean(cell, [](const auto& t) { return t.busiest_messages; })) + ", " +
                bytes_text(mean(cell, [](const auto& t) { return t.busiest_bytes; })) + "B"},
               {fixed_text(mean(cell, [](const auto& t) { return t.rounds; }), 1) + " (" +
                fixed_text(rounds_p99(cell), 0) + ")"}});
  }
  terminal.out(table.render(terminal));
}

void print_survival(const std::vector<PatternCell>& cells, Job job, const epidemic::Comparison& c,
                    Terminal& terminal) {
  Table table({"", "No fault", fixed_text(c.loss * 100, c.loss < 0.01 ? 2 : 0) + " % loss", "Hub or root dead",
               "One dead", "1 % dead", "5 % dead", "10 % dead"});
  std::vector<Cell> row;
  for (const PatternCell& cell : cells) {
    if (cell.job != job) continue;
    if (cell.fault == Fault::none) {
      if (!row.empty()) table.add(std::move(row));
      row = {{title_of(cell.pattern, job)}};
    }
    if (cell.fault == Fault::one && !has_key(cell.pattern)) row.push_back({"-", Style::dim});
    row.push_back({percent(share_of(cell)), share_of(cell) > 0.9999 ? Style::good
                                            : share_of(cell) > 0.9  ? Style::plain
                                                                    : Style::bad});
  }
  table.add(std::move(row));
  terminal.out(table.render(terminal));
}

void print_job(const std::vector<PatternCell>& cells, Job job, const epidemic::Comparison& c, Terminal& terminal) {
  const bool update = job == Job::update;
  const auto head = [&](const std::string& text) { terminal.out(terminal.paint(Style::bold, text) + "\n"); };
  head(update ? "one update of " + std::to_string(c.bytes) + " bytes: what it costs"
              : "heartbeats, one of " + std::to_string(epidemic::kEntryBytes) +
                    " bytes from everybody to everybody: what a period costs");
  print_costs(cells, job, c.nodes, terminal);
  head(update ? "per cent of the living nodes that learn it"
              : "per cent of the pairs of living nodes in which one hears of the other");
  print_survival(cells, job, c, terminal);
}

}  // namespace

epidemic::Comparison comparison_of(const epidemic::Settings& s, std::uint32_t degree, std::uint32_t bytes) {
  epidemic::Comparison comparison;
  comparison.nodes = s.nodes;
  comparison.fanout = s.fanout;
  comparison.degree = degree;
  comparison.bytes = bytes;
  epidemic::Settings budget = s;
  budget.stop = epidemic::Stop::budget;
  comparison.copies = copies_of(budget);
  if (s.loss != 0) comparison.loss = s.loss;
  comparison.seed = s.seed;
  return comparison;
}

std::optional<PatternComparison> compare_patterns(const epidemic::Comparison& settings,
                                                  std::optional<std::uint32_t> trials,
                                                  const std::function<bool(double)>& on_progress) {
  PatternComparison found{settings, cells_of(settings.nodes, trials)};
  std::vector<std::pair<std::size_t, std::size_t>> places;  // (cell, trial)
  for (std::size_t cell = 0; cell < found.cells.size(); ++cell) {
    for (std::size_t trial = 0; trial < found.cells[cell].trials.size(); ++trial) places.emplace_back(cell, trial);
  }
  const auto work = [&](std::size_t i) {
    PatternCell& cell = found.cells[places[i].first];
    cell.trials[places[i].second] = run_pattern(settings, cell.job, cell.pattern, cell.fault, places[i].second);
  };
  if (!run_workers(places.size(), threads_here(), work, on_progress)) return std::nullopt;
  return found;
}

void print_comparison(const PatternComparison& found, Terminal& terminal) {
  const epidemic::Comparison& c = found.settings;
  terminal.out(grouped(c.nodes) + " nodes; gossip with fanout " + std::to_string(c.fanout) + ", push with " +
               std::to_string(c.copies) + " copies; a tree of degree " + std::to_string(c.degree) +
               ".\nNothing is sent again, and of the dead nobody knows yet.\n");
  print_job(found.cells, Job::update, c, terminal);
  if (c.nodes <= epidemic::kHeartbeatNodesMax) {
    print_job(found.cells, Job::heartbeats, c, terminal);
  } else {
    terminal.out("Heartbeats are compared for up to " + grouped(epidemic::kHeartbeatNodesMax) + " nodes.\n");
  }
}

json::object comparison_json(const PatternComparison& found) {
  const epidemic::Comparison& c = found.settings;
  json::object out{{"nodes", c.nodes},   {"fanout", c.fanout},
                   {"copies", c.copies}, {"degree", c.degree},
                   {"bytes", c.bytes},   {"loss", c.loss},
                   {"seed", c.seed},     {"update", rows_json(found.cells, Job::update, c.nodes)}};
  const bool heartbeats = c.nodes <= epidemic::kHeartbeatNodesMax;
  out["heartbeats"] =
      heartbeats ? json::value(rows_json(found.cells, Job::heartbeats, c.nodes)) : json::value(nullptr);
  return out;
}

std::string comparison_csv(const PatternComparison& found) {
  const epidemic::Comparison& c = found.settings;
  std::string out =
      "nodes,fanout,copies,degree,loss,seed,job,pattern,trouble,trials,messages,messages_per_node,bytes,"
      "bytes_per_node,busiest.messages,busiest.bytes,rounds.mean,rounds.p99,informed\n";
  const auto counts = {c.nodes, c.fanout, c.copies, c.degree};
  for (const PatternCell& cell : found.cells) {
    for (const auto count : counts) out += std::to_string(count) + ",";
    out += number_text(c.loss) + "," + std::to_string(c.seed) + "," + std::string(name_of(cell.job)) + "," +
           std::string(name_of(cell.pattern)) + "," + std::string(name_of(cell.fault)) + "," +
           std::to_string(cell.trials.size());
    const double messages = mean(cell, [](const auto& t) { return t.messages; });
    const double bytes = mean(cell, [](const auto& t) { return t.bytes; });
    for (const double value :
         {messages, messages / c.nodes, bytes, bytes / c.nodes,
          mean(cell, [](const auto& t) { return t.busiest_messages; }),
          mean(cell, [](const auto& t) { return t.busiest_bytes; }),
          mean(cell, [](const auto& t) { return t.rounds; }), rounds_p99(cell), share_of(cell)}) {
      out += "," + number_text(value);
    }
    out += "\n";
  }
  return out;
}

}  // namespace hearsay::experiments
