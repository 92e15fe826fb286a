// The catalogue of services in whole clusters.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <ostream>
#include <set>

#include "hearsay/catalogue.h"
#include "hearsay/readiness.h"
#include "hearsay/testing.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

std::vector<std::string> names(unsigned count) {
  std::vector<std::string> out;
  for (unsigned i = 1; i <= count; ++i) out.push_back("n" + std::to_string(100 + i));
  return out;
}

std::vector<std::string> members_of(const std::vector<FoundInstance>& instances) {
  std::vector<std::string> out;
  for (const FoundInstance& instance : instances) out.push_back(instance.member);
  return out;
}

RegisterService web(Health health = Health::passing) {
  ServiceInstance instance;
  instance.service = "web";
  instance.port = 80;
  instance.health = health;
  return {instance};
}

// Whether the command succeeds. Its callback runs without time passing.
template <class Command>
bool succeeds(VirtualCluster& cluster, const char* name, Command command) {
  bool succeeded = false;
  cluster[name].ask(std::move(command), [&](const Result<NodeState>& done) { succeeded = done.has_value(); });
  cluster.run_for({});
  return succeeded;
}

struct ServicesInACluster : testing::Test {
  ServicesInACluster() {
    cluster.run_for(10s);
    for (const char* name : {"n101", "n102", "n103"}) cluster[name].ask(web());
    cluster.run_for(5s);
  }
  // How many members answer with n102.
  std::size_t still_there() {
    std::size_t count = 0;
    for (const std::string& name : all) {
      if (name == "n102") continue;
      const auto found = members_of(cluster[name].read(FindInstances{"web"}));
      count += static_cast<std::size_t>(std::ranges::count(found, "n102"));
    }
    return count;
  }
  const std::vector<std::string> all = names(40);
  VirtualCluster cluster{all};
};

TEST_F(ServicesInACluster, everybody_knows_every_instance) {
  for (const std::string& name : all)
    EXPECT_THAT(members_of(cluster[name].read(FindInstances{"web"})), ElementsAre("n101", "n102", "n103")) << name;
}

TEST_F(ServicesInACluster, an_instance_that_is_down_is_out_of_all_answers_at_once) {
  cluster["n102"].ask(web(Health::critical));
  cluster.run_for(100ms);
  EXPECT_EQ(still_there(), 0u);
}

TEST_F(ServicesInACluster, an_instance_is_no_healthier_than_its_worst_check) {
  RegisterService command = web();
  command.instance.checks = {{.id = "db", .health = Health::critical}};
  cluster["n102"].ask(command);
  cluster.run_for(1s);
  EXPECT_EQ(still_there(), 0u);
}

TEST_F(ServicesInACluster, the_services_of_a_crashed_member_are_out_before_it_is_failed) {
  cluster.crash("n102");
  cluster.run_for(100ms);
  EXPECT_EQ(still_there(), 0u);
  EXPECT_NE(cluster["n101"].member("n102")->status, Status::failed);
}

TEST_F(ServicesInACluster, the_instance_of_a_member_that_returns_stays_out_while_its_values_are_on_their_way) {
  cluster.crash("n102");
  cluster.run_for(5s);
  cluster.start("n102");
  for (int i = 0; i < 40; ++i) {
    cluster.run_for(50ms);
    ASSERT_EQ(still_there(), 0u) << i;
  }
  cluster.run_for(10s);
  EXPECT_EQ(still_there(), 0u);
  cluster["n102"].ask(web());
  cluster.run_for(2s);
  EXPECT_EQ(still_there(), all.size() - 1);
}

TEST_F(ServicesInACluster, a_deregistered_instance_never_returns) {
  cluster.cut({"n104"});
  cluster.run_for(30s);
  cluster["n102"].ask(DeregisterService{"web"});
  cluster.run_for(60s);
  cluster.heal();
  cluster.run_for(60s);
  EXPECT_EQ(still_there(), 0u);
}

TEST_F(ServicesInACluster, each_change_is_reported_for_its_own_service) {
  std::vector<std::string> heard;
  const auto end = cluster["n110"].on<ServiceChanged>([&](const ServiceChanged& changed) {
    heard.push_back(changed.service + " " + std::to_string(changed.passing));
  });
  cluster["n101"].ask(web(Health::critical));
  cluster.run_for(1s);
  EXPECT_THAT(heard, ElementsAre("web 2"));
  end();
}

