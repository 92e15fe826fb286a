#include "hearsay/aggregates.h"

#include <gmock/gmock.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <limits>

#include "services/state/published_values.h"

namespace hearsay {
namespace {

using testing::HasSubstr;

Member member_named(std::string name, Status status = Status::alive) {
  Member out;
  out.name = std::move(name);
  out.status = status;
  return out;
}

class Aggregates : public testing::Test {
 protected:
  void says(const std::string& name, std::vector<std::pair<std::string, std::string>> items,
            Status status = Status::alive) {
    members.push_back(member_named(name, status));
    NodeState state{name, 1, 1, {}};
    for (auto& [key, value] : items)
      state.items.push_back({key, value, 1, {}, std::chrono::seconds(members.size())});
    states.push_back(std::move(state));
  }
  Result<Aggregate> sum(const Selection& of) const { return aggregate(members, states, of); }
  std::vector<Member> members;
  std::vector<NodeState> states;  // sorted by name
};

TEST_F(Aggregates, are_of_all_that_are_up_and_publish_a_number) {
  says("n1", {{"load", "0.7"}});
  says("n2", {{"load", "0.1"}});
  says("n3", {{"load", "high"}});
  says("n4", {{"load", "9"}}, Status::failed);
  says("n5", {{"load", "0.1"}}, Status::suspect);
  members.push_back(member_named("n6"));
  const auto load = sum({"load"}).value();
  EXPECT_EQ(load.count.value, 3);
  EXPECT_EQ(load.sum.value, 0.9);
  EXPECT_EQ(load.avg.value, 0.9 / 3);
  EXPECT_EQ(load.avg.error, 0);
  EXPECT_EQ(load.min.member, "n2") << "of equal ones the first";
  EXPECT_EQ(load.max.member, "n1");
  EXPECT_EQ(load.oldest, std::chrono::seconds(5));
  EXPECT_EQ(load.left_out_count, 2u);
  ASSERT_EQ(load.left_out.size(), 2u);
  EXPECT_EQ(load.left_out[0].member + name_of(load.left_out[0].why), "n3text");
  EXPECT_EQ(load.left_out[1].member + name_of(load.left_out[1].why), "n6nothing");
}

TEST_F(Aggregates, conditions_select_members_and_others_are_not_missed) {
  says("n1", {{"dc", "eu"}, {"load", "1"}});
  says("n2", {{"dc", "us"}, {"load", "2"}});
  says("n3", {{"load", "4"}});
  says("n4", {{"dc", "eu-west"}, {"rack", "7"}});
  const auto load = sum({"load", {{"dc", "eu*"}}}).value();
  EXPECT_EQ(load.sum.value, 1);
  EXPECT_EQ(load.left_out_count, 1u);
  EXPECT_EQ(load.line(), "aggregate of load where dc=eu*: count=1 sum=1 avg=1 min=1 at n1 max=1 at n1");
}

TEST_F(Aggregates, what_cannot_be_summed_up_is_an_error_that_says_why) {
  says("n1", {{"dc", "eu"}});
  says("n2", {{"dc", "us"}});
  EXPECT_EQ(sum({"dc"}).error().code, Errc::invalid_argument);
  EXPECT_THAT(sum({"dc"}).error().cause, HasSubstr("n1, for one, publishes a text"));
  EXPECT_EQ(sum({"lode"}).error().code, Errc::not_found);
  EXPECT_THAT(sum({"lode"}).error().cause, HasSubstr("nobody publishes \"lode\""));
  EXPECT_EQ(sum({"load", {{"dc", "mars"}}}).error().cause, "no member that is up is selected where dc=mars");
  EXPECT_EQ(sum({"a b"}).error().code, Errc::invalid_argument);
  EXPECT_EQ(sum({"dc", {{"", "eu"}}}).error().code, Errc::invalid_argument);
  EXPECT_EQ(aggregate({}, {}, {"load"}).error().code, Errc::not_found);
}

TEST_F(Aggregates, quantiles_are_values_that_somebody_publishes) {
  for (int i = 1; i <= 10; ++i) says("n" + std::to_string(100 + i), {{"load", std::to_string(i)}});
  const auto load = sum({"load"}).value();
  EXPECT_EQ(load.quantile(0).value().value, 1);
  EXPECT_EQ(load.quantile(0.1).value().value, 1);
  EXPECT_EQ(load.quantile(0.5).value().value, 5);
  EXPECT_EQ(load.quantile(0.51).value().value, 6);
  EXPECT_EQ(load.quantile(0.95).value().value, 10);
  EXPECT_EQ(load.quantile(1).value().value, 10);
  for (const double wrong : {-0.1, 1.1, std::numeric_limits<double>::quiet_NaN()})
    EXPECT_EQ(load.quantile(wrong).error().code, Errc::invalid_argument);
}

TEST(AggregateFigures, have_as_many_digits_as_mean_something) {
  EXPECT_EQ(describe(Figure{0.7}), "0.7");
  EXPECT_EQ(describe(Figure{20}), "20");
  EXPECT_EQ(describe(Figure{2.0 / 3}), "0.666667");
  EXPECT_EQ(describe(Figure{0.71234, 0.0123}), "0.712 ± 0.012");
  EXPECT_EQ(describe(Figure{712.34, 31.7}), "712 ± 32");
  EXPECT_EQ(describe(Figure{1e14}), "100000000000000");
}

RC_GTEST_PROP(AggregateSums, are_the_same_in_any_order_and_to_the_last_millionth, ()) {
  const auto numbers = *rc::gen::nonEmpty(
      rc::gen::container<std::vector<std::uint64_t>>(rc::gen::inRange<std::uint64_t>(0, wire::kMillionthsMax + 1)));
  std::vector<state::PublishedValue> published;
  std::uint64_t sum = 0;  // hundreds of the largest value do not overflow it
  for (const auto number : numbers) {
    published.push_back({"n" + std::to_string(published.size()), number});
    sum += number;
  }
  const auto once = state::sum_up({"load"}, published).value();
  std::ranges::reverse(published);
  const auto again = state::sum_up({"load"}, published).value();
  RC_ASSERT(once.sum.value == again.sum.value);
  RC_ASSERT(once.min.member == again.min.member);
  RC_ASSERT(once.values == again.values);
  RC_ASSERT(once.sum.value == static_cast<double>(sum / 1'000'000) + state::value_of(sum % 1'000'000));
  RC_ASSERT(once.values.front() <= once.avg.value * (1 + 1e-12) &&
            once.avg.value <= once.values.back() * (1 + 1e-12));
}

}  // namespace
}  // namespace hearsay
