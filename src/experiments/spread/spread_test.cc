#include "experiments/spread/spread_report.h"

#include <gmock/gmock.h>

#include "experiments/report/numbers.h"
#include "experiments/spread/averaging.h"

namespace hearsay::experiments {
namespace {

using testing::AllOf;
using testing::HasSubstr;

TEST(Spread, the_number_of_threads_leaves_no_trace) {
  epidemic::Settings settings;
  settings.timing = epidemic::Timing::poisson;
  settings.trials = 40;
  const auto run_with = [&](unsigned threads) {
    return run_trials(settings, threads, [](double) { return true; });
  };
  const TrialRun serial = run_with(1);
  const TrialRun four = run_with(4);
  EXPECT_EQ(serial.threads, 1u);
  EXPECT_EQ(four.threads, 4u);
  EXPECT_EQ(serial.arrivals, four.arrivals);
  ASSERT_EQ(serial.trials.size(), 40u);
  for (std::size_t i = 0; i < 40; ++i) {
    EXPECT_EQ(serial.trials[i].last, four.trials[i].last) << i;
    EXPECT_EQ(serial.trials[i].contacts, four.trials[i].contacts) << i;
  }
}

TEST(Spread, an_interrupted_run_keeps_what_it_has) {
  epidemic::Settings settings;
  settings.nodes = 1'000'000;
  settings.trials = 100'000;
  const TrialRun run = run_trials(settings, 2, [](double) { return false; });
  EXPECT_TRUE(run.interrupted);
  EXPECT_LT(run.trials.size(), 100'000u);
  for (const auto& trial : run.trials) EXPECT_FALSE(trial.cut_off);
}

TEST(Spread, the_page_shows_the_curve_beside_theory) {
  SpreadFindings found;
  found.settings.nodes = 4;
  found.command = "hearsay sim spread '<b>'";
  found.summary.trials = 3;
  found.summary.rounds = {2, 0, 2, 2, 2};
  found.summary.informed = {1, 2, 4};
  found.theory = {1, 2.5, 3.5};
  const std::string page = spread_html(found);
  EXPECT_THAT(page, AllOf(HasSubstr("line known"), HasSubstr("line theory"), HasSubstr("&lt;b&gt;"),
                          HasSubstr("Monte Carlo"), testing::Not(HasSubstr("<script"))));
}

TEST(Averaging, the_page_shows_the_error_beside_theory) {
  const auto found = find_averaging({50}, 20, [](double) { return true; });
  ASSERT_TRUE(found);
  EXPECT_THAT(averaging_html(*found), AllOf(HasSubstr("line known"), HasSubstr("line theory"),
                                            HasSubstr("they agree"), testing::Not(HasSubstr("<script"))));
  EXPECT_FALSE(find_averaging({1000}, 100'000, [](double) { return false; })) << "it was interrupted";
}

TEST(Numbers, are_grouped_for_people) {
  EXPECT_EQ(grouped(0), "0");
  EXPECT_EQ(grouped(999), "999");
  EXPECT_EQ(grouped(1000), "1,000");
  EXPECT_EQ(grouped(12345678), "12,345,678");
}

}  // namespace
}  // namespace hearsay::experiments