TEST_F(ServicesInACluster, names_that_dns_cannot_carry_are_refused) {
  std::string cause;
  ServiceInstance bad;
  bad.service = "my.web";
  cluster["n101"].ask(RegisterService{bad}, [&](const Result<NodeState>& done) { cause = done.error().cause; });
  cluster.run_for(1s);
  EXPECT_THAT(cause, testing::HasSubstr("my.web"));
}

TEST_F(ServicesInACluster, an_id_that_cannot_be_a_key_arrives_whole) {
  const std::string nomad(300, 'x');
  for (const std::string& id : {nomad + "1", nomad + "2", std::string("a b=c")}) {
    RegisterService command = web();
    command.instance.id = id;
    EXPECT_TRUE(succeeds(cluster, "n104", command));
  }
  EXPECT_TRUE(succeeds(cluster, "n104", DeregisterService{nomad + "1"}));
  cluster.run_for(5s);
  EXPECT_THAT(
      cluster["n105"].read(ReadInstances{"n104"}),
      ElementsAre(testing::Field(&FoundInstance::id, "a b=c"), testing::Field(&FoundInstance::id, nomad + "2")));
}

TEST_F(ServicesInACluster, the_address_for_listening_everywhere_is_never_handed_out) {
  RegisterService command = web();
  command.instance.address = "0.0.0.0";
  cluster["n102"].ask(command);
  cluster.run_for(1s);
  EXPECT_EQ(cluster["n101"].read(ReadInstances{"n102"}).at(0).address, "");
}

TEST_F(ServicesInACluster, instances_have_the_datacenter_and_the_checks_of_their_member) {
  const std::vector<CheckResult> checks{{"_node_maintenance", "", "maintenance", Health::critical, "new disk"}};
  const std::uint64_t before = cluster["n101"].read(ReadService{"web"})->version;
  cluster["n102"].ask(WriteState{{"dc", "west"}});
  cluster["n102"].ask(PublishMemberChecks{checks});
  cluster.run_for(5s);
  EXPECT_GT(cluster["n101"].read(ReadService{"web"})->version, before);
  EXPECT_EQ(cluster["n101"].read(ReadInstances{"n102"}).at(0).datacenter, "west");
  EXPECT_EQ(cluster["n101"].read(ReadInstances{"n103"}).at(0).datacenter, "");
  EXPECT_EQ(cluster["n101"].read(ReadMemberFacts{"n102"}).checks, checks);
}

TEST_F(ServicesInACluster, a_published_health_does_not_end_a_maintenance) {
  cluster["n102"].ask(PublishMemberChecks{{{"_node_maintenance", "", "maintenance", Health::critical, ""}}});
  cluster["n102"].ask(WriteState{{"health", "passing"}});
  cluster.run_for(5s);
  EXPECT_EQ(still_there(), 0u);
}

TEST(ServicesOfASuspect, are_in_the_first_copy_of_a_new_member) {
  Config config;
  config.crash.watch = false;  // so that the suspicion lasts
  VirtualCluster cluster({"seed", "other", "owner"}, config);
  cluster.run_for(10s);
  cluster["owner"].ask(web());
  cluster.run_for(5s);
  cluster.cut({"owner"});
  while (cluster["seed"].member("owner")->status == Status::alive) cluster.run_for(100ms);
  cluster.start("new");
  cluster.cut({"owner"});
  cluster.run_for(1s);
  ASSERT_EQ(cluster["seed"].member("owner")->status, Status::suspect);
  EXPECT_EQ(cluster["new"].read(ReadCopyState{}), CopyState::complete);
  EXPECT_THAT(members_of(cluster["new"].read(FindInstances{"web"})), ElementsAre("owner"));
}

