// A member loses a permission while it uses it.
#include <gtest/gtest.h>

#include <set>

#include "hearsay/kv.h"
#include "hearsay/rollouts.h"
#include "services/identity/narrowing.h"
#include "sim/tests/theft/identity_cluster.h"

namespace hearsay::narrowing_test {

using namespace std::chrono_literals;
using sim::Place;

// n0 is the admitter. n1 and n2 may write two prefixes, and have slow disks.
class NarrowedWriter : public sim::IdentityCluster {
 protected:
  static constexpr Place kWriter = 1;
  static constexpr std::uint64_t kWrites = 200;
  static constexpr std::uint64_t kFirstCommand = 1000;

  void SetUp() override {
    found();
    settings.kv.keep = settings.kv.handles_save_kv = true;
    for (const char* name : {"n1", "n2"}) add(ask(0, Invite{name, {"both", {"kv:lost/*", "kv:kept/*"}}}).text);
    cluster.run_for(10s);
  }
  // Gives the command in the middle of a stream of writes to both prefixes.
  template <class Command>
  void write_during(Place place, Command command) {
    write_around([&] { cluster.command(place, Ask(CommandId{}, command)); });
  }
  void write_around(const std::function<void()>& action) {
    for (std::uint64_t number = 0; number < kWrites; ++number) {
      if (number == kWrites / 4) action();
      cluster.command(kWriter, Ask(CommandId{kFirstCommand + number}, WriteKv{{key_of(number), "1"}}));
      cluster.run_for(2ms);
    }
    cluster.run_for(60s);
    for (const std::string& key : acknowledged)
      EXPECT_TRUE(cluster.node(0).read(ReadKv{key}) && cluster.node(2).read(ReadKv{key})) << key;
  }
  std::size_t acknowledged_under(const char* prefix) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(acknowledged, [&](const auto& key) { return key.starts_with(prefix); }));
  }
  static std::string key_of(std::uint64_t number) {
    return (number % 2 == 0 ? "lost/" : "kept/") + std::to_string(number);
  }

  std::set<std::string> acknowledged;

 private:
  void on_notice(Place /*place*/, const Notice& notice) override {
    const auto* done = notice.as<CommandDone>();
    if (done == nullptr || done->id.value < kFirstCommand) return;
    EXPECT_TRUE(!done->error || done->error->is_forbidden);
    if (!done->error) acknowledged.insert(key_of(done->id.value - kFirstCommand));
  }
  void save(Place, const SaveKeys&) override {}
  void save(Place place, const SaveKv& save) override {
    cluster.later(place, 30ms, [this, place, number = save.what->number] {
      cluster.command(place, Ask(CommandId{}, KvKept{number}));
    });
  }
};

TEST_P(NarrowedWriter, loses_no_acknowledged_write_and_keeps_writing_its_other_keys) {
  write_during(0, Certify{"n1", {"one", {"kv:kept/*"}}});
  EXPECT_GT(acknowledged_under("lost/"), 0u);
  EXPECT_LT(acknowledged_under("lost/"), kWrites / 2);
  EXPECT_EQ(acknowledged_under("kept/"), kWrites / 2);
  ask(0, Certify{"n1"});
  EXPECT_FALSE(attempt(kWriter, WriteKv{{"lost/again", "1"}}).error);
}

TEST_P(NarrowedWriter, loses_no_acknowledged_write_when_it_is_revoked) {
  write_during(0, Revoke{"n1"});
  EXPECT_GT(acknowledged.size(), 0u);
  EXPECT_EQ(valid_at(2), "n0n2");
}

TEST_P(NarrowedWriter, loses_no_acknowledged_write_behind_the_revocation_of_a_member_that_hangs) {
  constexpr Place kHung = 3;
  add(ask(0, Invite{"n3", {"both", {"kv:lost/*"}}}).text);
  cluster.run_for(10s);
  cluster.power_off(kHung);
  cluster.command(0, Ask(CommandId{}, Revoke{"n3"}));
  cluster.command(0, Ask(CommandId{}, Revoke{"n1"}));
  cluster.run_for(services::identity::kFetchBeforeNarrowingMax - 100ms);
  write_around([] {});
  EXPECT_GT(acknowledged.size(), 0u);
  EXPECT_EQ(valid_at(2), "n0n2");
}

TEST_P(NarrowedWriter, obeys_a_limited_member_that_has_the_signature_of_an_owner_but_only_once) {
  const Certify narrower = signed_by_owner(2, Certify{.member = "n1", .role = {"one", {"kv:kept/*"}}, .nonce = 7});
  write_during(2, narrower);
  EXPECT_LT(acknowledged_under("lost/"), kWrites / 2);
  ask(0, Certify{"n1"});
  acknowledged.clear();
  write_during(2, narrower);
  EXPECT_EQ(acknowledged.size(), kWrites);
}

