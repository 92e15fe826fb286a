// Compares push-sum with exact results, and with the rounds that others have measured.
#include "experiments/epidemic/averaging.h"

#include <gtest/gtest.h>

#include <cmath>

namespace hearsay::epidemic {
namespace {

struct Mean {
  double mean = 0;
  double error = 0;
};
template <class Value>
Mean mean_of(const std::vector<AveragingTrial>& trials, Value value) {
  double sum = 0;
  double squares = 0;
  for (const auto& trial : trials) {
    sum += value(trial);
    squares += value(trial) * value(trial);
  }
  const auto count = static_cast<double>(trials.size());
  const double mean = sum / count;
  return {mean, std::sqrt((squares / count - mean * mean) / (count - 1))};
}

std::vector<AveragingTrial> run(const Averaging& averaging, std::uint64_t trials) {
  std::vector<AveragingTrial> all;
  for (std::uint64_t i = 0; i < trials; ++i) all.push_back(run_averaging(averaging, i));
  return all;
}

TEST(Averaging, the_error_shrinks_as_the_mathematics_say) {
  for (const Averaging& averaging : {Averaging{100}, Averaging{100, 2}, Averaging{100, 2, 0.1},
                                     Averaging{100, 1, 0.3}, Averaging{50, 3, 0, true}}) {
    const auto trials = run(averaging, 300);
    const auto expected = expected_squares(averaging);
    for (std::size_t round = 1; round <= 8; ++round) {
      const Mean squares = mean_of(trials, [&](const auto& trial) { return trial.squares[round]; });
      EXPECT_NEAR(squares.mean, expected[round], 4 * squares.error)
          << averaging.fanout << " " << averaging.loss << " round " << round;
    }
  }
}

TEST(Averaging, with_one_peer_in_a_round_it_shrinks_by_the_square_root_of_two) {
  const auto expected = expected_squares({100'000});
  for (std::size_t round = 1; round < expected.size(); ++round)
    EXPECT_NEAR(std::sqrt(expected[round] / expected[round - 1]), std::sqrt(0.5), 1e-4);
  EXPECT_NEAR(expected_squares({2})[1], 0, 1e-15) << "two nodes that swap halves agree at once";
}

TEST(Averaging, what_is_lost_leaves_an_error_that_is_small_and_stays) {
  const auto expected = expected_squares({1000, 2, 0.1});
  const double last = std::sqrt(expected.back());
  EXPECT_NEAR(last, std::sqrt(expected[expected.size() - 5]), last / 100);
  EXPECT_LT(last, 0.3 / std::sqrt(1000)) << "in standard deviations of the values";
}

TEST(Averaging, all_come_near_after_the_rounds_that_are_known) {
  const auto uniform = run({1000}, 40);
  const auto peak = run({100, 1, 0, true}, 200);
  const std::array known_uniform{13.3, 19.9, 26.5};
  const std::array known_peak{18.8, 25.2, 31.6};
  for (std::size_t i = 0; i < kNearness.size(); ++i) {
    const Mean here = mean_of(uniform, [i](const auto& trial) { return trial.rounds[i]; });
    EXPECT_NEAR(here.mean, known_uniform[i], 4 * here.error + 0.15) << kNearness[i];
    const Mean there = mean_of(peak, [i](const auto& trial) { return trial.rounds[i]; });
    EXPECT_NEAR(there.mean, known_peak[i], 4 * there.error + 0.15) << kNearness[i];
  }
}

}  // namespace
}  // namespace hearsay::epidemic