TEST(ServicesOfACrashedMember, are_out_at_a_new_member_of_another_zone) {
  VirtualCluster cluster({});
  for (const char* name : {"seed", "other"}) cluster.start_in("here", name);
  for (const char* name : {"owner", "neighbour"}) cluster.start_in("there", name);
  cluster.run_for(10s);
  cluster["owner"].ask(web());
  cluster.run_for(5s);
  cluster.crash("owner");
  cluster.run_for(1s);
  cluster.start_in("here", "new");
  cluster.run_for(1s);
  ASSERT_EQ(cluster["new"].member("owner")->status, Status::alive) << "a zone of two needs seconds for its verdict";
  EXPECT_EQ(cluster["new"].read(ReadInstances{"owner"}).size(), 1u);
  EXPECT_THAT(members_of(cluster["new"].read(FindInstances{"web"})), ElementsAre());
}

TEST(ServicesOfAFullMember, bad_health_is_published_and_new_instances_are_refused) {
  VirtualCluster cluster{names(2)};
  cluster.run_for(5s);
  cluster["n101"].ask(web());
  int keys = 0;
  for (std::size_t bytes = kStateValueBytesMax; bytes > 0; bytes /= 2) {
    while (succeeds(cluster, "n101", WriteState{{"k" + std::to_string(++keys), std::string(bytes - 1, 'x')}}))
      continue;
  }
  RegisterService command = web();
  command.instance.checks = {
      {"_service_maintenance:web", "", "maintenance", Health::critical, std::string(100, 'x')}};
  EXPECT_TRUE(succeeds(cluster, "n101", command));
  EXPECT_EQ(cluster["n101"].read(ReadInstances{"n101"}).at(0).health, Health::critical);
  command.instance.id = "another";
  EXPECT_FALSE(succeeds(cluster, "n101", command));
}

struct RestartLayout {
  const char* name;
  Family family;
  sim::Place nodes;
  bool has_zones;
};
std::ostream& operator<<(std::ostream& out, const RestartLayout& layout) { return out << layout.name; }

// The second node offers "web" and "db" with listeners, and "batch" without one.
struct ServicesOfARestartingMember : testing::TestWithParam<RestartLayout> {
  static constexpr sim::Place kOwner = 1;
  static constexpr std::uint16_t kWeb = 80, kDb = 5432, kBatch = 9000;

  ServicesOfARestartingMember() {
    for (sim::Place place = 0; place < GetParam().nodes; ++place) add();
    cluster.run_for(30s);
    for (const std::uint16_t port : {kWeb, kDb}) cluster.set_listening(kOwner, port, true);
    cluster.set_listening(kOwner, kBatch, false);
    offer();
    cluster.run_for(5s);
  }
  void add() {
    const sim::Place place = cluster.size();
    Config config;
    config.name = sim::name_of(place);
    config.family = GetParam().family;
    if (GetParam().has_zones) config.zone = place < GetParam().nodes / 2 ? "east" : "west";
    cluster.add(config);
    if (place > 0) join(place);
  }
  void join(sim::Place place) { cluster.command(place, Join{{}, {to_string(sim::address_of(0))}}); }
  void offer(const char* service, std::uint16_t port) {
    ServiceInstance instance{.service = service, .port = port};
    instance.listens = port != kBatch;
    cluster.command(kOwner, Ask(CommandId{}, RegisterService{instance}));
  }
  void offer() {
    offer("web", kWeb);
    offer("db", kDb);
    offer("batch", kBatch);
  }
  void stop() {
    cluster.command(kOwner, Goodbye{});
    cluster.run_for(1ms);
    cluster.crash(kOwner);
  }
  void start(bool with_disk = true) {
    runs = with_disk ? runs + 10 : 1;
    cluster.restart(kOwner, Incarnation{runs}, LamportTime{runs}, runs);
    join(kOwner);
  }
  // The services of the owner that all others hand out, or "differ".
  std::string handed_out() {
    std::set<std::string> answers;
    for (sim::Place place = 0; place < cluster.size(); ++place) {
      if (place == kOwner || !cluster.is_up(place)) continue;
      std::string answer;
      for (const FoundInstance& instance : cluster.node(place).read(ReadInstances{sim::name_of(kOwner)})) {
        if (instance.overall() != Health::critical) answer += (answer.empty() ? "" : " ") + instance.service;
      }
      answers.insert(answer);
    }
    return answers.size() == 1 ? *answers.begin() : "differ";
  }
  testing::AssertionResult stays(const std::string& expected, Duration duration) {
    for (Duration passed{}; passed < duration; passed += 100ms) {
      if (const std::string found = handed_out(); found != expected)
        return testing::AssertionFailure() << '"' << found << "\" after " << passed / 1ms << " ms";
      cluster.run_for(100ms);
    }
    return testing::AssertionSuccess();
  }

