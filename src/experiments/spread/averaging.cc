#include "experiments/spread/averaging.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <cmath>

#include "agent/version.h"
#include "experiments/epidemic/summary.h"
#include "experiments/parallel/workers.h"
#include "experiments/plan/fault_words.h"
#include "experiments/report/numbers.h"
#include "experiments/report/page.h"
#include "experiments/report/svg.h"

namespace hearsay::experiments {
namespace {

namespace json = boost::json;
using console::Cell;
using console::Style;
using console::Table;
using console::Terminal;

constexpr std::size_t kJudgedRounds = 10;

std::string title_of(const epidemic::Averaging& s) {
  return "push-sum, fanout " + std::to_string(s.fanout) + ", " + grouped(s.nodes) + " nodes, " +
         (s.peak ? "of which one has all" : "values from 0 to 1") +
         (s.loss > 0 ? ", " + fixed_text(s.loss * 100, s.loss < 0.01 ? 2 : 1) + " % loss" : "");
}

// Only of the trials in which all nodes came this close.
epidemic::Figures rounds_until(const AveragingFindings& found, std::size_t nearness) {
  std::vector<double> rounds;
  for (const auto& trial : found.trials) {
    if (trial.rounds[nearness] > 0) rounds.push_back(trial.rounds[nearness]);
  }
  return epidemic::figures_of(std::move(rounds));
}
double share_near(const AveragingFindings& found, std::size_t nearness) {
  const auto near =
      std::ranges::count_if(found.trials, [&](const auto& trial) { return trial.rounds[nearness] > 0; });
  return static_cast<double>(near) / static_cast<double>(found.trials.size());
}

std::string verdict_of(const AveragingFindings& found) {
  return "In the first " + std::to_string(kJudgedRounds) + " rounds the squares differ from the expected ones by " +
         fixed_text(found.apart, 1) + " standard errors at most; " + fixed_text(AveragingFindings::kApartMax, 0) +
         " are allowed: ";
}

// A bar that becomes shorter by the same length with each power of ten.
std::string bar_of(double error) {
  constexpr double kBarColumns = 40;
  constexpr double kPowers = 6;
  const double share = error > 0 ? 1 + std::log10(error) / kPowers : 0;
  return std::string(static_cast<std::size_t>(std::clamp(share, 0.0, 1.0) * kBarColumns + 0.5), '#');
}

}  // namespace

std::optional<AveragingFindings> find_averaging(const epidemic::Averaging& settings,
                                                std::optional<std::uint32_t> trials,
                                                const std::function<bool(double)>& on_progress) {
  AveragingFindings found;
  found.settings = settings;
  found.trials.resize(trials.value_or(std::clamp(1'000'000u / settings.nodes, 10u, 1000u)));
  const auto work = [&](std::size_t i) { found.trials[i] = run_averaging(settings, i); };
  if (!run_workers(found.trials.size(), threads_here(), work, on_progress)) return std::nullopt;
  const std::vector<double> expected = expected_squares(settings);
  for (std::size_t round = 0; round < expected.size(); ++round) {
    std::vector<double> squares;
    for (const auto& trial : found.trials) squares.push_back(trial.squares[round]);
    const epidemic::Figures measured = epidemic::figures_of(std::move(squares));
    found.errors.push_back(std::sqrt(measured.mean));
    found.theory.push_back(std::sqrt(std::max(0.0, expected[round])));
    const double error = measured.sd / std::sqrt(static_cast<double>(found.trials.size()));
    if (round > 0 && round <= kJudgedRounds && error > 0)
      found.apart = std::max(found.apart, std::abs(measured.mean - expected[round]) / error);
  }
  return found;
}

void print_averaging(const AveragingFindings& found, Terminal& terminal) {
  terminal.out(terminal.paint(Style::bold, title_of(found.settings)) + "\n");
  Table rounds({"Rounds until all are", "Mean", "SD", "p50", "p99", ""});
  for (std::size_t i = 0; i < epidemic::kNearness.size(); ++i) {
    const auto figures = rounds_until(found, i);
    const double near = share_near(found, i);
    std::vector<Cell> row{{"within " + short_number(epidemic::kNearness[i] * 100) + " % of the truth"}};
    for (const auto& [value, decimals] :
         {std::pair{figures.mean, 1}, {figures.sd, 2}, {figures.p50, 0}, {figures.p99, 0}})
      row.push_back({near > 0 ? fixed_text(value, decimals) : "-"});
    row.push_back({near < 1 ? "in " + fixed_text(near * 100, 1) + " % of the trials" : ""});
    rounds.add(std::move(row));
  }
  terminal.out(rounds.render(terminal));
  const bool holds = found.apart <= AveragingFindings::kApartMax;
  terminal.out(
      verdict_of(found) +
      (holds ? terminal.paint(Style::good, "they agree") : terminal.paint(Style::bad, "they do not agree")) +
      ".\n");
  Table curve({"Round", "Error", "Theory", ""});
  for (std::size_t i = 0; i < found.errors.size(); i += found.errors.size() > 40 ? 2u : 1u) {
    curve.add({{std::to_string(i)},
               {fixed_text(found.errors[i], 6)},
               {fixed_text(found.theory[i], 6)},
               {bar_of(found.errors[i]), Style::dim}});
  }
  terminal.out(curve.render(terminal));
  terminal.out(grouped(found.trials.size()) + " trials; seed " + std::to_string(found.settings.seed) + "\n");
}

json::object averaging_json(const AveragingFindings& found) {
  const auto& s = found.settings;
  json::array near;
  for (std::size_t i = 0; i < epidemic::kNearness.size(); ++i) {
    const auto figures = rounds_until(found, i);
    near.push_back(json::object{{"within", epidemic::kNearness[i]},
                                {"share", share_near(found, i)},
                                {"mean", figures.mean},
                                {"sd", figures.sd},
                                {"p50", figures.p50},
                                {"p99", figures.p99}});
  }
  json::array curve;
  for (std::size_t i = 0; i < found.errors.size(); ++i)
    curve.push_back(json::object{{"round", i}, {"error", found.errors[i]}, {"theory", found.theory[i]}});
  return {{"nodes", s.nodes},
          {"fanout", s.fanout},
          {"loss", s.loss},
          {"values", s.peak ? "peak" : "uniform"},
          {"seed", s.seed},
          {"trials", found.trials.size()},
          {"rounds", std::move(near)},
          {"standard_errors", found.apart},
          {"agrees", found.apart <= AveragingFindings::kApartMax},
          {"curve", std::move(curve)}};
}

std::string averaging_csv(const AveragingFindings& found) {
  std::string out = "round,error,theory\n";
  for (std::size_t i = 0; i < found.errors.size(); ++i) {
    out += std::to_string(i) + "," + number_text(found.errors[i]) + "," + number_text(found.theory[i]) + "\n";
  }
  return out;
}

std::string averaging_html(const AveragingFindings& found) {
  constexpr double kLowest = -7;  // powers of ten
  const auto points_of = [](const std::vector<double>& errors) {
    std::vector<Point> points;
    for (std::size_t i = 0; i < errors.size() && errors[i] > 0; ++i)
      points.push_back({static_cast<double>(i), std::log10(errors[i])});
    return points;
  };
  const auto measured = points_of(found.errors);
  const double low = measured.empty() ? kLowest : std::max(kLowest, std::floor(measured.back().y));
  Chart chart(280, {.low = 0, .high = static_cast<double>(found.errors.size() - 1), .label = "rounds"},
              {.low = low, .high = 0, .label = "error, as a power of ten"},
              "how far the nodes are from the average, over time");
  chart.line(measured, "line known", "mean of all trials");
  chart.line(points_of(found.theory), "line theory over", "expected");
  const double end = measured.empty() ? 0 : measured.back().y;
  chart.label(end, "measured", "label known");
  chart.label(end, "theory", "label theory");
  const std::string title = "hearsay sim spread: averages of " + grouped(found.settings.nodes) + " nodes";
  std::string body =
      "<h1>" + title + "</h1>\n<p>" + html_text(title_of(found.settings)) +
      ". This is the mathematical model; no protocol runs in it.</p>\n<p>This repeats it:</p>\n<pre>" +
      html_text(found.command) + "</pre>\n<div class=\"tiles\">\n";
  for (std::size_t i = 0; i < epidemic::kNearness.size(); ++i) {
    const std::string rounds = share_near(found, i) > 0 ? fixed_text(rounds_until(found, i).mean, 1) : "-";
    body += "<div><b>" + rounds + "</b><span>rounds until all are within " +
            short_number(epidemic::kNearness[i] * 100) + " % of the truth, mean</span></div>\n";
  }
  body += "</div>\n<h2>How the error shrinks</h2>\n" + chart.render() + "<p>" + verdict_of(found) +
          (found.apart <= AveragingFindings::kApartMax ? "they agree" : "they do not agree") +
          ".</p>\n<p class=\"note\">" + grouped(found.trials.size()) + " trials; seed " +
          std::to_string(found.settings.seed) + ". hearsay " + html_text(agent::version()) + ".</p>\n";
  return make_page(title, body);
}

}  // namespace hearsay::experiments