TEST_P(NarrowedWriter, loses_no_acknowledged_write_when_the_owner_brings_no_nonce) {
  write_during(2, signed_by_owner(2, Certify{"n1", {"one", {"kv:kept/*"}}}));
  EXPECT_LT(acknowledged_under("lost/"), kWrites / 2);
}

TEST_P(NarrowedWriter, loses_no_acknowledged_write_when_another_member_has_the_nonce) {
  write_during(2, signed_by_owner(0, Certify{"n1", {"one", {"kv:kept/*"}}}));
  EXPECT_LT(acknowledged_under("lost/"), kWrites / 2);
}

TEST_P(NarrowedWriter, loses_no_acknowledged_write_when_an_owner_revokes_it_at_a_limited_member) {
  write_during(2, signed_by_owner(2, Revoke{"n1"}));
  EXPECT_EQ(valid_at(0), "n0n2");
}

TEST_P(NarrowedWriter, is_not_stopped_by_a_limited_member) {
  write_during(2, Revoke{"n1"});
  EXPECT_EQ(acknowledged.size(), kWrites);
}

TEST_P(NarrowedWriter, writes_again_when_the_command_is_refused) {
  write_during(0, Revoke{"n1", {base::to_base64(crypto.signing_key(sim::kToyOwner)), Bytes(64, 1)}});
  EXPECT_TRUE(acknowledged.contains(key_of(kWrites - 1)));
}

// n0 is the admitter, and n1 to n5 apply "web/" in stages.
class NarrowedInRollout : public sim::IdentityCluster {
 protected:
  static constexpr CommandId kStep{1000};

  void SetUp() override {
    found();
    ask(0, WriteKv{{"web/conf", "1"}});
    for (Place place = 1; place <= 5; ++place) {
      add(ask(0, Invite{sim::name_of(place), {"web", {"rollout:web/"}}}).text);
      steps_[place] = {.prefix = "web/", .stages = "1,50%", .soak = 5s};
    }
    cluster.run_for(10s);
    run_syncs(10s);
    ASSERT_EQ(status().state, Rollout::State::done);
  }
  void run_syncs(Duration duration) {
    for (; duration > 0s; duration -= 500ms) {
      for (const auto& [place, step] : steps_) {
        if (cluster.is_up(place)) cluster.command(place, Ask(kStep, step));
      }
      cluster.run_for(500ms);
    }
  }
  Rollout status() { return ask(0, ListRollouts{}).at(0); }
  void bar(Place place) { ask(0, Certify{sim::name_of(place), {"other", {"rollout:other/"}}}); }
  // Returns the member of the first stage, once it has the version.
  Place begin_rollout() {
    ask(0, WriteKv{{"web/conf", "2"}});
    run_syncs(5s);
    const Rollout::Member first = status().members.at(0);
    EXPECT_EQ(first.status, Rollout::MemberState::soaking);
    return std::stoul(first.name.substr(1));
  }

 private:
  void on_notice(Place place, const Notice& notice) override {
    const auto* done = notice.as<CommandDone>();
    if (done == nullptr || done->id != kStep || done->error) return;
    const RolloutTask task = answer_in<StepRollout>(done->answer);
    steps_[place].memory = task.memory;
    if (!task.id.empty()) steps_[place].done = task.id;
  }

  std::map<Place, StepRollout> steps_;
};

TEST_P(NarrowedInRollout, members_without_the_permission_no_longer_count) {
  for (Place place = 1; place <= 3; ++place) bar(place);
  begin_rollout();
  run_syncs(30s);
  EXPECT_EQ(status().state, Rollout::State::done) << status().line();
}

TEST_P(NarrowedInRollout, the_next_member_takes_the_place_of_one_that_loses_it_during_its_turn) {
  bar(begin_rollout());
  run_syncs(60s);
  EXPECT_EQ(status().state, Rollout::State::done) << status().line();
}

TEST_P(NarrowedInRollout, a_member_that_gets_it_back_halts_nothing_and_catches_up) {
  const Place first = begin_rollout();
  bar(first);
  run_syncs(17s);
  ask(0, Certify{sim::name_of(first)});
  run_syncs(60s);
  const Rollout end = status();
  EXPECT_EQ(end.state, Rollout::State::done) << end.line();
  EXPECT_EQ(std::ranges::count(end.members, Rollout::MemberState::passed, &Rollout::Member::status), 5);
}

TEST_P(NarrowedInRollout, a_member_that_has_just_died_of_the_version_halts_it_all_the_same) {
  const Place first = begin_rollout();
  cluster.power_off(first);
  bar(first);
  run_syncs(60s);
  EXPECT_EQ(status().state, Rollout::State::halted) << status().line();
}

INSTANTIATE_TEST_SUITE_P(Seeds, NarrowedWriter, testing::Values(1, 2, 3));
INSTANTIATE_TEST_SUITE_P(Seeds, NarrowedInRollout, testing::Values(1, 2, 3));

}  // namespace hearsay::narrowing_test
