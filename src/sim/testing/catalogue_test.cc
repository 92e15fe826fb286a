// The catalogue of services in whole clusters.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "hearsay/catalogue.h"
#include "hearsay/testing.h"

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
  for (const FoundInstance& one : instances) out.push_back(one.member);
  return out;
}

RegisterService web(Health health = Health::passing) {
  ServiceInstance instance;
  instance.service = "web";
  instance.port = 80;
  instance.health = health;
  return {instance};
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
    EXPECT_TRUE(cluster["n104"].ask(command));
  }
  EXPECT_TRUE(cluster["n104"].ask(DeregisterService{nomad + "1"}));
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

TEST(ServicesOfAFullMember, bad_health_is_published_and_new_instances_are_refused) {
  VirtualCluster cluster{names(2)};
  cluster.run_for(5s);
  cluster["n101"].ask(web());
  int keys = 0;
  for (std::size_t bytes = kStateValueBytesMax; bytes > 0; bytes /= 2) {
    while (cluster["n101"].ask(WriteState{{"k" + std::to_string(++keys), std::string(bytes - 1, 'x')}})) continue;
  }
  RegisterService command = web();
  command.instance.checks = {
      {"_service_maintenance:web", "", "maintenance", Health::critical, std::string(100, 'x')}};
  EXPECT_TRUE(cluster["n101"].ask(command));
  EXPECT_EQ(cluster["n101"].read(ReadInstances{"n101"}).at(0).health, Health::critical);
  command.instance.id = "another";
  EXPECT_FALSE(cluster["n101"].ask(command));
}

}  // namespace
}  // namespace hearsay
