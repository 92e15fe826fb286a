// Sweeps without files and command lines, and their statistics compared with known numbers.
#include "experiments/sweep/sweep.h"

#include <gmock/gmock.h>

#include <cmath>

#include "experiments/plan/plan_file.h"
#include "experiments/sweep/sweep_results.h"
#include "experiments/sweep/sweep_run.h"
#include "experiments/sweep/sweep_summary.h"
#include "experiments/sweep/sweep_table.h"

namespace hearsay::experiments {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;

SweepOptions words_of(std::vector<std::string> vary) {
  SweepOptions words;
  words.of = "spread";
  words.vary = std::move(vary);
  return words;
}

TEST(Sweep, a_grid_has_every_combination_the_last_knob_fastest) {
  const auto loaded = make_sweep(words_of({"fanout=1, 2", "mode=push,pull"}));
  ASSERT_TRUE(loaded.errors.empty());
  EXPECT_THAT(loaded.sweep.keys, ElementsAre("fanout", "mode"));
  EXPECT_THAT(loaded.sweep.points, ElementsAre(ElementsAre("1", "push"), ElementsAre("1", "pull"),
                                               ElementsAre("2", "push"), ElementsAre("2", "pull")));
  EXPECT_EQ(loaded.sweep.runs(), 40u);
  EXPECT_EQ(loaded.sweep.point_of(13), 1u);
  EXPECT_EQ(loaded.sweep.seed_of(13), 4u);
}

TEST(Sweep, a_list_has_the_points_that_were_given) {
  SweepOptions words = words_of({});
  words.points = {"nodes=100,fanout=2", "nodes=1000,fanout=3"};
  const auto loaded = make_sweep(words);
  ASSERT_TRUE(loaded.errors.empty());
  EXPECT_THAT(loaded.sweep.points, ElementsAre(ElementsAre("100", "2"), ElementsAre("1000", "3")));
  words.points.push_back("fanout=3,nodes=1000");
  EXPECT_EQ(make_sweep(words).errors.size(), 1u);
}

constexpr const char* kPlan = R"([cluster]
nodes = 5
[sweep]
seeds = 2
figures = ["detection.all_s"]
[sweep.vary]
swim.suspicion_mult = [1, 9]
network.loss = [0, 0.1]
)";

TEST(Sweep, flags_win_over_the_table_of_the_file) {
  const auto swept = [](SweepOptions words, const std::vector<agent::Given>& flags) {
    words.values = read_plan_text(kPlan, "p.toml").values;
    const auto wrong = take_sweep_table(words.values, flags, words);
    EXPECT_TRUE(wrong.empty()) << describe(wrong[0]);
    words.values.insert(words.values.end(), flags.begin(), flags.end());
    auto loaded = make_sweep(words);
    EXPECT_TRUE(loaded.errors.empty()) << describe(loaded.errors[0]);
    return std::move(loaded.sweep);
  };
  SweepOptions words;
  words.seeds = 5;
  words.figures = {"false_deaths"};
  words.vary = {"network.loss=0.2", "network.jitter=1ms,2ms"};
  auto serial = swept(words, {});
  EXPECT_EQ(serial.seeds, 5u);
  EXPECT_EQ(serial.figures.front(), "false_deaths");
  EXPECT_THAT(serial.keys, ElementsAre("swim.suspicion_mult", "network.loss", "network.jitter"));
  EXPECT_THAT(serial.points.back(), ElementsAre("9", "0.2", "2ms"));
  serial = swept({}, {{"network.loss", "--loss", std::string("0.3")}});
  EXPECT_THAT(serial.keys, ElementsAre("swim.suspicion_mult")) << "a knob that is set does not vary";
  words = {};
  words.points = {"nodes=6", "nodes=7"};
  EXPECT_THAT(swept(words, {}).keys, ElementsAre("nodes")) << "a list of points leaves no axes";
}

