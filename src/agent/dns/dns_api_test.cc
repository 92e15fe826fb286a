#include "agent/dns/dns_api.h"

#include <gmock/gmock.h>

#include <boost/asio/io_context.hpp>
#include <future>
#include <map>

#include "agent/dns/directory.h"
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
      if (std::any_cast<ListServices>(&question) != nullptr) {
        ServiceList list;
        for (const auto& [key, view] : services_) list.services.push_back({view->service, {}, 0, 0, 0, 0});
        return list;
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
    services_[service_key(name)] = std::make_shared<const ServiceView>(ServiceView{name, port, {instance}});
  }
  std::vector<std::string> answers(const std::string& name, Type type) {
    const dns::TestClient client(dns::Transport::datagram, api_->bound());
    client.send(dns::make_question(name, type));
    loop_.restart();
    loop_.run_one_for(std::chrono::seconds(10));
    return dns::read_answer(client.receive()).answers();
  }
  Notice change(MemberChange::What what, Member member) const {
    return {kNow, MemberChange{what, std::move(member), {}}};
  }

  asio::io_context loop_;
  FakeCluster cluster_;
  std::map<std::string, std::shared_ptr<const ServiceView>> services_;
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
  put_service("Web", 80);
  start({.domain = "cluster.example", .datacenter = "EU", .ttl = std::chrono::seconds(3)});
  EXPECT_THAT(answers("web.service.cluster.example", Type::srv),
              ElementsAre("web.service.cluster.example. 3 SRV 1 256 80 0a070707.addr.eu.cluster.example."));
  put_service("Web", 81);
  EXPECT_THAT(answers("WEB.service.eu.consul", Type::srv), ElementsAre(HasSubstr(" 81 ")));
  EXPECT_THAT(answers("7.7.7.10.in-addr.arpa", Type::ptr), ElementsAre(HasSubstr("PTR Web.service.eu.consul.")));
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
  const Told told = api_->figures();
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
