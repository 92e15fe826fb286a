// A member may be forgotten at any moment, for any reason, and another one may get its row. No node stops for that,
// and every command that was open ends.
#include <gtest/gtest.h>

#include <set>

#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/node.h"
#include "hearsay/queries.h"
#include "hearsay/state.h"
#include "support/link.h"

namespace hearsay::engine {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

enum class ForgottenBy : std::uint8_t { own_prune, others_prune, reaping, admission };

// Opens commands on n1 that wait for n4, which has just become silent. Returns their numbers.
std::set<std::uint64_t> open_commands(tests::Link& link) {
  std::set<std::uint64_t> open;
  const auto next = [&] { return CommandId{*open.insert(100 + open.size()).first}; };
  Query slow{"slow"};
  slow.timeout = seconds(20);
  link.command(0, Ask(next(), slow));
  slow.nodes = {"n2", "n4"};
  link.command(0, Ask(next(), slow));
  link.command(0, Ask(next(), FireEvent{"deploy"}));
  link.command(0, Ask(next(), WriteState{{{"load", "1", {}, {}}}}));
  link.command(0, Ask(next(), WatchState{}));
  link.command(0, Ask(next(), CompareKv{}));
  link.command(0, Ask(next(), RepairKv{"n4"}));
  link.command(0, Why{next(), "n4"});
  link.command(0, Join{next(), {"n4/10.0.0.4"}});
  return open;
}

void forget_n4(tests::Link& link, Config config, ForgottenBy how) {
  if (how == ForgottenBy::admission) {
    config.admission.rules.emplace_back().name = "n4";
    config.admission.rules.back().admit = false;
    link.command(0, Reconfigure{CommandId{2}, config});
  } else if (how != ForgottenBy::reaping) {
    link.command(how == ForgottenBy::own_prune ? 0 : 1, ForceLeave{CommandId{2}, "n4", true});
  }
}

void forget_after(Config config, ForgottenBy how, Duration delay) {
  tests::Link link;
  if (how == ForgottenBy::reaping) config.serf.forget_after = seconds(1) + delay;
  for (std::uint8_t last = 1; last <= 4; ++last) link.add(config, last);
  for (std::size_t number = 1; number < 4; ++number) link.join(number, 1);
  link.pass(seconds(4));
  link.silence(3);
  auto open = open_commands(link);
  link.pass(delay / 2);
  link.kill(3);
  link.mend(3);
  link.pass(delay / 2);
  forget_n4(link, config, how);
  link.join(link.add(config, 5), 1);
  link.pass(seconds(25));
  for (std::size_t number = 0; number < 3; ++number) ASSERT_FALSE(link.node(number).info().defunct);
  for (const Notice& notice : link.notices(0)) {
    if (const auto* done = notice.as<CommandDone>()) open.erase(done->id.value);
  }
  EXPECT_EQ(open, std::set<std::uint64_t>());
}

class ForgettingTest : public testing::TestWithParam<Family> {};

TEST_P(ForgettingTest, a_member_may_be_forgotten_at_every_moment_of_every_command) {
  Config config = Config::of(Profile::local);
  config.family = GetParam();
  for (const auto how :
       {ForgottenBy::own_prune, ForgottenBy::others_prune, ForgottenBy::reaping, ForgottenBy::admission}) {
    for (milliseconds delay{0}; delay < seconds(12); delay += milliseconds(50) + delay / 2) {
      SCOPED_TRACE("way " + std::to_string(static_cast<int>(how)) + ", ms " + std::to_string(delay.count()));
      forget_after(config, how, delay);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Families, ForgettingTest, testing::Values(Family::swim, Family::heartbeat),
                         [](const auto& tested) { return std::string(name_of(tested.param)); });

TEST(Sweep, members_that_have_ended_before_anybody_watched_them_are_found_within_seconds) {
  tests::Link link;
  link.add({}, 1);
  link.add({}, 2);
  link.join(1, 1);
  link.pass(std::chrono::seconds(10));
  for (std::uint8_t last = 3; last < 203; ++last) {
    const std::size_t job = link.add({}, last);
    link.join(job, 1);
    link.kill(job);
  }
  link.pass(std::chrono::seconds(40));
  EXPECT_EQ(link.node(0).info().members[static_cast<std::size_t>(Status::alive)], 2u);
}

}  // namespace
}  // namespace hearsay::engine