TEST(Sweep, an_interrupted_sweep_keeps_what_it_has) {
  auto words = words_of({"fanout=1,2"});
  words.values = {{"nodes", "--nodes", "100000"}};
  words.seeds = 1000;
  const auto loaded = make_sweep(words);
  ASSERT_TRUE(loaded.errors.empty());
  std::vector<std::size_t> todo(loaded.sweep.runs());
  for (std::size_t i = 0; i < todo.size(); ++i) todo[i] = i;
  Rows rows;
  const auto end = run_sweep(
      loaded.sweep, todo, 2, nullptr,
      [&](std::size_t run, const Row& row) -> Result<void> {
        rows[run] = row;
        return {};
      },
      [](double) { return false; });
  EXPECT_TRUE(end.interrupted);
  EXPECT_LT(rows.size(), todo.size());
  const auto full = run_sweep(
      loaded.sweep, todo, 2, nullptr,
      [](std::size_t, const Row&) -> Result<void> { return fail(Errc::io, "no room"); },
      [](double) { return true; });
  ASSERT_TRUE(full.error);
  EXPECT_EQ(full.error->cause, "no room");
}

TEST(SweepSummary, intervals_are_those_of_the_tables) {
  const Interval t = student_interval(3, std::sqrt(2.5), 5);  // 1, 2, 3, 4, 5; t = 2.776
  EXPECT_NEAR(t.high - 3, 1.96324, 1e-5);
  EXPECT_NEAR(3 - t.low, 1.96324, 1e-5);
  EXPECT_NEAR(student_interval(0, 1, 2).high, 12.7062 / std::sqrt(2.0), 1e-4);
  const Interval most = wilson_interval(8, 10);
  EXPECT_NEAR(most.low, 0.490162, 1e-6);
  EXPECT_NEAR(most.high, 0.943318, 1e-6);
  EXPECT_EQ(wilson_interval(0, 10).low, 0);
  EXPECT_NEAR(wilson_interval(0, 10).high, 0.277533, 1e-6);
  EXPECT_NEAR(wilson_interval(10, 10).low, 0.722467, 1e-6);
  EXPECT_EQ(wilson_interval(10, 10).high, 1);
}

TEST(SweepSummary, what_is_missing_is_counted_and_not_guessed) {
  auto words = words_of({"fanout=1,2"});
  words.seeds = 3;
  words.figures = {"rounds,complete"};
  const auto loaded = make_sweep(words);
  Rows rows;
  rows[0] = {4.0, 1.0};
  rows[1] = {std::nullopt, 0.0};
  rows[2] = {6.0, 1.0};
  const auto summary = summarise(loaded.sweep, rows);
  EXPECT_EQ(summary[0][0].runs, 2u);
  EXPECT_EQ(summary[0][0].missing, 1u);
  EXPECT_EQ(summary[0][0].mean, 5);
  EXPECT_EQ(summary[0][0].min, 4);
  EXPECT_NEAR(summary[0][1].mean, 2.0 / 3, 1e-12);
  EXPECT_EQ(summary[1][0].runs, 0u);
  EXPECT_FALSE(summary[1][0].interval);
  const std::string table = summary_table(loaded.sweep, summary, console::Terminal{{}, {}, false});
  EXPECT_THAT(table, AllOf(HasSubstr("1 of 3 none"), HasSubstr("66.7 %"), HasSubstr("none")));
  EXPECT_THAT(summary_csv(loaded.sweep, summary), HasSubstr("\n1,2,rounds,0,0,,,,,,\n"));
}

TEST(SweepSummary, numbers_for_people_have_three_digits) {
  EXPECT_EQ(short_text(0), "0");
  EXPECT_EQ(short_text(4), "4");
  EXPECT_EQ(short_text(0.04567), "0.0457");
  EXPECT_EQ(short_text(-12.345), "-12.3");
  EXPECT_EQ(short_text(123456), "123456");
}

TEST(SweepResults, texts_with_commas_are_quoted) {
  EXPECT_EQ(csv_text("plain"), "plain");
  EXPECT_EQ(csv_text("a,b"), "\"a,b\"");
  EXPECT_EQ(csv_text("say \"b\""), "\"say \"\"b\"\"\"");
}

}  // namespace
}  // namespace hearsay::experiments
