#include <gmock/gmock.h>

#include "hearsay/events.h"
#include "hearsay/state.h"
#include "hearsay/testing.h"

namespace hearsay {
namespace {

using std::chrono::seconds;

std::string status_of(Membership& there, std::string_view name) {
  for (const auto& member : there.members()) {
    if (member.name == name) return name_of(member.status);
  }
  return "unknown";
}

TEST(VirtualCluster, its_members_know_each_other_from_the_start) {
  VirtualCluster cluster({"ada", "bob", "cleo"});
  for (const char* name : {"ada", "bob", "cleo"}) EXPECT_EQ(cluster[name].members().size(), 3u);
}

TEST(VirtualCluster, a_crash_is_found_and_a_restart_too) {
  VirtualCluster cluster({"ada", "bob", "cleo"});
  cluster.crash("cleo");
  EXPECT_TRUE(cluster["cleo"].members().empty());
  cluster.run_for(seconds(30));
  EXPECT_EQ(status_of(cluster["ada"], "cleo"), "failed");
  cluster.start("cleo");
  cluster.start("dan");
  cluster.run_for(seconds(10));
  EXPECT_EQ(status_of(cluster["ada"], "cleo"), "alive");
  EXPECT_EQ(status_of(cluster["cleo"], "dan"), "alive");
}

// No member finds it failed meanwhile, so its status does not show the restart.
TEST(VirtualCluster, a_quick_restart_is_another_life_of_the_member) {
  for (const Family family : {Family::swim, Family::heartbeat}) {
    Config config;
    config.family = family;
    VirtualCluster cluster({"ada", "bob", "cleo"}, config);
    cluster.run_for(seconds(5));
    Membership& ada = cluster["ada"];
    cluster["cleo"].ask(WriteState{{{"load", "0.7", {}, {}}}});
    std::vector<MemberChange::What> heard;
    std::optional<std::uint32_t> told;
    ada.subscribe([&](const MemberList&, const MemberChange* change) {
      if (change == nullptr || change->member.name != "cleo") return;
      heard.push_back(change->what);
      if (change->what == MemberChange::What::restarted) told = ada.member("cleo")->life;
    });
    cluster.run_for(seconds(5));
    const auto before = ada.member("cleo");
    ASSERT_TRUE(before && before->life);
    EXPECT_EQ(before->state("load"), "0.7");
    EXPECT_EQ(before->state("none"), std::nullopt);
    EXPECT_EQ(ada.member("bob")->state("load"), std::nullopt) << "it has published nothing";
    EXPECT_FALSE(ada.member("nobody"));

    cluster.crash("cleo");
    cluster.start("cleo");
    cluster.run_for(seconds(10));
    EXPECT_THAT(heard, ::testing::Contains(MemberChange::What::restarted));
    EXPECT_THAT(heard, ::testing::Not(::testing::Contains(MemberChange::What::failed)));
    EXPECT_GT(told, before->life) << "whoever hears of it sees the new one";
    EXPECT_EQ(ada.member("cleo")->life, told);
    EXPECT_EQ(ada.member("bob")->life, before->life) << "it lives on";
  }
}

TEST(VirtualCluster, a_cut_separates_until_it_is_healed) {
  VirtualCluster cluster({"a", "b", "c", "d"});
  cluster.cut({"a", "b"});
  cluster.run_for(seconds(60));
  EXPECT_EQ(status_of(cluster["a"], "b"), "alive");
  EXPECT_EQ(status_of(cluster["a"], "c"), "failed");
  EXPECT_EQ(status_of(cluster["d"], "b"), "failed");
  cluster.heal();
  cluster.run_for(seconds(120));
  EXPECT_EQ(status_of(cluster["a"], "c"), "alive");
  EXPECT_EQ(status_of(cluster["d"], "b"), "alive");
}

TEST(VirtualCluster, services_are_asked_and_heard_as_with_a_host) {
  VirtualCluster cluster({"ada", "bob"});
  std::vector<std::string> heard;
  const auto stop = cluster["bob"].on<UserEvent>([&](const UserEvent& event) { heard.push_back(event.name); });
  std::uint64_t version = 0;
  cluster["ada"].ask(WriteState{{{"load", "0.7", {}, {}}}},
                     [&](const Result<NodeState>& written) { version = written.value().version; });
  cluster["ada"].ask(FireEvent{"deploy", "v7"});
  EXPECT_EQ(version, 0u) << "callbacks run in run_for only";
  cluster.run_for(seconds(10));
  EXPECT_EQ(version, 1u);
  EXPECT_EQ(cluster["bob"].read(ReadState{"ada"}).value().items.at(0).value, "0.7");
  EXPECT_THAT(heard, ::testing::ElementsAre("deploy"));
  stop();
  cluster["ada"].ask(FireEvent{"deploy", "v8"});
  cluster.run_for(seconds(10));
  EXPECT_EQ(heard.size(), 1u);
}

TEST(VirtualCluster, a_command_can_be_withdrawn_and_says_no_more_than_that) {
  VirtualCluster cluster({"ada", "bob"});
  cluster["ada"].ask(WriteState{{{"load", "0.7", {}, {}}}});
  int parts = 0;
  Errc end{};
  const auto withdraw = cluster["ada"].ask(
      WatchState{0, {false, 3}}, [&](const Result<StateHolders>& result) { end = result.error().code; },
      [&](const StateHolders&) { ++parts; });
  cluster.run_for(seconds(1));
  EXPECT_EQ(end, Errc{});
  withdraw();
  withdraw();  // nothing happens
  cluster.run_for(seconds(1));
  EXPECT_EQ(end, Errc::wrong_state);
  EXPECT_EQ(parts, 0);
}

TEST(VirtualCluster, a_subscription_begins_with_the_members_and_goes_on_with_changes) {
  VirtualCluster cluster({"ada", "bob"});
  std::vector<std::string> seen;
  const auto end = cluster["ada"].subscribe([&](const MemberList& members, const MemberChange* change) {
    seen.push_back(std::to_string(members.size()) + (change == nullptr ? "" : " " + change->member.name));
  });
  cluster.start("cleo");
  cluster.run_for(seconds(10));
  end();
  cluster["bob"].change_tags({{"role", "db"}}, {});
  cluster.run_for(seconds(10));
  EXPECT_THAT(seen, ::testing::ElementsAre("2", "3 cleo"));
  EXPECT_EQ(cluster["ada"].members()[1].tags, (Tags{{"role", "db"}}));
}

TEST(VirtualCluster, callbacks_may_give_commands_and_crash_their_own_member) {
  VirtualCluster cluster({"ada", "bob"});
  int heard = 0;
  cluster["bob"].on<UserEvent>([&](const UserEvent&) {
    ++heard;
    cluster["ada"].leave([&](const auto&) { cluster.crash("ada"); });
  });
  cluster["bob"].on<UserEvent>([&](const UserEvent&) { cluster.crash("bob"); });
  cluster["bob"].on<UserEvent>([&](const UserEvent&) { ++heard; });
  cluster["ada"].ask(FireEvent{"end", ""});
  cluster.run_for(seconds(30));
  EXPECT_EQ(heard, 1) << "its process was gone before the last one";
  EXPECT_TRUE(cluster["ada"].members().empty());
  Errc refused{};
  cluster["bob"].change_tags({}, {}, [&](const auto& end) { refused = end.error().code; });
  cluster.run_for({});
  EXPECT_EQ(refused, Errc::wrong_state);
}

TEST(VirtualCluster, the_same_seed_gives_the_same_run) {
  const auto run = [](std::uint64_t seed) {
    VirtualCluster cluster({"a", "b", "c", "d"}, {}, seed);
    std::string told;
    cluster["a"].on_notice([&](const Notice& notice) {
      told += std::to_string(notice.at.steady.time_since_epoch().count()) + describe(notice) + "\n";
    });
    cluster.crash("c");
    cluster.run_for(seconds(30));
    return told;
  };
  EXPECT_EQ(run(1), run(1));
  EXPECT_NE(run(1), run(2));
}

TEST(VirtualCluster, slips_are_named) {
  VirtualCluster cluster({"ada"});
  EXPECT_THROW(cluster["bob"], NoValue);
  EXPECT_THROW(cluster.start("ada"), NoValue);
  EXPECT_THROW(cluster.start(""), NoValue);
  EXPECT_EQ(cluster["ada"].members().size(), 1u) << "nothing has changed";
}

}  // namespace
}  // namespace hearsay
