#include "agent/dns/dns_api.h"

#include <gmock/gmock.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <future>
#include <map>
#include <set>

#include "agent/dns/outside_names.h"
#include "dns/client_test.h"
#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

using dns::Type;
using testing::ElementsAre;
using testing::HasSubstr;

class DnsApiTest : public testing::Test {
 protected:
  DnsApiTest() {
    cluster_.rows = {make_member("N1", Status::alive)};
    cluster_.reads = [this](const std::any& question) -> std::any {
      if (const auto* facts = std::any_cast<ReadMemberFacts>(&question))
        return MemberFacts{datacenters_[facts->member]};
      if (const auto* wanted = std::any_cast<ReadInstances>(&question)) {
        std::vector<FoundInstance> all;
        for (const auto& [key, view] : services_) {
          for (const FoundInstance& instance : view->instances) {
            if (instance.member == wanted->member) all.push_back(instance);
          }
        }
        return all;
      }
      const auto found = services_.find(service_key(std::any_cast<const ReadService&>(question).service));
      return found == services_.end() ? nullptr : found->second;
    };
  }
  void start(DnsOptions options = {}) {
    options.listen = parse_address("127.0.0.1:0", 0).value();
    api_ = std::move(DnsApi::start(loop_, cluster_, std::move(options)).value());
    loop_.poll();
  }
  void put_service(const std::string& name, std::uint16_t port) {
    FoundInstance instance;
    instance.service = instance.id = name;
    instance.member = "N1";
    instance.address = "10.7.7.7";
    instance.port = port;
    instance.datacenter = datacenters_["N1"];
    services_[service_key(name)] = std::make_shared<const ServiceView>(ServiceView{name, port, {instance}});
  }
  // Each member has an instance of "db", and the address 10.1.0.NUMBER.
  void put_members(const std::vector<std::pair<std::string, std::string>>& names_and_zones) {
    cluster_.rows.clear();
    ServiceView db{"db", 1, {}};
    for (const auto& [name, zone] : names_and_zones) {
      Member& member = cluster_.rows.emplace_back(make_member(name, Status::alive));
      member.zone = zone;
      member.is_self = cluster_.rows.size() == 1;
      member.address = parse_address("10.1.0." + std::to_string(cluster_.rows.size()), 1).value();
      FoundInstance& instance = db.instances.emplace_back();
      instance.member = name;
      instance.member_address = member.address;
      instance.datacenter = zone;
    }
    services_["db"] = std::make_shared<const ServiceView>(std::move(db));
  }
  std::vector<std::string> answers(const std::string& name, Type type) { return ask(name, type).answers(); }
  bool exists(const std::string& name) { return ask(name, Type::a).code == dns::Code::no_error; }
  dns::AnswerText ask(const std::string& name, Type type) {
    const dns::TestClient client(dns::Transport::datagram, api_->bound());
    client.send(dns::make_question(name, type));
    loop_.restart();
    loop_.run_one_for(std::chrono::seconds(10));
    return dns::read_answer(client.receive());
  }
  Notice change(MemberChange::What what, Member member) const {
    return {kNow, MemberChange{what, std::move(member), {}}};
  }

  asio::io_context loop_;
  FakeCluster cluster_;
  std::map<std::string, std::shared_ptr<const ServiceView>> services_;
  std::map<std::string, std::string> datacenters_;  // by member
  std::unique_ptr<DnsApi> api_;
};

TEST_F(DnsApiTest, members_are_found_in_any_case_as_soon_as_they_are_known) {
  start();
  EXPECT_THAT(answers("n1.node.consul", Type::a), ElementsAre("n1.node.consul. 0 A 10.0.0.1"));
  EXPECT_TRUE(answers("n2.node.consul", Type::a).empty());
  api_->on_notice(change(MemberChange::What::joined, make_member("n2", Status::alive)));
  EXPECT_EQ(answers("n2.node.consul", Type::a).size(), 1u);
  Member moved = make_member("N1", Status::alive);
  moved.address = parse_address("10.0.0.5", 1).value();
  api_->on_notice(change(MemberChange::What::updated, moved));
  EXPECT_THAT(answers("n1.node.consul", Type::a), ElementsAre("n1.node.consul. 0 A 10.0.0.5"));
  EXPECT_THAT(answers("5.0.0.10.in-addr.arpa", Type::ptr), ElementsAre(HasSubstr("PTR N1.node.dc1.consul.")));
  api_->on_notice(change(MemberChange::What::forgotten, moved));
  EXPECT_TRUE(answers("n1.node.consul", Type::a).empty());
  EXPECT_EQ(answers("n2.node.consul", Type::a).size(), 1u);
}

