// The results for one epidemic, as text and JSON.
#include "experiments/spread/spread_report.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <cmath>

#include "experiments/epidemic/theory.h"
#include "experiments/parallel/workers.h"
#include "experiments/report/numbers.h"

namespace hearsay::experiments {
namespace {

namespace json = boost::json;
using console::Cell;
using console::Style;
using console::Table;
using console::Terminal;
using epidemic::Figures;
using epidemic::Settings;

json::object figures_json(const Figures& figures) {
  return {{"mean", figures.mean},
          {"sd", figures.sd},
          {"p50", figures.p50},
          {"p99", figures.p99},
          {"p999", figures.p999}};
}

json::value formula_json(const std::optional<epidemic::Formula>& formula) {
  if (!formula) return nullptr;
  return json::object{{"formula", formula->text}, {"value", formula->value}};
}

std::vector<Cell> figures_row(const char* what, const Figures& figures, bool whole, const std::string& from) {
  const int decimals = whole ? 0 : 2;
  return {{what},
          {fixed_text(figures.mean, 3)},
          {fixed_text(figures.sd, 2)},
          {fixed_text(figures.p50, decimals)},
          {fixed_text(figures.p99, decimals)},
          {fixed_text(figures.p999, decimals)},
          {from}};
}

void print_figures(const SpreadFindings& found, Terminal& terminal) {
  const Settings& s = found.settings;
  const auto& summary = found.summary;
  const std::string trials = grouped(summary.trials) + (summary.trials == 1 ? " trial" : " trials");
  const bool whole = s.timing == epidemic::Timing::sync;
  Table table({"", "Mean", "SD", "p50", "p99", "p99.9", ""});
  if (found.chain) table.add(figures_row("rounds", found.rounds(), whole, "exact: Markov chain"));
  table.add(figures_row(whole ? "rounds" : "periods", summary.rounds, whole, trials));
  if (const auto formula = rounds_formula(s)) {
    table.add({{""}, {fixed_text(formula->value, 3)}, {""}, {""}, {""}, {""}, {formula->text}});
  }
  table.add(figures_row("messages per node", summary.messages_per_node, false, trials));
  table.add(figures_row("payloads per node", summary.payloads_per_node, false, trials));
  terminal.out(table.render(terminal));
  if (found.chain && summary.trials > 0) {
    const auto agreement = compare(summary, *found.chain);
    terminal.out("The means differ by " + fixed_text(agreement.difference, 3) +
                 "; 4 standard errors + 0.02 = " + fixed_text(agreement.allowed, 3) + " are allowed: " +
                 (agreement.holds() ? terminal.paint(Style::good, "they agree")
                                    : terminal.paint(Style::bad, "they do not agree")) +
                 ".\n");
  }
  if (s.stop != epidemic::Stop::forever) {
    const auto share = [](double value, int decimals, const std::optional<epidemic::Formula>& formula) {
      const std::string text = fixed_text(value * 100, decimals) + " %";
      return formula
                 ? text + " (theory " + fixed_text(formula->value * 100, decimals) + " %: " + formula->text + ")"
                 : text;
    };
    terminal.out("nodes never informed: " + share(1 - summary.coverage_mean, 4, residue_formula(s)) +
                 "\ntrials with all informed: " + share(summary.complete, 2, complete_formula(s)) +
                 "\nnobody tells any more after " + fixed_text(summary.quiet_mean, 2) +
                 (whole ? " rounds" : " periods") + " on average\n");
  }
}

void print_curve(const SpreadFindings& found, Terminal& terminal) {
  constexpr std::size_t kCurveRowsMax = 32;
  constexpr double kBarColumns = 40;
  const auto& informed = found.curve();
  const std::size_t stride = (informed.size() + kCurveRowsMax - 1) / kCurveRowsMax;
  std::vector<std::string> head{found.settings.timing == epidemic::Timing::sync ? "Round" : "Period", "Informed"};
  if (!found.theory.empty()) head.push_back("Theory");
  head.push_back("");
  Table table(std::move(head));
  const double nodes = found.settings.nodes;
  const int decimals = nodes < 10'000 ? 1 : 0;
  for (std::size_t i = 0; i < informed.size(); i += stride) {
    std::vector<Cell> row{{fixed_text(static_cast<double>(i) * found.summary.step, found.summary.step < 1 ? 1 : 0)},
                          {fixed_text(informed[i], decimals)}};
    if (!found.theory.empty()) row.push_back({fixed_text(found.theory[i], decimals)});
    row.push_back(
        {std::string(static_cast<std::size_t>(informed[i] / nodes * kBarColumns + 0.5), '#'), Style::dim});
    table.add(std::move(row));
    // After this, an exact curve does not change any more.
    if (static_cast<double>(i) * found.summary.step > found.rounds().p999) break;
  }
  terminal.out(table.render(terminal));
}

}  // namespace

SpreadFindings find_spread(const Settings& settings, const std::function<bool(double)>& on_progress) {
  SpreadFindings found{settings, {}, {}, {}, {}, {}};
  found.run = run_trials(settings, threads_here(), on_progress);
  found.summary = summarise(settings, found.run.trials, found.run.arrivals);
  if (epidemic::chain_applies(settings)) found.chain = run_chain(settings);
  found.theory = informed_formula(settings, found.curve().size());
  return found;
}

std::string spread_title(const Settings& s) {
  std::string text =
      std::string(name_of(s.mode)) + ", fanout " + std::to_string(s.fanout) + ", " + grouped(s.nodes) + " nodes, ";
  text += s.timing == epidemic::Timing::sync     ? "synchronous rounds"
          : s.timing == epidemic::Timing::unsync ? "timers with random phases"
                                                 : "Poisson clocks";
  if (s.loss > 0) text += ", " + fixed_text(s.loss * 100, s.loss < 0.01 ? 2 : 1) + " % loss";
  const std::string copies = std::to_string(copies_of(s));
  const std::string rounds = s.feedback ? " useless rounds" : " rounds";
  switch (s.stop) {
    case epidemic::Stop::forever:
      text += "; everybody tells for ever";
      break;
    case epidemic::Stop::die:
      text += "; a node tells for one round";
      break;
    case epidemic::Stop::counter:
      text += "; a node stops after " + copies + rounds + (s.feedback ? " in a row" : "");
      break;
    case epidemic::Stop::coin:
      text +=
          "; a node stops with probability 1/" + copies + " after each " + (s.feedback ? "useless " : "") + "round";
      break;
    case epidemic::Stop::budget:
      text += "; a node transmits " + copies + " times";
      break;
    case epidemic::Stop::median:
      text += "; median counter up to " + copies;
      break;
  }
  return text + (s.digest_first ? "; digest first" : "");
}

json::object spread_json(const SpreadFindings& found) {
  const Settings& s = found.settings;
  const auto& summary = found.summary;
  const bool uses_copies = s.stop != epidemic::Stop::forever && s.stop != epidemic::Stop::die;
  json::object out{{"nodes", s.nodes},
                   {"fanout", s.fanout},
                   {"mode", name_of(s.mode)},
                   {"timing", name_of(s.timing)},
                   {"loss", s.loss},
                   {"stop", name_of(s.stop)},
                   {"copies", uses_copies ? json::value(copies_of(s)) : json::value(nullptr)},
                   {"feedback", s.feedback},
                   {"digest_first", s.digest_first},
                   {"seed", s.seed},
                   {"method", found.chain ? "exact" : "monte-carlo"},
                   {"trials", summary.trials},
                   {"trials_cut_off", summary.cut_off},
                   {"partial", found.run.interrupted},
                   {"rounds", figures_json(found.rounds())}};
  json::object messages = figures_json(summary.messages_per_node);
  json::object payloads = figures_json(summary.payloads_per_node);
  if (found.chain) {
    messages["mean"] = found.chain->messages_per_node;
    payloads["mean"] = found.chain->payloads_per_node;
  }
  out["messages_per_node"] = std::move(messages);
  out["payloads_per_node"] = std::move(payloads);
  out["coverage"] = json::object{{"mean", summary.coverage_mean}, {"residue", 1 - summary.coverage_mean}};
  out["complete"] = summary.complete;
  out["quiet_rounds"] = json::object{{"mean", summary.quiet_mean}};
  if (found.chain) {
    const auto agreement = compare(summary, *found.chain);
    out["monte_carlo"] = json::object{{"rounds", figures_json(summary.rounds)},
                                      {"messages_per_node", figures_json(summary.messages_per_node)},
                                      {"difference", agreement.difference},
                                      {"allowed", agreement.allowed},
                                      {"agrees", agreement.holds()}};
  }
  out["theory"] = json::object{{"rounds", formula_json(rounds_formula(s))},
                               {"residue", formula_json(residue_formula(s))},
                               {"complete", formula_json(complete_formula(s))}};
  json::array curve;
  const auto& informed = found.curve();
  for (std::size_t i = 0; i < informed.size(); ++i) {
    json::object point{{"round", static_cast<double>(i) * summary.step}, {"informed", informed[i]}};
    if (found.chain) point["complete"] = found.chain->done[i];
    if (i < found.theory.size()) point["theory"] = found.theory[i];
    curve.push_back(std::move(point));
  }
  out["curve"] = std::move(curve);
  out["threads"] = found.run.threads;
  out["seconds"] = found.run.seconds;
  out["contacts_per_second"] = std::round(found.contacts_per_second());
  return out;
}

void print_spread(const SpreadFindings& found, Terminal& terminal) {
  terminal.out(terminal.paint(Style::bold, spread_title(found.settings)) + "\n");
  print_figures(found, terminal);
  print_curve(found, terminal);
  terminal.out(grouped(found.summary.contacts) + " contacts in " + fixed_text(found.run.seconds, 2) + " s, " +
               fixed_text(found.contacts_per_second() / 1e6, 1) + " million a second on " +
               std::to_string(found.run.threads) + (found.run.threads == 1 ? " core" : " cores") + "; seed " +
               std::to_string(found.settings.seed) + "\n");
  if (found.summary.cut_off > 0) {
    terminal.out(terminal.paint(Style::warn, grouped(found.summary.cut_off) + " trials were not over after " +
                                                 grouped(epidemic::kRoundsMax) + " rounds and do not count") +
                 "\n");
  }
  if (found.run.interrupted) {
    terminal.out(terminal.paint(Style::warn, "partial: interrupted after " + grouped(found.run.trials.size()) +
                                                 " of " + grouped(trials_of(found.settings)) + " trials") +
                 "\n");
  }
}

}  // namespace hearsay::experiments
