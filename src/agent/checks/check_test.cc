#include "agent/checks/check.h"

#include <gtest/gtest.h>

namespace hearsay::agent {
namespace {

using namespace std::chrono_literals;
using CheckKind = CheckDefinition::Kind;

constexpr Time kBegin{Duration(1h)};

Now after(Duration time) { return {kBegin + time, WallTime(Duration(24h)) + time}; }

CheckDefinition check_of(CheckKind kind) {
  CheckDefinition check;
  check.kind = kind;
  check.interval = 10s;
  return check;
}

// Feeds results: p, w and c. Returns the health after each.
std::string healths(const CheckDefinition& definition, std::string_view results) {
  RunningCheck check(definition, Health::critical, 0, kBegin);
  std::string out;
  for (const char result : results) {
    check.on_result(result == 'p'   ? Health::passing
                    : result == 'w' ? Health::warning
                                    : Health::critical,
                    "", after(0s));
    out += *name_of(check.health());
  }
  return out;
}

TEST(Check, results_in_a_row_make_a_change) {
  const struct {
    unsigned success, warning, critical;
    const char* results;
    const char* expected;
  } cases[] = {
      {0, 0, 0, "pcpwc", "pcpwc"},     {1, 1, 1, "pcpwc", "pcpwc"},
      {3, 0, 0, "ppcpppc", "ppcccpc"},  // the first result counts at once
      {0, 0, 3, "cp", "cp"},           {0, 0, 3, "pccpccc", "ppppppc"},
      {0, 1, 3, "pcccc", "pwwcc"},     {0, 2, 3, "pccc", "ppwc"},
      {3, 1, 3, "cpcp", "cccc"},  // a failure never makes it better
      {2, 0, 0, "cpwp", "ccwp"},  // warnings are successes
  };
  for (const auto& example : cases) {
    CheckDefinition check = check_of(CheckKind::http);
    check.success_before_passing = example.success;
    check.failures_before_warning = example.warning;
    check.failures_before_critical = example.critical;
    EXPECT_EQ(healths(check, example.results), example.expected)
        << example.success << " " << example.warning << " " << example.critical;
  }
}

TEST(Check, the_first_result_and_each_change_are_news) {
  RunningCheck check(check_of(CheckKind::tcp), Health::critical, 0, kBegin);
  EXPECT_TRUE(check.is_awaited());
  EXPECT_TRUE(check.on_result(Health::critical, "refused", after(0s)));
  EXPECT_FALSE(check.is_awaited());
  EXPECT_FALSE(check.on_result(Health::critical, "refused", after(10s)));
  EXPECT_TRUE(check.on_result(Health::passing, "connected", after(20s)));
  EXPECT_FALSE(check.on_result(Health::passing, "connected again", after(30s)));
  EXPECT_EQ(check.output(), "connected again");
  EXPECT_EQ(check.flaps(), 1u);
  EXPECT_EQ(check.checked(), after(30s).wall);
}

TEST(Check, runs_at_once_then_every_interval_but_never_twice_at_once) {
  RunningCheck check(check_of(CheckKind::http), Health::critical, 0.5, kBegin);
  EXPECT_EQ(check.deadline(), kBegin);
  check.on_start(kBegin);
  EXPECT_EQ(check.deadline(), kNever);
  check.on_result(Health::passing, "", after(1s));
  EXPECT_EQ(check.deadline(), kBegin + 7500ms) << "only the second run is moved";
  check.on_start(kBegin + 7500ms);
  check.run_soon(kBegin + 8s);
  EXPECT_EQ(check.deadline(), kNever);
  check.on_result(Health::passing, "", after(9s));
  EXPECT_EQ(check.deadline(), kBegin + 8s) << "asked for during the run";
  check.on_start(kBegin + 9s);
  check.on_result(Health::passing, "", after(10s));
  EXPECT_EQ(check.deadline(), kBegin + 19s);
}

TEST(Check, a_report_counts_for_its_time_to_live) {
  CheckDefinition definition = check_of(CheckKind::ttl);
  definition.ttl = 30s;
  RunningCheck check(definition, Health::critical, 0, kBegin);
  EXPECT_EQ(check.critical_since(), kBegin);
  check.on_result(Health::passing, "3 jobs", after(10s));
  EXPECT_EQ(check.critical_since(), kNever);
  EXPECT_EQ(check.deadline(), kBegin + 40s);
  EXPECT_FALSE(check.maybe_expire(after(39s)));
  EXPECT_TRUE(check.maybe_expire(after(40s)));
  EXPECT_EQ(check.health(), Health::critical);
  EXPECT_EQ(check.critical_since(), kBegin + 40s);
  EXPECT_EQ(check.output(), "no report for 30s; the last one: 3 jobs");
  EXPECT_EQ(check.deadline(), kNever);
  check.on_result(Health::warning, "", after(50s));
  EXPECT_EQ(check.health(), Health::warning);
}

TEST(Check, a_report_survives_a_restart_for_the_rest_of_its_time) {
  CheckDefinition definition = check_of(CheckKind::ttl);
  definition.ttl = 30s;
  RunningCheck check(definition, Health::critical, 0, kBegin);
  check.restore(Health::passing, "3 jobs", 12s, kBegin);
  EXPECT_EQ(check.health(), Health::passing);
  EXPECT_EQ(check.deadline(), kBegin + 12s);
  check.restore(Health::passing, "3 jobs", 24h, kBegin);
  EXPECT_EQ(check.deadline(), kBegin + 30s) << "the clock was changed meanwhile";
  check.restore(Health::critical, "no report for 30s", 0s, kBegin);
  EXPECT_EQ(check.deadline(), kNever);
  EXPECT_EQ(check.critical_since(), kBegin);
}

TEST(Check, its_output_is_short_and_clean) {
  EXPECT_EQ(clean_output("ok \r\n\n"), "ok");
  EXPECT_EQ(clean_output("\n"), "");
  EXPECT_EQ(clean_output("a\xff"), "a\xef\xbf\xbd");
  EXPECT_EQ(clean_output(std::string(5000, 'x')), std::string(4096, 'x'));
  std::string text(4095, 'x');
  EXPECT_EQ(clean_output(text + "\xc3\xa4 and more"), text) << "no half characters";
  text.pop_back();
  EXPECT_EQ(clean_output(text + "\xc3\xa4 and more"), text + "\xc3\xa4");
}

TEST(CheckAge, a_health_rests_on_the_start_of_the_last_run_that_found_it) {
  const auto at = [](int seconds) { return Time(std::chrono::seconds(seconds)); };
  CheckDefinition definition;
  definition.kind = CheckDefinition::Kind::tcp;
  definition.failures_before_critical = 2;
  RunningCheck check(definition, Health::critical, 0, at(1));
  const auto run = [&](int start, Health found) {
    check.on_start(at(start));
    check.on_result(found, "", {at(start + 5), {}});
    return check.observed_at();
  };
  EXPECT_EQ(run(10, Health::passing), at(10));
  EXPECT_EQ(run(20, Health::critical), at(10));
  EXPECT_EQ(run(30, Health::critical), at(30));
}

TEST(CheckAge, a_run_is_pending_until_its_result_counts_or_a_later_one_confirms_the_health) {
  const auto at = [](int seconds) { return Time(std::chrono::seconds(seconds)); };
  CheckDefinition definition;
  definition.kind = CheckDefinition::Kind::tcp;
  definition.failures_before_critical = 3;
  RunningCheck check(definition, Health::passing, 0, at(1));
  const auto run = [&](int start, Health found) {
    check.on_start(at(start));
    EXPECT_TRUE(check.pending_since());
    check.on_result(found, "", {at(start + 5), {}});
    return check.pending_since();
  };
  EXPECT_EQ(run(10, Health::passing), std::nullopt);
  EXPECT_EQ(run(20, Health::critical), at(20));
  EXPECT_EQ(run(30, Health::critical), at(20));
  EXPECT_EQ(run(40, Health::passing), std::nullopt);
}

}  // namespace
}  // namespace hearsay::agent
