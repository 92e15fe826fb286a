#include "experiments/relay/report.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <string>
#include <utility>

#include "base/duration_text.h"
#include "experiments/plan/figures.h"
#include "experiments/report/numbers.h"

namespace hearsay::relay {
namespace {

using experiments::fixed_text;

struct Published {
  const char* what;
  const char* figures;
  const char* source;
  const char* address;
};

constexpr const char* kBitcoinStats = "bitcoinstats.com/network/propagation/2014/03/24";
constexpr Published kPublished[] = {
    {"Bitcoin 2013, block", "50 % after 6.5 s, 95 % after 40 s", "Decker and Wattenhofer",
     "doi.org/10.1109/P2P.2013.6688704"},
    {"Bitcoin 2014, block", "50 % after 3.3 s, 90 % 13.5 s, 99 % 100.5 s", "Decker", kBitcoinStats},
    {"Bitcoin 2014, transaction", "50 % after 0.9 s, 90 % 2.6 s, 99 % 38.2 s", "Decker", kBitcoinStats},
    {"Ethereum 2024, block", "98 % of blocks arrive within 4 s (50 to 150 kB)", "Cortes and Psaras",
     "ethresear.ch/t/19982"},
    {"Ethereum 2024, test network", "some 4 copies of a block, with 8 neighbours", "Cortes and Psaras",
     "ethresear.ch/t/19921"},
};

constexpr const char* kLeftOut =
    "These are other networks, with other blocks, links and neighbours, and the\n"
    "model is not fitted to them. Ethereum used square_root until 2022; these\n"
    "figures are of its successor, gossipsub. The model leaves out TCP's slow start,\n"
    "loss, downlinks, other traffic, very slow nodes, attackers, and the random\n"
    "delay with which Bitcoin announces transactions.\n";

const char* method_name(Method method) {
  switch (method) {
    case Method::flood:
      return "flood";
    case Method::announce:
      return "announce";
    case Method::compact:
      return "compact";
    case Method::square_root:
      return "square_root";
  }
  return "";
}

std::string precise_size_text(double bytes) {
  if (bytes < 999.5) return fixed_text(bytes, 0) + " B";
  if (bytes < 999'950) return fixed_text(bytes / 1e3, 1) + " kB";
  return bytes < 999'995'000 ? fixed_text(bytes / 1e6, 2) + " MB" : fixed_text(bytes / 1e9, 2) + " GB";
}

// "100 %" means every node, so it is never the result of rounding.
std::string reached_text(double share) {
  return share == 1 ? "100 %" : fixed_text(std::min(share * 100, 99.999), 3) + " %";
}

std::string item_text(const Study& study, bool block) {
  return block ? "a block of " + precise_size_text(study.block_bytes) + ", checked in " +
                     base::duration_text(study.check)
               : "a transaction of " + precise_size_text(kTransactionBytes) + ", checked in " +
                     base::duration_text(kTransactionCheck);
}

std::string calm_table(std::span<const Row> rows, bool block, const console::Terminal& terminal) {
  console::Table table({"  Method", "50 %", "90 %", "99 %", "All", "Copies", "Sent by a node", "Busiest"});
  for (const Row& row : rows) {
    if (row.block != block) continue;
    const Figures& figures = row.calm;
    table.add({{std::string("  ") + method_name(row.method)},
               {fixed_text(figures.p50, 2)},
               {fixed_text(figures.p90, 2)},
               {fixed_text(figures.p99, 2)},
               {fixed_text(figures.last, 2)},
               {fixed_text(figures.copies, 2)},
               {precise_size_text(figures.sent_bytes)},
               {precise_size_text(figures.busiest_bytes)}});
  }
  return table.render(terminal);
}

std::string deaths_table(std::span<const Row> rows, const console::Terminal& terminal) {
  console::Table table({"  Item", "Method", "Survivors reached", "50 %", "90 %", "99 %", "Last"});
  for (const Row& row : rows) {
    const Figures& figures = row.with_deaths;
    table.add({{row.block ? "  block" : "  transaction"},
               {method_name(row.method)},
               {reached_text(figures.reached)},
               {fixed_text(figures.p50, 2)},
               {fixed_text(figures.p90, 2)},
               {fixed_text(figures.p99, 2)},
               {fixed_text(figures.last, 2)}});
  }
  return table.render(terminal);
}

std::string published_table(const console::Terminal& terminal) {
  console::Table table({});
  std::string sources, last_address;
  std::size_t number = 0;
  for (const Published& published : kPublished) {
    if (std::exchange(last_address, published.address) != published.address) {
      sources += std::to_string(++number) + " " + published.source + ", " + published.address + "\n";
    }
    table.add({{std::to_string(number) + " " + published.what}, {published.figures}});
  }
  return table.render(terminal) + sources;
}

boost::json::object figures_json(const Figures& figures) {
  using experiments::rounded_figure;
  return {{"reached", figures.reached},
          {"p50_s", rounded_figure(figures.p50)},
          {"p90_s", rounded_figure(figures.p90)},
          {"p99_s", rounded_figure(figures.p99)},
          {"last_s", rounded_figure(figures.last)},
          {"copies", rounded_figure(figures.copies)},
          {"sent_bytes", std::llround(figures.sent_bytes)},
          {"busiest_bytes", std::llround(figures.busiest_bytes)}};
}

}  // namespace

void print_study(const Study& study, std::span<const Row> rows, console::Terminal& terminal) {
  const auto heading = [&terminal](const std::string& text) {
    terminal.out("\n" + terminal.paint(console::Style::bold, text) + "\n");
  };
  terminal.out(experiments::grouped(study.nodes) + " nodes with " +
               std::to_string(std::min(study.neighbours, study.nodes - 1)) + " neighbours; links of about " +
               base::duration_text(study.latency) + " and " + fixed_text(study.mbits, study.mbits < 10 ? 1 : 0) +
               " Mbit/s.\nSeconds until so many nodes have checked it; means of " + std::to_string(study.trials) +
               (study.trials == 1 ? " trial.\n" : " trials.\n"));
  for (const bool block : {false, true}) {
    heading(item_text(study, block));
    terminal.out(calm_table(rows, block, terminal));
  }
  if (study.die > 0) {
    heading(fixed_text(study.die * 100, study.die < 0.1 ? 1 : 0) +
            " % of the nodes die at once, when a tenth has it");
    terminal.out(deaths_table(rows, terminal));
  }
  heading("measured by others");
  terminal.out(published_table(terminal) + "\n" + kLeftOut);
}

boost::json::value study_json(const Study& study, std::span<const Row> rows) {
  const auto milliseconds = [](Duration time) { return std::chrono::duration<double, std::milli>(time).count(); };
  boost::json::array results, published;
  for (const Row& row : rows) {
    results.push_back(boost::json::object{{"item", row.block ? "block" : "transaction"},
                                          {"method", method_name(row.method)},
                                          {"calm", figures_json(row.calm)},
                                          {"with_deaths", figures_json(row.with_deaths)}});
  }
  for (const Published& figure : kPublished) {
    published.push_back(boost::json::object{{"what", figure.what},
                                            {"figures", figure.figures},
                                            {"source", figure.source},
                                            {"address", figure.address}});
  }
  std::string note = kLeftOut;
  note.pop_back();
  std::ranges::replace(note, '\n', ' ');
  return boost::json::object{{"nodes", study.nodes},
                             {"neighbours", study.neighbours},
                             {"latency_ms", milliseconds(study.latency)},
                             {"mbits", study.mbits},
                             {"block_bytes", study.block_bytes},
                             {"check_ms", milliseconds(study.check)},
                             {"timeout_ms", milliseconds(study.timeout)},
                             {"missing", study.missing},
                             {"die", study.die},
                             {"trials", study.trials},
                             {"seed", study.seed},
                             {"results", std::move(results)},
                             {"published", std::move(published)},
                             {"published_note", note}};
}

}  // namespace hearsay::relay
