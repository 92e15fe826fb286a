// Whole nodes change their keys, in both protocols, while members are away and other commands run.
#include <gmock/gmock.h>

#include "hearsay/keys.h"
#include "hearsay/node.h"
#include "support/link.h"
#include "support/openssl_aead.h"

namespace hearsay {
namespace {

class KeyRotationTest : public testing::TestWithParam<Family> {
 protected:
  using Keyring = std::vector<Bytes>;

  Config config_with(Keyring keys) const {
    Config config;
    config.family = GetParam();
    config.crypto.keys = std::move(keys);
    config.crypto.save_keys = true;
    config.contact.seeds = {"10.0.0.1"};
    return config;
  }
  void start(const Keyring& keys) {
    for (std::uint8_t last = 1; last <= 3; ++last)
      link.add(config_with(keys), last, {.aead = &aead, .nonces = &nonces});
    pass(10);
  }
  void restart(std::size_t number, const Keyring& keys, std::span<const FormerMember> former = {}) {
    Config config = config_with(keys);
    config.first_incarnation = {100};
    link.revive(number, config, {.aead = &aead, .nonces = &nonces, .former = former});
  }
  void pass(int count) { link.pass(std::chrono::seconds(count)); }
  void rotate(std::size_t number, const Bytes& key, bool force = false) {
    link.command(number, Ask(CommandId{9}, RotateKeys{key, force}));
  }
  // How the last command of this node ended: "done", or the cause of its error.
  std::string end_of(std::size_t number) {
    std::string end = "running";
    for (const Notice& notice : link.notices(number)) {
      const auto* done = notice.as<CommandDone>();
      if (done != nullptr && done->id == CommandId{9}) end = done->error ? done->error->cause : "done";
    }
    return end;
  }
  KeyFigures figures(std::size_t number) { return link.node(number).info().of<KeyFigures>(); }
  bool all_have_only(const Bytes& key) {
    const std::vector<std::string> only{key_fingerprint(key)};
    return figures(0).held == only && figures(1).held == only && figures(2).held == only;
  }
  bool all_read_each_other() {
    for (std::size_t pair = 0; pair < 9; ++pair) {
      if (std::ranges::count(figures(pair / 3).held, figures(pair % 3).held.front()) == 0) return false;
    }
    return true;
  }

  const Bytes old_key = tests::counting_key(32, 1);
  const Bytes new_key = tests::counting_key(32, 2);
  tests::OpensslAead aead;
  tests::CountingNonces nonces;
  tests::Link link;
};
INSTANTIATE_TEST_SUITE_P(Families, KeyRotationTest, testing::Values(Family::swim, Family::heartbeat),
                         [](const auto& family) { return std::string(name_of(family.param)); });

TEST_P(KeyRotationTest, a_rotation_leaves_one_key) {
  start({old_key});
  rotate(1, new_key);
  pass(30);
  EXPECT_EQ(end_of(1), "done");
  EXPECT_TRUE(all_have_only(new_key));
  EXPECT_FALSE(figures(0).rotation_unfinished);
}

TEST_P(KeyRotationTest, a_failed_member_stops_it_until_it_is_pruned) {
  start({old_key});
  link.kill(2);
  pass(60);
  rotate(0, new_key);
  pass(30);
  EXPECT_THAT(end_of(0), testing::HasSubstr("n3 (it has failed)"));
  EXPECT_TRUE(all_have_only(old_key));
  link.command(0, ForceLeave{CommandId{2}, "n3", true});
  pass(10);
  rotate(0, new_key);
  pass(30);
  EXPECT_EQ(end_of(0), "done");
}

TEST_P(KeyRotationTest, a_member_that_failed_before_this_node_restarted_stops_it) {
  start({old_key});
  link.kill(2);
  pass(300);
  link.kill(1);
  restart(1, {old_key});
  pass(10);
  rotate(1, new_key);
  pass(30);
  EXPECT_THAT(end_of(1), testing::HasSubstr("n3 (it "));
  EXPECT_TRUE(all_have_only(old_key));
}

TEST_P(KeyRotationTest, a_forced_one_names_the_absent_before_it_changes_anything) {
  start({old_key});
  link.kill(2);
  pass(60);
  rotate(0, new_key, true);
  pass(30);
  EXPECT_EQ(end_of(0), "done");
  const auto first = std::ranges::find_if(link.notices(0), [](const Notice& notice) {
    return notice.as<MembersLeftOut>() != nullptr || notice.as<KeysChanged>() != nullptr;
  });
  ASSERT_NE(first, link.notices(0).end());
  EXPECT_THAT(describe(*first), testing::HasSubstr("may lock out n3 (it has failed)"));
}

TEST_P(KeyRotationTest, after_a_power_cut_it_waits_for_the_members_of_the_data_directory) {
  start({old_key});
  const std::vector<FormerMember> former{{"n2", *parse_address("10.0.0.2:7946", 0)},
                                         {"n3", *parse_address("10.0.0.3:7946", 0)}};
  for (std::size_t i = 0; i < 3; ++i) link.kill(i);
  restart(0, {old_key}, former);
  rotate(0, new_key);
  pass(10);
  EXPECT_TRUE(all_have_only(old_key));
  restart(1, {old_key});
  restart(2, {old_key});
  pass(40);
  EXPECT_EQ(end_of(0), "done");
  EXPECT_TRUE(all_have_only(new_key));
}

TEST_P(KeyRotationTest, a_node_that_has_not_reached_its_seeds_does_not_lock_itself_out) {
  start({old_key});
  link.kill(1);
  link.cut(1);
  restart(1, {old_key});
  rotate(1, new_key);
  EXPECT_THAT(end_of(1), testing::HasSubstr("has not reached its cluster"));
}

TEST_P(KeyRotationTest, of_use_and_remove_of_one_key_only_one_happens) {
  start({old_key, new_key});
  link.command(0, ManageKeys{CommandId{9}, KeyAction::use, new_key});
  link.command(1, ManageKeys{CommandId{9}, KeyAction::remove, new_key});
  for (int i = 0; i < 300; ++i) {
    link.pass(std::chrono::milliseconds(100));
    ASSERT_TRUE(all_read_each_other());
  }
  EXPECT_NE(end_of(0) == "done", end_of(1) == "done");
}

TEST_P(KeyRotationTest, of_two_rotations_at_once_one_wins) {
  start({old_key});
  rotate(2, tests::counting_key(32, 3));
  rotate(0, new_key);
  pass(30);
  EXPECT_THAT((std::vector{end_of(0), end_of(2)}),
              testing::UnorderedElementsAre("done", testing::HasSubstr("is changing the keys")));
  EXPECT_TRUE(all_have_only(end_of(0) == "done" ? new_key : tests::counting_key(32, 3)));
}

TEST_P(KeyRotationTest, an_interrupted_one_shows_and_another_member_finishes_it) {
  start({old_key});
  rotate(0, new_key);
  for (int i = 0; i < 3000 && figures(0).held.front() != key_fingerprint(new_key); ++i)
    link.pass(std::chrono::milliseconds(10));
  link.command(0, Withdraw{CommandId{2}, CommandId{9}});
  pass(10);
  EXPECT_EQ(end_of(0), "it was withdrawn");
  EXPECT_TRUE(figures(1).rotation_unfinished);
  EXPECT_TRUE(all_read_each_other());
  rotate(2, new_key);
  pass(30);
  EXPECT_TRUE(all_have_only(new_key));
}

}  // namespace
}  // namespace hearsay
