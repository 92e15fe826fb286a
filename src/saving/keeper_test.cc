// Which peers a node saves, and which of them it looks for at its next start.
#include "saving/keeper.h"

#include "support/link.h"

namespace hearsay::saving {
namespace {

TEST(SavedPeers, members_that_are_up_come_before_any_number_of_failed_ones) {
  std::vector<FormerMember> workers;
  for (int i = 0; i < 300; ++i)
    workers.push_back({"app" + std::to_string(i), parse_address("10.0.1.1:" + std::to_string(8000 + i)).value()});
  tests::Link link;
  link.add({}, 1, {.former = workers});
  link.pass(std::chrono::seconds(31));
  link.add({}, 2);
  link.join(1, 1);
  ASSERT_EQ(link.status(0, "app7"), "failed");

  Config config;
  config.name = "n1";
  const auto saved = Keeper(std::nullopt, config, true, base::Rng(1)).take(link.steady, link.node(0));
  ASSERT_TRUE(saved);
  EXPECT_EQ(saved->peers.size(), kSavedPeersMax);
  EXPECT_EQ(Keeper(saved, config, true, base::Rng(1)).contacts().front(), "n2/10.0.0.2:7946");
}

TEST(SavedPeers, the_first_one_is_saved_at_once) {
  tests::Link link;
  Config config;
  config.name = "n1";
  Keeper keeper(std::nullopt, config, true, base::Rng(1));
  link.add(config, 1);
  const auto delay_after_join_of = [&](std::uint8_t last) {
    link.notices(0).clear();
    link.join(link.add({}, last), 1);
    for (const Notice& notice : link.notices(0)) keeper.on_notice(link.steady, notice);
    const Duration delay = keeper.next_deadline() - link.steady;
    EXPECT_TRUE(keeper.take(link.steady, link.node(0)));
    return delay;
  };
  EXPECT_EQ(delay_after_join_of(2), Duration{});
  EXPECT_EQ(delay_after_join_of(3), std::chrono::seconds(1));
}

TEST(SavedParticipants, a_large_prefix_does_not_push_out_a_small_one) {
  tests::Link link;
  Config config;
  config.name = "n1";
  link.add(config, 1);
  std::vector<RolloutParticipant> all{{"db/", "zebra", WallTime::max()}};
  for (int i = 0; i < 3000; ++i) all.push_back({"web/", "w" + std::to_string(i), WallTime::max()});
  link.command(0, Ask(CommandId{}, ResumeRolloutParticipants{all}));
  const auto saved = Keeper(std::nullopt, config, true, base::Rng(1)).take(link.steady, link.node(0));
  ASSERT_TRUE(saved);
  EXPECT_EQ(saved->participants.size(), kSavedParticipantsMax);
  EXPECT_EQ(std::ranges::count(saved->participants, "db/", &RolloutParticipant::prefix), 1);
}

}  // namespace
}  // namespace hearsay::saving