  sim::SimulatedCluster cluster{{.seed = 1, .network = {}}};
  std::uint32_t runs = 1;
};

INSTANTIATE_TEST_SUITE_P(Layouts, ServicesOfARestartingMember,
                         testing::Values(RestartLayout{"swim", Family::swim, 12, false},
                                         RestartLayout{"two", Family::swim, 2, false},
                                         RestartLayout{"heartbeat", Family::heartbeat, 8, false},
                                         RestartLayout{"two_with_heartbeat", Family::heartbeat, 2, false},
                                         RestartLayout{"zones", Family::swim, 10, true}),
                         testing::PrintToStringParamName());

TEST_P(ServicesOfARestartingMember, are_out_after_five_seconds_while_the_member_is_still_awaited) {
  stop();
  EXPECT_TRUE(stays("batch db web", 4900ms));
  cluster.run_for(300ms);
  EXPECT_TRUE(stays("", 20s));
  EXPECT_NE(cluster.node(0).member(sim::name_of(kOwner))->status, Status::failed);
  EXPECT_TRUE(stays("", 60s));
}

TEST_P(ServicesOfARestartingMember, stay_in_during_quick_restarts) {
  for (const bool with_disk : {false, true, true}) {
    stop();
    EXPECT_TRUE(stays("batch db web", 2s));
    start(with_disk);
    offer();
    EXPECT_TRUE(stays("batch db web", 4s));
  }
  EXPECT_TRUE(stays("batch db web", 40s));
}

TEST_P(ServicesOfARestartingMember, are_out_after_a_second_stop_that_follows_soon) {
  stop();
  cluster.run_for(500ms);
  start();
  offer();
  cluster.run_for(3s);
  stop();
  EXPECT_TRUE(stays("batch db web", 4s));
  cluster.run_for(1200ms);
  EXPECT_TRUE(stays("", 40s));
}

TEST_P(ServicesOfARestartingMember, are_out_in_about_a_second_when_the_machine_is_silent) {
  stop();
  cluster.run_for(100ms);
  cluster.power_off(kOwner);
  cluster.run_for(1300ms);
  EXPECT_TRUE(stays("", 40s));
}

TEST_P(ServicesOfARestartingMember, lose_only_the_one_whose_port_refuses_until_it_is_published_again) {
  stop();
  cluster.run_for(100ms);
  cluster.set_listening(kOwner, kWeb, false);
  cluster.run_for(600ms);
  EXPECT_TRUE(stays("batch db", 2s));
  start();
  offer();
  // Values that were published before the join spread by comparisons, in rounds of a second.
  cluster.run_for(4s);
  EXPECT_TRUE(stays("batch db web", 20s));
}

TEST_P(ServicesOfARestartingMember, return_only_if_the_next_run_has_them) {
  stop();
  cluster.run_for(10s);
  start();
  EXPECT_TRUE(stays("", 15s));
  offer("db", kDb);
  cluster.run_for(3s);
  EXPECT_TRUE(stays("db", 15s));
}

TEST_P(ServicesOfARestartingMember, are_out_for_a_member_that_joins_meanwhile) {
  stop();
  cluster.run_for(8s);
  add();
  EXPECT_TRUE(stays("", 35s));
}

TEST_P(ServicesOfARestartingMember, are_out_for_a_member_that_joins_while_it_is_paused) {
  cluster.pause(kOwner);
  cluster.run_for(10s);
  add();
  EXPECT_TRUE(stays("", 15s));
  cluster.resume(kOwner);
  cluster.run_for(5s);
  EXPECT_TRUE(stays("batch db web", 10s));
}