TEST_F(DnsApiTest, services_are_found_in_any_case_and_are_always_the_latest) {
  datacenters_["N1"] = "EU";
  put_service("Web", 80);
  start({.domain = "cluster.example", .datacenter = "EU", .ttl = std::chrono::seconds(3)});
  EXPECT_THAT(answers("web.service.cluster.example", Type::srv),
              ElementsAre("web.service.cluster.example. 3 SRV 1 256 80 0a070707.addr.eu.cluster.example."));
  put_service("Web", 81);
  EXPECT_THAT(answers("WEB.service.eu.consul", Type::srv), ElementsAre(HasSubstr(" 81 ")));
  EXPECT_THAT(answers("7.7.7.10.in-addr.arpa", Type::ptr), ElementsAre(HasSubstr("PTR Web.service.eu.consul.")));
}

TEST_F(DnsApiTest, a_name_with_a_data_centre_has_only_its_members) {
  put_members({{"e", "east"}, {"w.example.com", "West"}, {"z", "eu.north"}});
  start();
  for (const char* name : {"db.service.west", "db.service.WEST.dc", "_db._tcp.west", "_db._tcp.service.west"}) {
    EXPECT_THAT(answers(name + std::string(".consul"), Type::srv),
                ElementsAre(HasSubstr(" w.example.com.node.west.consul.")));
  }
  EXPECT_THAT(answers("db.service.eu.north.consul", Type::a), ElementsAre(HasSubstr("10.1.0.3")));
  EXPECT_EQ(answers("db.service.consul", Type::a).size(), 3u);
  EXPECT_EQ(answers("db.service.dc1.consul", Type::a).size(), 3u) << "as in release 0.3";
  for (const char* name : {"e.node.east", "example.com.node.west", "com.node", "north", "north.dc", "node.west"})
    EXPECT_TRUE(exists(name + std::string(".consul"))) << name;
  for (const char* name : {"e.node.west", "com.node.east", "om.node", "eu", "db.service.south", "node.south"})
    EXPECT_FALSE(exists(name + std::string(".consul"))) << name;

  datacenters_["w.example.com"] = "south";
  api_->on_notice({kNow, StateChanged{"w.example.com", 1, 1, {"dc"}}});
  EXPECT_TRUE(exists("com.node.south.consul"));
  EXPECT_FALSE(exists("west.consul"));
  api_->on_notice(change(MemberChange::What::left, make_member("w.example.com", Status::left)));
  EXPECT_FALSE(exists("com.node.consul"));
  EXPECT_FALSE(exists("w.example.com.node.consul"));
}

TEST_F(DnsApiTest, every_name_in_an_answer_leads_to_its_member) {
  put_members({{"a", "eu.west"},
               {"A", "eu.west"},
               {"b c", "east"},
               {"d.service", "node"},
               {"e", "_x"},
               {"f", "dc"},
               {"g", "EU West"},
               {"h", std::string(64, 'x')},
               {std::string(63, 'i') + "." + std::string(63, 'i'), std::string(63, 'x')}});
  start();
  const auto resolve_last_word = [this](const std::string& record) {
    const auto found = answers(record.substr(record.rfind(' ') + 1), Type::a);
    return found.size() == 1 ? found[0].substr(found[0].rfind(' ') + 1) : "none for " + record;
  };
  for (std::size_t i = 1; i <= cluster_.rows.size(); ++i) {
    const auto owner = answers(std::to_string(i) + ".0.1.10.in-addr.arpa", Type::ptr);
    EXPECT_EQ(resolve_last_word(owner.at(0)), "10.1.0." + std::to_string(i));
  }
  const dns::TestClient client(dns::Transport::datagram, api_->bound());
  client.send(dns::make_question("db.service.consul", Type::srv, 4096));
  loop_.run_one_for(std::chrono::seconds(10));
  const auto places = dns::read_answer(client.receive());
  std::set<std::string> addresses;
  for (const std::string& place : places.answers()) addresses.insert(resolve_last_word(place));
  EXPECT_THAT(addresses,
              testing::AllOf(testing::SizeIs(cluster_.rows.size()), testing::Each(testing::StartsWith("10.1.0."))));
}

