// The services in a cluster whose zones b and c reach only the hub a.
#include "hearsay/zones.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "hearsay/aggregates.h"
#include "hearsay/catalogue.h"
#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/leader.h"
#include "hearsay/queries.h"
#include "hearsay/ring.h"
#include "hearsay/testing.h"

namespace hearsay {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;

struct HubAndSpokes : testing::Test {
  HubAndSpokes() {
    for (const char* zone : {"a", "b", "c"}) {
      for (const auto& name : in(zone)) cluster.start_in(zone, name);
    }
    heal();
    cluster.run_for(20s);
  }
  static std::vector<std::string> in(const std::string& zone) {
    return {zone + "1", zone + "2", zone + "3", zone + "4", zone + "5"};
  }
  void heal() {
    cluster.heal();
    cluster.cut_between(in("b"), in("c"));
  }
  ZoneInfo zone_at(const std::string& member, const std::string& name) {
    const auto all = cluster[member].read(ReadZones{});
    const auto found = std::ranges::find(all, name, &ZoneInfo::name);
    return found == all.end() ? ZoneInfo{} : *found;
  }
  template <class Command>
  typename Command::Answer answer(const std::string& member, Command command, Duration within = 3s) {
    const auto end = std::make_shared<std::optional<typename Command::Answer>>();
    cluster[member].ask(std::move(command),
                        [end](const Result<typename Command::Answer>& got) { *end = got.value(); });
    cluster.run_for(within);
    return end->value();
  }
  std::string web_near(const std::string& member) {
    std::string all;
    for (const auto& instance : cluster[member].read(FindInstances{"web", Health::warning, {}, "self"}))
      all += instance.member;
    return all;
  }
  std::vector<std::string> lines;
  VirtualCluster cluster{std::vector<std::string>()};
};

TEST_F(HubAndSpokes, each_member_knows_the_way_to_each_zone) {
  for (const auto& name : in("c")) {
    EXPECT_EQ(cluster[name].members().size(), 15u);
    EXPECT_EQ(zone_at(name, "a").state, ZoneInfo::State::direct);
    EXPECT_EQ(zone_at(name, "b").state, ZoneInfo::State::relayed);
    EXPECT_EQ(zone_at(name, "b").through, "a");
    EXPECT_EQ(zone_at(name, "b").gateways, zone_at("b1", "b").gateways);
  }
}

TEST_F(HubAndSpokes, small_and_large_events_and_writes_reach_the_other_spoke) {
  for (const std::size_t bytes : {10u, 8000u}) {
    const auto fired = answer("b1", FireEvent{"deploy", std::string(bytes, 'x')}, 10ms);
    EXPECT_EQ(answer("b1", WatchEvent{fired.time}).answered, 15u) << bytes;
    const auto version = answer("b1", WriteKv{{"key", std::string(bytes, 'x')}}, 100ms);
    EXPECT_EQ(answer("b1", FindKvHolders{version}, 5s).answered, 15u) << bytes;
  }
}

TEST_F(HubAndSpokes, members_of_the_other_spoke_answer_queries) {
  EXPECT_EQ(answer("b1", Query{"load"}).quiet, 15u);
  EXPECT_EQ(answer("b1", Query{"load", "", in("c")}, 100ms).quiet, 5u);
}

TEST_F(HubAndSpokes, a_tally_counts_all_zones) {
  for (const char* name : {"a1", "b2", "c3"}) cluster[name].ask(WriteState{{"load", "2"}});
  EXPECT_EQ(answer("b1", Tally{{"load"}}, 30s).sum.value, 6);
}

TEST_F(HubAndSpokes, a_zone_that_is_cut_off_keeps_its_members_and_loses_its_services_and_leaders) {
  for (const char* name : {"a1", "b1", "c1"}) cluster[name].ask(RegisterService{{.service = "web", .port = 80}});
  cluster["b1"].ask(TakeLead{"db", 1, "b1:1"});
  cluster["c2"].on<ZoneChanged>([&](const ZoneChanged& changed) { lines.push_back(changed.line()); });
  cluster["c2"].on<MemberChange>([&](const MemberChange& change) { lines.push_back(change.member.name); });
  cluster.run_for(3s);
  EXPECT_EQ(web_near("c2"), "c1a1b1");
  cluster.cut(in("b"));
  cluster.run_for(10s);
  for (const Member& member : cluster["c2"].members()) {
    EXPECT_EQ(member.status, Status::alive);
    EXPECT_EQ(member.unreachable_since.has_value(), member.zone == "b");
  }
  EXPECT_EQ(web_near("c2"), "c1a1");
  EXPECT_FALSE(cluster["c2"].read(ReadLeader{"db"}).value().leads());
  const auto version = answer("c2", WriteKv{{"key", "1"}});
  EXPECT_EQ(answer("c2", FindKvHolders{version}, 11s).silent, in("b"));
  heal();
  cluster.run_for(4s);
  EXPECT_EQ(web_near("c2"), "c1a1b1");
  EXPECT_TRUE(cluster["c2"].read(ReadLeader{"db"}).value().leads());
  EXPECT_THAT(lines, ElementsAre(HasSubstr("5 members as last known"), HasSubstr("zone b is back")));
}

TEST_F(HubAndSpokes, all_gateways_of_the_hub_are_replaced_without_a_cut) {
  cluster["c2"].on<ZoneChanged>([&](const ZoneChanged& changed) { lines.push_back(changed.line()); });
  for (const auto& name : zone_at("c2", "a").gateways) cluster.crash(name);
  cluster.run_for(30s);
  EXPECT_EQ(zone_at("c2", "a").gateways.size(), 2u);
  EXPECT_EQ(zone_at("c2", "b").state, ZoneInfo::State::relayed);
  EXPECT_THAT(lines, ElementsAre());
}

TEST_F(HubAndSpokes, a_member_that_was_isolated_does_not_take_its_zone_with_it) {
  const std::string gateway = zone_at("b1", "b").gateways.at(0);
  cluster["a1"].on<MemberChange>([&](const MemberChange& change) {
    if (change.what == MemberChange::What::failed) lines.push_back(change.member.name);
  });
  cluster.cut({gateway});
  cluster.run_for(5min);
  heal();
  cluster.run_for(30s);
  EXPECT_THAT(lines, ElementsAre(gateway));
  EXPECT_EQ(zone_at("c1", "b").members, 5u);
}

TEST_F(HubAndSpokes, a_name_in_another_case_and_a_single_member_are_warned_of_once) {
  cluster["a1"].on<Warning>([&](const Warning& warning) { lines.push_back(warning.text); });
  cluster.start_in("B", "typo");
  cluster.run_for(2min);
  EXPECT_THAT(lines, ElementsAre(HasSubstr("B and b differ only by case"), HasSubstr("typo is alone in zone B")));
}

TEST_F(HubAndSpokes, tags_do_not_change_the_zone) {
  cluster["a1"].change_tags({{"zone", "b"}}, {},
                            [&](const auto& end) { lines.push_back(end ? "" : end.error().cause); });
  cluster["a1"].change_tags({{"role", "web"}}, {"zone"});
  cluster.run_for(2s);
  EXPECT_THAT(lines, ElementsAre(HasSubstr("this node's zone")));
  EXPECT_EQ(cluster["c1"].members().begin()->tags, (Tags{{"role", "web"}, {"zone", "a"}}));
}

TEST_F(HubAndSpokes, the_first_member_of_a_lost_zone_does_not_bring_the_others_back_to_life) {
  for (const auto& name : in("b")) cluster[name].ask(RegisterService{{.service = "web", .port = 80}});
  cluster["b3"].ask(TakeLead{"db", 1, "b3:1"});
  cluster.run_for(3s);
  for (const auto& name : in("b")) cluster.crash(name);
  cluster.run_for(1min);
  cluster.start("b1");
  for (int step = 0; step < 120; ++step) {
    cluster.run_for(50ms);
    for (const char* observer : {"a4", "c2"}) {
      ASSERT_THAT(web_near(observer), testing::AnyOf("", "b1")) << observer << " " << step;
      ASSERT_FALSE(cluster[observer].read(ReadLeader{"db"}).value().leads()) << observer << " " << step;
    }
  }
  EXPECT_EQ(zone_at("c2", "b").state, ZoneInfo::State::relayed);
  EXPECT_EQ(zone_at("c2", "b").failed, 4u);
}

TEST_F(HubAndSpokes, members_of_a_zone_that_meet_through_another_one_do_not_call_each_other_failed) {
  for (const auto& name : in("b")) cluster.crash(name);
  cluster.run_for(1min);
  cluster["a1"].on<MemberChange>([&](const MemberChange& change) {
    if (change.what == MemberChange::What::failed) lines.push_back(change.member.name);
  });
  for (const auto& name : in("b")) {
    cluster.start(name);
    cluster.run_for(400ms);
  }
  cluster.run_for(10s);
  EXPECT_THAT(lines, ElementsAre());
  EXPECT_EQ(zone_at("c2", "b").members, 5u);
}

TEST_F(HubAndSpokes, a_member_stands_in_for_gateways_that_have_lost_their_line) {
  for (const auto& name : in("b")) {
    cluster[name].on<ZoneChanged>([&](const ZoneChanged& changed) { lines.push_back(changed.line()); });
    cluster[name].on<Warning>([&](const Warning& warning) { lines.push_back(warning.text); });
  }
  const auto gateways = zone_at("b1", "b").gateways;
  cluster.cut_between(gateways, in("a"));
  cluster.run_for(1min);
  EXPECT_THAT(lines, testing::AllOf(testing::Not(testing::IsEmpty()), testing::Each(HasSubstr("stands in"))));
  for (const auto& name : in("b")) EXPECT_EQ(zone_at(name, "c").state, ZoneInfo::State::relayed) << name;
  const auto fired = answer(gateways[0], FireEvent{"deploy", ""}, 10ms);
  EXPECT_EQ(answer(gateways[0], WatchEvent{fired.time}).answered, 15u);
  EXPECT_EQ(answer("c1", Query{"load"}).quiet, 15u);
}

TEST_F(HubAndSpokes, restarts_in_other_zones_are_noticed_once_also_during_a_cut) {
  cluster["c2"].on<MemberChange>(
      [&](const MemberChange& change) { lines.push_back(change.member.name + " " + name_of(change.what)); });
  const auto restart = [&](const char* name) {
    cluster.crash(name);
    cluster.start(name);
    cluster.run_for(20s);
  };
  const auto life = cluster["c2"].member("b2")->life;
  restart("b1");
  cluster.cut(in("b"));
  restart("b2");
  heal();
  cluster.run_for(10s);
  restart("c3");
  EXPECT_THAT(lines, ElementsAre("b1 restarted", "b2 restarted", "c3 restarted"));
  EXPECT_NE(cluster["c2"].member("b2")->life, life);
}

TEST_F(HubAndSpokes, a_whole_zone_that_restarted_during_a_cut_has_new_lives_and_no_leader_soon_after_it) {
  cluster["b3"].ask(TakeLead{"db", 1, "b3:1"});
  cluster.run_for(3s);
  cluster.cut(in("b"));
  for (const auto& name : in("b")) cluster.crash(name);
  for (const auto& name : in("b")) cluster.start(name);
  cluster.run_for(20s);
  cluster["c2"].on<MemberChange>([&](const MemberChange& change) {
    if (change.what == MemberChange::What::restarted) lines.push_back(change.member.name);
  });
  heal();
  for (int step = 0; step < 600 && zone_at("c2", "b").state == ZoneInfo::State::cut_off; ++step)
    cluster.run_for(100ms);
  cluster.run_for(3s);
  EXPECT_THAT(lines, testing::UnorderedElementsAreArray(in("b")));
  EXPECT_FALSE(cluster["c2"].read(ReadLeader{"db"}).value().leads());
}

TEST_F(HubAndSpokes, subscribers_and_rings_follow_a_cut) {
  std::ptrdiff_t told = 0;
  cluster["c2"].subscribe([&](const MemberList& members, const MemberChange*) {
    told = std::count_if(members.begin(), members.end(),
                         [](const Member& member) { return member.unreachable_since.has_value(); });
  });
  const Ring ring(cluster["c2"], {});
  cluster.cut(in("b"));
  cluster.run_for(10s);
  EXPECT_EQ(told, 5);
  for (const RingShare& share : ring.map().shares())
    EXPECT_EQ(share.member->unreachable_since.has_value(), share.member->zone == "b");
  heal();
  cluster.run_for(4s);
  EXPECT_EQ(told, 0);
}

TEST_F(HubAndSpokes, a_member_that_starts_during_a_cut_is_on_the_side_of_its_zone) {
  cluster.cut(in("b"));
  cluster.start_in("b", "b6");
  cluster.start_in("d", "d1");
  cluster.run_for(30s);
  EXPECT_EQ(zone_at("b1", "b").members, 6u);
  EXPECT_EQ(zone_at("b6", "a").state, ZoneInfo::State::cut_off);
  EXPECT_EQ(zone_at("d1", "a").state, ZoneInfo::State::direct);
  EXPECT_FALSE(cluster["a1"].member("b6"));
  EXPECT_FALSE(cluster["b1"].member("d1"));
}

TEST(ZoneLimit, a_member_of_one_zone_too_many_is_refused_with_the_reason) {
  VirtualCluster cluster{std::vector<std::string>()};
  for (std::size_t i = 0; i < kZonesMax; ++i) cluster.start_in("z" + std::to_string(i), "n" + std::to_string(i));
  cluster.run_for(5s);
  std::string warned;
  cluster["n0"].on<Warning>([&](const Warning& warning) { warned += warning.text; });
  cluster.start_in("more", "late");
  cluster.run_for(3s);
  EXPECT_THAT(warned, HasSubstr("its zone more would be one more than the limit of 32"));
  EXPECT_EQ(cluster["n0"].members().size(), kZonesMax);
  EXPECT_EQ(cluster["late"].members().size(), 1u);
}

TEST(ZoneTag, alone_makes_no_zone) {
  Config config;
  config.tags = {{"zone", "eu"}};
  VirtualCluster cluster({"old"}, config);
  EXPECT_EQ(cluster["old"].members().begin()->zone, "");
  EXPECT_TRUE(cluster["old"].read(ReadZones{}).empty());
}

}  // namespace
}  // namespace hearsay
