#include "experiments/sweep/sweep_table.h"

#include <algorithm>

#include "base/words.h"
#include "experiments/plan/plan_file.h"
#include "experiments/plan/plan_read.h"

namespace hearsay::experiments {
namespace {

using agent::Given;

constexpr std::string_view kTable = "sweep.";
constexpr std::string_view kVary = "sweep.vary.";
constexpr std::string_view kListKind = "a list, such as [1, 2, 4]";

MaybeError read_list(const Given& given, std::vector<std::string>& into) {
  const auto* list = std::get_if<std::vector<std::string>>(&given.value);
  if (list == nullptr) return not_a(given, kListKind);
  if (list->empty()) return agent::ValueError{"the list is empty", "leave it out, or name some"};
  into = *list;
  return std::nullopt;
}

MaybeError read_of(const Given& given, std::string& into) {
  const auto* text = std::get_if<std::string>(&given.value);
  if (text == nullptr || (*text != "cluster" && *text != "spread")) {
    return agent::ValueError{value_text(given) + " is no experiment", R"(choose "cluster" or "spread")"};
  }
  into = *text;
  return std::nullopt;
}

struct SweepTable {
  std::optional<std::string> of;
  std::optional<std::uint64_t> seeds;
  std::vector<std::string> figures;
  std::string figures_where;
  std::vector<SweepAxis> axes;

  MaybeError read(const Given& given) {
    if (given.key.starts_with(kVary)) {
      axes.push_back({given.where, plan_key(given.key.substr(kVary.size())), {}});
      return read_list(given, axes.back().values);
    }
    if (given.key == "sweep.of") return read_of(given, of.emplace());
    if (given.key == "sweep.seeds") {
      if (auto wrong = read_count(given, seeds.emplace())) return wrong;
      return *seeds > 0 ? std::nullopt : not_a(given, "a number of runs, 1 or more");
    }
    if (given.key == "sweep.figures") {
      figures_where = given.where;
      return read_list(given, figures);
    }
    const auto near = base::closest(
        given.key, std::vector<std::string_view>{"sweep.of", "sweep.seeds", "sweep.figures", "sweep.vary"});
    return agent::ValueError{"there is no such key",
                             near.empty() ? "[sweep] has of, seeds and figures, [sweep.vary] the knobs"
                                          : "did you mean " + std::string(near) + "?"};
  }
};

// Several faults and links are allowed. Every other key has one value.
bool adds_up(const std::string& key) { return key == "fault" || key == "link"; }

}  // namespace

std::vector<agent::ConfigError> take_sweep_table(std::vector<Given>& values, const std::vector<Given>& flags,
                                                 SweepOptions& options) {
  std::vector<agent::ConfigError> errors;
  SweepTable table;
  std::erase_if(values, [&](const Given& given) {
    if (!given.key.starts_with(kTable) && given.key != "sweep") return false;
    if (auto wrong = table.read(given)) {
      errors.push_back({given.where, given.key, std::move(wrong->cause), std::move(wrong->cure)});
    }
    return true;
  });
  if (!options.of) options.of = table.of;
  if (!options.seeds) options.seeds = table.seeds;
  const bool clusters = options.of.value_or("cluster") == "cluster";
  for (const Given& given : values) {
    if (given.key != "measure.figures" || !clusters || !table.figures.empty()) continue;
    if (!read_list(given, table.figures)) table.figures_where = given.where;
  }
  if (options.figures.empty()) {
    options.figures = std::move(table.figures);
    options.figures_where = std::move(table.figures_where);
  }
  if (!options.points.empty()) return errors;
  for (SweepAxis& axis : table.axes) {
    const bool set = !adds_up(axis.key) &&
                     std::ranges::any_of(flags, [&](const Given& flag) { return plan_key(flag.key) == axis.key; });
    if (!set) options.axes.push_back(std::move(axis));
  }
  return errors;
}

}  // namespace hearsay::experiments