TEST_F(DnsApiTest, the_addresses_of_services_follow_their_changes) {
  start();
  EXPECT_FALSE(exists("7.7.7.10.in-addr.arpa"));
  put_service("web", 80);
  api_->on_notice({kNow, StateChanged{"N1", 1, 1, {"service:web"}}});
  EXPECT_TRUE(exists("7.7.7.10.in-addr.arpa"));
  services_.clear();
  api_->on_notice({kNow, StateChanged{"N1", 1, 2, {"service:web"}}});
  EXPECT_FALSE(exists("7.7.7.10.in-addr.arpa"));
}

TEST_F(DnsApiTest, a_question_does_not_wait_for_a_lookup_that_hangs) {
  std::promise<void> release;
  OutsideNames names(loop_,
                     [released = release.get_future().share()](const std::string&, std::uint16_t, bool, bool) {
                       released.wait();
                       return Resolved{{parse_address("192.0.2.1", 0).value()}, {}};
                     });
  const auto busy = asio::make_work_guard(loop_);
  const std::string name = dns::make_name("www.example.org");
  bool resumed = false;
  names.find(name, true).wait([&] { resumed = true; });
  loop_.run_one();
  EXPECT_TRUE(resumed);
  EXPECT_FALSE(names.find(name, true).wait);
  release.set_value();
  loop_.run_one();
  EXPECT_EQ(names.find(name, false).addresses.size(), 1u);
}

TEST_F(DnsApiTest, name_servers_are_this_node_and_two_others_that_are_up) {
  for (int i = 0; i < 20; ++i) cluster_.rows.push_back(make_member("up" + std::to_string(i), Status::alive));
  cluster_.rows.push_back(make_member("down", Status::failed));
  cluster_.rows[0].is_self = true;
  start();
  for (int i = 0; i < 20; ++i) {
    const auto servers = answers("consul", Type::ns);
    ASSERT_EQ(servers.size(), 3u);
    EXPECT_THAT(servers[0], HasSubstr("N1.node"));
    EXPECT_THAT(servers, testing::Each(testing::Not(HasSubstr("down"))));
  }
}

TEST_F(DnsApiTest, figures_count_the_questions) {
  start();
  answers("n1.node.consul", Type::a);
  answers("n9.node.consul", Type::a);
  const ServiceReport told = api_->figures();
  EXPECT_EQ(told.kind(), "dns");
  EXPECT_EQ(told.as<DnsFigures>()->datagrams, 2u);
  EXPECT_EQ(told.as<DnsFigures>()->unknown, 1u);
}

TEST_F(DnsApiTest, wrong_options_are_refused_with_a_cure) {
  for (const DnsOptions& wrong :
       {DnsOptions{.listen = {}, .domain = "a..b"}, DnsOptions{.listen = {}, .domain = ""},
        DnsOptions{.listen = {}, .datacenter = "eu.west"}}) {
    const auto started = DnsApi::start(loop_, cluster_, wrong);
    ASSERT_FALSE(started);
    EXPECT_EQ(started.error().code, Errc::invalid_config);
    EXPECT_FALSE(started.error().cure.empty());
  }
}

TEST_F(DnsApiTest, a_port_that_consul_has_is_said_to_be_consuls) {
  const Address listen = parse_address("127.0.0.86:8600", 0).value();
  const auto consul = net::bind_both(listen);
  const auto started = DnsApi::start(loop_, cluster_, {.listen = listen});
  ASSERT_FALSE(started);
  EXPECT_THAT(describe(started.error()), HasSubstr("taken; a Consul agent uses port 8600, too"));
  EXPECT_THAT(started.error().cure, HasSubstr("dns = \"127.0.0.86:8601\""));
}

}  // namespace
}  // namespace hearsay::agent
