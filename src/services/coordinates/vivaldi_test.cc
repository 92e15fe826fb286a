#include "services/coordinates/vivaldi.h"

#include <gtest/gtest.h>

#include <cmath>
#include <functional>
#include <limits>
#include <string>
#include <vector>

namespace hearsay::services {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

// Two agents of Serf 0.10.1. The first has made one round trip to a new agent, the second one to the first. The
// direction of a first step is random; everything after it follows from the algorithm.
const Coordinate kFirst{
    {-8.609817287212166e-06, -2.42060890854834e-05, 2.4095664425245334e-05, 9.164236758769493e-07,
     -1.729533261442529e-05, -9.484074757411666e-06, 2.410203393997429e-05, 2.4264644056973318e-05},
    1e-05,
    9.2605625e-06,
    1.4318609870528263};
const Coordinate kSecond{
    {7.965718215127436e-06, 2.2395235382244303e-05, -2.2293071573406678e-05, -8.478661653539882e-07,
     1.600147151183328e-05, 8.77457262199422e-06, -2.229896458574427e-05, -2.2449409865560723e-05},
    2.85038029914103e-05,
    8.114298667060622e-06,
    1.4134408406426209};

double length(const Coordinate& coordinate) {
  double sum = 0;
  for (const double part : coordinate.position) sum += part * part;
  return std::sqrt(sum);
}

TEST(Vivaldi, it_goes_where_a_serf_agent_went) {
  Vivaldi first{base::Rng(1)};
  first.update({}, nanoseconds(443340));
  EXPECT_DOUBLE_EQ(first.own().error, kFirst.error);
  EXPECT_NEAR(first.own().adjustment, kFirst.adjustment, 1e-13);
  EXPECT_NEAR(length(first.own()), length(kFirst), 1e-13);

  Vivaldi second{base::Rng(1)};
  second.update(kFirst, nanoseconds(464952));
  EXPECT_DOUBLE_EQ(second.own().error, kSecond.error);
  EXPECT_NEAR(second.own().adjustment, kSecond.adjustment, 1e-19);
  EXPECT_NEAR(second.own().height, kSecond.height, 1e-19);
  for (std::size_t i = 0; i < Coordinate::kDimensions; ++i)
    EXPECT_NEAR(second.own().position[i], kSecond.position[i], 1e-19) << i;
}

// ---- accuracy of the estimates ----

using Truth = std::function<Duration(int, int)>;  // the first is the lower number

struct Wrong {
  double mean = 0;
  double most = 0;
};

// Each node measures a thousand round trips to random others, as in Serf's tests.
Wrong settle(int nodes, const Truth& truth) {
  std::vector<Vivaldi> all;
  for (int i = 0; i < nodes; ++i) all.emplace_back(base::Rng(1).fork(std::to_string(i)));
  const auto taken = [&](int a, int b) { return truth(std::min(a, b), std::max(a, b)); };
  base::Rng rng(1);
  for (int round = 0; round < 1000; ++round) {
    for (int i = 0; i < nodes; ++i) {
      const auto other = static_cast<int>(rng.bounded(static_cast<std::uint64_t>(nodes)));
      if (other != i)
        all[static_cast<std::size_t>(i)].update(all[static_cast<std::size_t>(other)].own(), taken(i, other));
    }
  }
  Wrong wrong;
  for (int i = 0; i < nodes; ++i) {
    for (int j = i + 1; j < nodes; ++j) {
      const auto said = round_trip(all[static_cast<std::size_t>(i)].own(), all[static_cast<std::size_t>(j)].own());
      const double off =
          std::abs(static_cast<double>((said - truth(i, j)).count())) / static_cast<double>(truth(i, j).count());
      wrong.mean += 2 * off / (nodes * (nodes - 1));
      wrong.most = std::max(wrong.most, off);
    }
  }
  return wrong;
}

// The limits are those of Serf's own tests.
TEST(Vivaldi, estimates_become_as_good_as_serfs) {
  const auto expect = [](const char* what, int nodes, const Truth& truth, double mean, double most) {
    const Wrong wrong = settle(nodes, truth);
    EXPECT_LE(wrong.mean, mean) << what;
    EXPECT_LE(wrong.most, most) << what;
  };
  const auto apart = [](double x, double y) { return nanoseconds(std::lround(1e7 * std::hypot(x, y))); };
  expect("a line", 10, [](int a, int b) { return (b - a) * milliseconds(10); }, 0.0031, 0.013);
  expect("a grid", 25, [&](int a, int b) { return apart(a % 5 - b % 5, a / 5 - b / 5); }, 0.0016, 0.023);
  const Truth two_places = [](int a, int b) { return milliseconds((a < 12) == (b < 12) ? 1 : 11); };
  expect("two places", 25, two_places, 0.00006, 0.0005);
  // One node has a slow line. No point on a plane is that far from all others.
  const Truth circle = [&](int a, int b) {
    const double x = 2 * M_PI * a / 25, y = 2 * M_PI * b / 25;
    return a == 0 ? milliseconds(200) : apart(10 * (std::cos(x) - std::cos(y)), 10 * (std::sin(x) - std::sin(y)));
  };
  expect("a circle", 25, circle, 0.0028, 0.064);
  base::Rng rng(7);
  std::vector<Duration> drawn;
  for (int i = 0; i < 25 * 25; ++i) {
    double sum = -6;  // approximately normal, around 100 ms
    for (int j = 0; j < 12; ++j) sum += rng.unit();
    drawn.push_back(nanoseconds(std::lround(1e8 + 1e7 * sum)));
  }
  expect(
      "no space at all", 25, [&](int a, int b) { return drawn[static_cast<std::size_t>(25 * a + b)]; }, 0.075,
      0.33);
}

// ---- impossible coordinates ----

TEST(Vivaldi, absurd_coordinates_are_told_from_possible_ones) {
  EXPECT_TRUE(is_possible({}));
  EXPECT_TRUE(is_possible(kSecond));
  for (const double bad :
       {std::numeric_limits<double>::quiet_NaN(), std::numeric_limits<double>::infinity(), -1e300, 61.0}) {
    Coordinate coordinate;
    coordinate.position[7] = bad;
    EXPECT_FALSE(is_possible(coordinate)) << bad;
    coordinate = {};
    coordinate.height = bad;
    EXPECT_FALSE(is_possible(coordinate)) << bad;
    coordinate = {};
    coordinate.adjustment = bad;
    EXPECT_FALSE(is_possible(coordinate)) << bad;
    coordinate = {};
    coordinate.error = bad;
    EXPECT_FALSE(is_possible(coordinate)) << bad;
  }
  Coordinate negative;
  negative.error = -1.4999;
  EXPECT_FALSE(is_possible(negative)) << "its weight would be without bound";
}

TEST(Vivaldi, peers_that_lie_as_much_as_they_may_leave_it_possible) {
  Vivaldi liar_beside_us{base::Rng(3)};
  base::Rng rng(4);
  for (int i = 0; i < 20000; ++i) {
    Coordinate said;
    for (double& part : said.position) part = rng.chance(0.5) ? 0 : kFarthest * (2 * rng.unit() - 1);
    if (rng.chance(0.3)) {  // as close as counts, so that the height explodes
      said = liar_beside_us.own();
      said.position[0] += 1.1e-6;
    }
    said.height = rng.chance(0.5) ? 0 : kFarthest;
    said.adjustment = rng.chance(0.5) ? -kFarthest : kFarthest;
    said.error = rng.chance(0.5) ? 0 : Coordinate::kErrorMax;
    liar_beside_us.update(said, rng.chance(0.5) ? Duration{} : kRoundTripMax);
    ASSERT_TRUE(is_possible(liar_beside_us.own())) << i;
  }
  EXPECT_GT(liar_beside_us.resets(), 0u);
}

TEST(LatencyFilter, one_late_answer_counts_for_nothing) {
  LatencyFilter filter;
  EXPECT_EQ(filter.add(milliseconds(2)), milliseconds(2));
  EXPECT_EQ(filter.add(milliseconds(1)), milliseconds(2));
  EXPECT_EQ(filter.add(milliseconds(900)), milliseconds(2));
  EXPECT_EQ(filter.add(milliseconds(1)), milliseconds(1));
  EXPECT_EQ(filter.add(milliseconds(3)), milliseconds(3));
}

}  // namespace
}  // namespace hearsay::services