TEST_P(ServicesOfARestartingMember, belong_to_a_member_that_a_newcomer_lists_and_waits_for) {
  cluster.pause(kOwner);
  cluster.run_for(10s);
  add();
  for (int second = 0; second < 15; ++second) {
    cluster.run_for(1s);
    const auto owner = cluster.node(cluster.size() - 1).member(sim::name_of(kOwner));
    ASSERT_TRUE(owner) << second;
    // With heartbeats, a verdict from silence is only the newcomer's own, and spreads to nobody.
    EXPECT_TRUE(owner->status != Status::failed || GetParam().family == Family::heartbeat) << second;
  }
}

TEST_P(ServicesOfARestartingMember, belong_to_a_member_that_no_newcomer_declares_failed_for_all) {
  stop();
  for (int second = 0; second < 25; ++second) {
    cluster.run_for(1s);
    if (second < 6) add();
    ASSERT_NE(cluster.node(0).member(sim::name_of(kOwner))->status, Status::failed) << second;
  }
}

TEST_P(ServicesOfARestartingMember, do_not_return_before_a_pause_is_over) {
  for (const Duration longer : {1s, 15s}) {
    cluster.pause(kOwner);
    for (int i = 0; i < 100 && !handed_out().empty(); ++i) cluster.run_for(100ms);
    EXPECT_TRUE(stays("", longer));
    cluster.resume(kOwner);
    cluster.run_for(5s);
    EXPECT_TRUE(stays("batch db web", 40s));
  }
}

TEST_P(ServicesOfARestartingMember, stay_out_after_a_second_crash) {
  cluster.crash(kOwner);
  cluster.run_for(2s);
  start();
  offer();
  cluster.run_for(6s);
  ASSERT_EQ(handed_out(), "batch db web");
  cluster.crash(kOwner);
  cluster.run_for(200ms);
  EXPECT_TRUE(stays("", 30s));
}

TEST_P(ServicesOfARestartingMember, stay_out_if_its_half_of_the_cluster_crashes_just_after_it) {
  cluster.crash(kOwner);
  cluster.run_for(200ms);
  for (sim::Place place = 0; place < cluster.size() / 2 && cluster.size() > 2; ++place) {
    if (place != kOwner) cluster.crash(place);
  }
  EXPECT_TRUE(stays("", 30s));
}

TEST_P(ServicesOfARestartingMember, get_few_connections_and_only_at_the_address_of_the_member) {
  std::map<Address, unsigned> connections;
  cluster.on_connect = [&](const Address& to) {
    if (to.port != sim::address_of(kOwner).port) ++connections[to];
  };
  cluster.command(kOwner, Ask(CommandId{}, DeregisterService{"db"}));
  for (std::uint16_t port = 1000; port < 1100; ++port) {
    ServiceInstance instance{.service = "many", .id = std::to_string(port), .address = "10.0.0.1", .port = port};
    instance.listens = true;
    cluster.command(kOwner, Ask(CommandId{}, RegisterService{instance}));
  }
  cluster.run_for(10s);
  EXPECT_THAT(connections, testing::IsEmpty());
  stop();
  cluster.run_for(40s);
  EXPECT_EQ(connections.size(), 101u);
  for (const auto& [to, count] : connections) {
    EXPECT_TRUE(same_ip(to, sim::address_of(kOwner)));
    EXPECT_LE(count, 12u) << "3 watchers, 10 rounds, 32 of 101 ports in each";
  }
}

TEST_P(ServicesOfARestartingMember, stay_out_after_a_crash) {
  cluster.crash(kOwner);
  cluster.run_for(200ms);
  EXPECT_TRUE(stays("", 30s));
}

TEST_P(ServicesOfARestartingMember, are_out_while_it_is_paused) {
  cluster.pause(kOwner);
  cluster.run_for(10s);
  EXPECT_TRUE(stays("", 10s));
  cluster.resume(kOwner);
  cluster.run_for(5s);
  EXPECT_TRUE(stays("batch db web", 10s));
}

TEST_P(ServicesOfARestartingMember, are_out_after_a_leave) {
  cluster.command(kOwner, Leave{});
  cluster.run_for(3s);
  EXPECT_TRUE(stays("", 10s));
}

}  // namespace
}  // namespace hearsay
