#include "agent/dns/answers.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <set>

#include "dns/answer_test.h"

namespace hearsay::agent {
namespace {

using dns::Code;
using dns::Type;
using testing::ElementsAre;
using testing::StartsWith;

Address dns_address(const std::string& text) { return parse_address(text, 7946).value(); }

FoundInstance dns_instance(std::string member, const std::string& address, std::uint16_t port) {
  FoundInstance instance;
  instance.service = instance.id = "web";
  instance.member = std::move(member);
  instance.member_address = dns_address(address);
  instance.port = port;
  return instance;
}

class TableDirectory final : public DnsDirectory {
 public:
  std::optional<std::string> pick_datacenter(const std::string& name) override {
    return name.empty() || name == "dc1" ? std::optional(name) : std::nullopt;
  }
  bool has_datacenter_below(const std::string& /*name*/) override { return false; }
  bool has_member_below(const std::string& /*name*/, const std::string& /*datacenter*/) override { return false; }
  std::shared_ptr<const ServiceRecords> service(const std::string& name) override {
    ++service_reads;
    const auto found = services.find(name);
    if (found == services.end()) return nullptr;
    return std::make_shared<const ServiceRecords>(make_service_records(found->second, zone, only_passing, *this));
  }
  const DnsMember* member(const std::string& name, const std::string& /*datacenter*/) override {
    const auto found = std::ranges::find(members, name, &Member::name);
    return found == members.end() ? nullptr : &*found;
  }
  const DnsMember* member_at(const Address& machine) override {
    const auto found =
        std::ranges::find(members, machine, [](const Member& member) { return member.address.machine(); });
    return found == members.end() ? nullptr : &*found;
  }
  std::vector<ServiceAt> services_at(const Address& machine) override {
    if (machine != dns_address("10.9.9.9").machine()) return {};
    return {{"mail", "dc1"}};
  }
  std::vector<const DnsMember*> some_members(std::size_t others) override {
    std::vector<const DnsMember*> some;
    for (std::size_t i = 0; i < std::min(others + 1, members.size()); ++i) some.push_back(&members[i]);
    return some;
  }
  OutsideAddresses outside(const std::string& name, bool /*may_wait*/) override {
    if (name != dns::make_name("known.example.org")) return {};
    return {{dns_address("192.0.2.1")}};
  }

  DnsZone zone{{dns::make_name("hearsay"), dns::make_name("consul")}, 0, 0};
  bool only_passing = false;
  std::map<std::string, ServiceView> services;
  std::vector<DnsMember> members;
  int service_reads = 0;
};

class DnsAnswersTest : public testing::Test {
 protected:
  DnsAnswersTest() {
    Member n1;
    n1.name = "n1";
    n1.address = dns_address("10.0.0.1");
    n1.tags = {{"a=b", "c"}, {"rack", std::string(300, 'x')}};
    Member dotted;
    dotted.name = "db.one";
    dotted.address = dns_address("2001:db8::1");
    directory_.members = {{n1, "dc1"}, {dotted, "dc1"}};

    auto& web = directory_.services["web"].instances;
    web = {dns_instance("n1", "10.0.0.1", 80), dns_instance("db.one", "2001:db8::1", 81),
           dns_instance("n3", "10.0.0.3", 82)};
    web[0].tags = {"V1.blue"};
    web[0].weight = 10;
    web[1].health = Health::warning;
    web[1].weight_warning = 300;
    web[2].health = Health::critical;
    auto& mail = directory_.services["mail"].instances;
    mail = {dns_instance("n1", "10.0.0.1", 25), dns_instance("n1", "10.0.0.1", 25)};
    mail[0].address = "10.9.9.9";
    mail[1].address = "10.9.9.9";
    auto& outside = directory_.services["outside"].instances;
    outside = {dns_instance("n1", "10.0.0.1", 443)};
    outside[0].address = "www.example.org";
    directory_.services["down"].instances = {dns_instance("n1", "10.0.0.1", 1)};
    directory_.services["down"].instances[0].member_health = Health::critical;
  }

  Bytes respond(const std::string& name, Type type, std::uint16_t edns_bytes = 0,
                dns::Transport transport = dns::Transport::datagram) {
    Bytes out;
    EXPECT_TRUE(dns::respond(
        dns::make_question(name, type, edns_bytes), {transport, client_},
        [&](const dns::Question& question, dns::Answer& answer) {
          answer_dns(question, directory_.zone, directory_, rng_, 1'000'000'000, answer);
        },
        out));
    return out;
  }
  // Without the owners, which are the name of the question, and sorted, because the order is random.
  std::vector<std::string> answers(const std::string& name, Type type) {
    auto text = dns::read_answer(respond(name, type));
    EXPECT_EQ(text.code, Code::no_error) << name;
    EXPECT_EQ(text.answers().empty(), !text.authority().empty()) << name;
    std::vector<std::string> out;
    for (const std::string& line : text.answers()) {
      EXPECT_THAT(line, StartsWith(text.question + " 0 "));
      out.push_back(line.substr(text.question.size() + 3));
    }
    std::ranges::sort(out);
    return out;
  }
  Code code(const std::string& name, Type type = Type::a) { return dns::read_answer(respond(name, type)).code; }
  void put_aliases(const std::string& service, const std::vector<std::string>& hosts) {
    auto& instances = directory_.services[service].instances;
    instances.assign(hosts.size(), dns_instance("n1", "10.0.0.1", 80));
    for (std::size_t i = 0; i < hosts.size(); ++i) instances[i].address = hosts[i];
  }
  void fill_large(int instances) {
    auto& large = directory_.services["large"].instances;
    for (int i = 0; i < instances; ++i) {
      const std::string address = "10.1." + std::to_string(i / 250) + "." + std::to_string(i % 250 + 1);
      large.push_back(dns_instance("node-" + std::to_string(i), address, 80));
    }
  }

  TableDirectory directory_;
  base::Rng rng_{1};
  Address client_;
};

TEST_F(DnsAnswersTest, every_kind_of_name_has_its_records) {
  const std::string v4 = "A 10.0.0.1";
  const std::string v6 = "AAAA 2001:db8::1";
  const std::string n1 = "SRV 1 2048 80 n1.node.dc1.consul.";
  const std::string db = "SRV 1 61440 81 db.one.node.dc1.consul.";
  const struct {
    const char* name;
    Type type;
    std::vector<std::string> answers;
  } cases[] = {
      {"n1.node.consul", Type::a, {v4}},
      {"N1.Node.DC1.Consul", Type::a, {v4}},
      {"n1.node.hearsay", Type::a, {v4}},
      {"db.one.node.consul", Type::aaaa, {v6}},
      {"db.one.node.consul", Type::a, {}},
      {"n1.node.consul", Type::srv, {}},
      {"web.service.consul", Type::a, {v4}},
      {"web.service.consul", Type::aaaa, {v6}},
      {"web.service.dc1.consul", Type::any, {v4, v6}},
      {"web.service.consul", Type::txt, {}},
      {"web.service.consul", Type::srv, {n1, db}},
      {"_web._tcp.service.consul", Type::srv, {n1, db}},
      {"_WEB._TCP.consul", Type::srv, {n1, db}},
      {"_web._tcp.dc1.consul", Type::srv, {n1, db}},
      {"_web._tcp.consul", Type::a, {v4}},
      {"v1.blue.web.service.consul", Type::srv, {"SRV 1 2560 80 n1.node.dc1.consul."}},
      {"_web._tcp.service.DC1.dc.consul", Type::srv, {n1, db}},
      {"mail.service.consul", Type::srv, {"SRV 1 256 25 0a090909.addr.dc1.consul."}},
      {"mail.service.consul", Type::a, {"A 10.9.9.9"}},
      {"outside.service.consul", Type::srv, {"SRV 1 256 443 www.example.org."}},
      {"outside.service.consul", Type::a, {"CNAME www.example.org."}},
      {"0a000001.addr.consul", Type::a, {v4}},
      {"0A000001.addr.dc1.consul", Type::aaaa, {}},
      {"20010db8000000000000000000000001.addr.consul", Type::aaaa, {v6}},
      {"ns.consul", Type::a, {v4}},
      {"consul", Type::ns, {"NS db.one.node.dc1.consul.", "NS n1.node.dc1.consul."}},
      {"hearsay", Type::soa, {"SOA ns.hearsay. hostmaster.hearsay. 1000000000 3600 600 86400 0"}},
      {"1.0.0.10.in-addr.arpa", Type::ptr, {"PTR n1.node.dc1.consul."}},
      {"9.9.9.10.in-addr.arpa", Type::ptr, {"PTR mail.service.dc1.consul."}},
      {"1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa",
       Type::ptr,
       {"PTR db.one.node.dc1.consul."}},
      // Nothing themselves, but names below them exist.
      {"service.consul", Type::a, {}},
      {"node.dc1.consul", Type::a, {}},
      {"dc1.consul", Type::a, {}},
      {"dc1.dc.consul", Type::a, {}},
      {"dc.consul", Type::a, {}},
      {"blue.web.service.consul", Type::srv, {}},
      {"_tcp.service.consul", Type::a, {}},
      {"_tcp.consul", Type::a, {}},
      {"10.in-addr.arpa", Type::a, {}},
  };
  for (const auto& example : cases) EXPECT_EQ(answers(example.name, example.type), example.answers) << example.name;
}

TEST_F(DnsAnswersTest, an_alias_for_a_member_comes_with_its_address) {
  directory_.services["outside"].instances[0].address = "n1.node.consul";
  EXPECT_THAT(
      dns::read_answer(respond("outside.service.consul", Type::a)).answers(),
      testing::ElementsAre("outside.service.consul. 0 CNAME n1.node.consul.", "n1.node.consul. 0 A 10.0.0.1"));
}

TEST_F(DnsAnswersTest, a_chain_of_aliases_comes_with_its_addresses) {
  put_aliases("one", {"two.service.hearsay", "down.service.consul"});
  for (const std::string end : {"v1.blue.web.service.dc1.consul.", "0a000001.addr.consul.", "N1.node.hearsay."}) {
    put_aliases("two", {end});
    const std::string second = "two.service.hearsay. 0 CNAME " + end;
    EXPECT_THAT(dns::read_answer(respond("one.service.consul", Type::a)).answers(),
                ElementsAre("one.service.consul. 0 CNAME two.service.hearsay.", second, end + " 0 A 10.0.0.1"));
    const auto places = dns::read_answer(respond("one.service.consul", Type::srv));
    EXPECT_THAT(places.answers(), testing::Not(testing::Contains(testing::HasSubstr("down"))));
    EXPECT_THAT(places.additional(), testing::IsSupersetOf({second, end + " 0 A 10.0.0.1"}));
    const auto other_type = dns::read_answer(respond("one.service.consul", Type::aaaa));
    EXPECT_EQ(other_type.answers().size(), 2u);
    EXPECT_EQ(other_type.authority().size(), 1u);
  }
}

TEST_F(DnsAnswersTest, an_alias_that_leads_nowhere_is_not_handed_out) {
  put_aliases("one", {"two.service.consul"});
  for (const char* end : {"one.service.hearsay", "down.service.consul", "n9.node.consul"}) {
    put_aliases("two", {end});
    EXPECT_EQ(code("one.service.consul"), Code::name_error) << end;
    EXPECT_EQ(code("one.service.consul", Type::srv), Code::name_error) << end;
  }
}

TEST_F(DnsAnswersTest, the_name_of_its_own_service_stands_for_the_member) {
  for (const char* name : {"one.service.consul", "One.service.dc1.hearsay."}) {
    put_aliases("one", {name});
    directory_.services["one"].instances[0].service = "one";
    EXPECT_THAT(answers("one.service.consul", Type::a), ElementsAre("A 10.0.0.1")) << name;
  }
}

TEST_F(DnsAnswersTest, the_work_for_aliases_is_bounded) {
  std::vector<std::string> all;
  for (int i = 0; i < 9; ++i) all.push_back("s" + std::to_string(i) + ".service.consul");
  for (int i = 0; i < 9; ++i) put_aliases("s" + std::to_string(i), all);
  respond("s0.service.consul", Type::srv);
  EXPECT_LT(directory_.service_reads, 4000);
}

TEST_F(DnsAnswersTest, an_outside_name_with_addresses_is_preferred) {
  put_aliases("one", {"a.example.org", "known.example.org", "b.example.org"});
  EXPECT_THAT(dns::read_answer(respond("one.service.consul", Type::a)).answers(),
              ElementsAre("one.service.consul. 0 CNAME known.example.org.", "known.example.org. 0 A 192.0.2.1"));
}

TEST_F(DnsAnswersTest, the_address_of_a_critical_instance_has_a_name_that_resolves) {
  for (auto& instance : directory_.services["mail"].instances) instance.health = Health::critical;
  EXPECT_THAT(answers("9.9.9.10.in-addr.arpa", Type::ptr), ElementsAre("PTR 0a090909.addr.dc1.consul."));
}

TEST(DnsWeights, keep_their_proportions) {
  using Weights = std::vector<std::uint16_t>;
  const std::pair<Weights, Weights> cases[] = {{{0, 1, 255}, {0, 256, 65280}},
                                               {{0, 300, 1000}, {0, 75 * 256, 250 * 256}},
                                               {{1000}, {65280}},
                                               {{1, 256}, {256, 65535}},
                                               {{0, 1, 65535}, {0, 1, 65535}},
                                               {{301, 1000}, {19726, 65535}}};
  for (const auto& [given, expected] : cases) {
    std::vector<InstanceRecord> records(given.size());
    std::vector<const InstanceRecord*> picked;
    for (std::size_t i = 0; i < given.size(); ++i) {
      records[i].weight = given[i];
      picked.push_back(&records[i]);
    }
    for (std::size_t i = 0; i < given.size(); ++i) EXPECT_EQ(DnsWeights(picked).of(records[i]), expected[i]);
  }
}

TEST_F(DnsAnswersTest, what_does_not_exist_is_a_name_error) {
  for (const char* name : {"n9.node.consul",
                           "lue.web.service.consul",
                           "0a000001.addr.dc2.consul",
                           "n1.node.dc2.consul",
                           "n1.node.dc1.dc1.consul",
                           "web.consul",
                           "x.consul",
                           "nothing.service.consul",
                           "down.service.consul",
                           "v2.web.service.consul",
                           "_web._udp.service.consul",
                           "web.service.dc2.consul",
                           "web.query.consul",
                           "web.connect.consul",
                           "web.virtual.consul",
                           "web.ingress.consul",
                           "0a0000.addr.consul",
                           "0a00000x.addr.consul",
                           "8.8.8.8.in-addr.arpa",
                           "999.0.0.10.in-addr.arpa"}) {
    const auto answer = dns::read_answer(respond(name, Type::a));
    EXPECT_EQ(answer.code, Code::name_error) << name;
    EXPECT_EQ(answer.authority().size(), 1u) << name;
  }
  EXPECT_EQ(code("www.example.org"), Code::refused);
  EXPECT_EQ(code("."), Code::format_error);
}

TEST_F(DnsAnswersTest, resolvers_remember_answers_as_long_as_configured) {
  directory_.zone.ttl = 5;
  directory_.zone.negative_ttl = 7;
  EXPECT_THAT(dns::read_answer(respond("n1.node.consul", Type::a)).answers(),
              ElementsAre("n1.node.consul. 5 A 10.0.0.1"));
  EXPECT_THAT(dns::read_answer(respond("x.node.consul", Type::a)).authority(),
              ElementsAre("consul. 7 SOA ns.consul. hostmaster.consul. 1000000000 3600 600 86400 7"));
}

TEST_F(DnsAnswersTest, instances_with_warnings_can_be_left_out) {
  directory_.only_passing = true;
  EXPECT_THAT(answers("web.service.consul", Type::srv), ElementsAre("SRV 1 2560 80 n1.node.dc1.consul."));
}

TEST_F(DnsAnswersTest, tags_of_a_member_are_texts) {
  EXPECT_THAT(
      answers("n1.node.consul", Type::txt),
      ElementsAre("TXT \"a`=b=c\"", "TXT \"rack=" + std::string(250, 'x') + "\" \"" + std::string(50, 'x') + "\""));
}

TEST_F(DnsAnswersTest, a_target_comes_with_its_address_once) {
  auto& web = directory_.services["web"].instances;
  web.push_back(dns_instance("n1", "10.0.0.1", 8080));
  auto additional = dns::read_answer(respond("web.service.consul", Type::srv)).additional();
  std::ranges::sort(additional);
  EXPECT_THAT(additional,
              ElementsAre("db.one.node.dc1.consul. 0 AAAA 2001:db8::1", "n1.node.dc1.consul. 0 A 10.0.0.1"));
}

TEST_F(DnsAnswersTest, a_member_whose_name_no_resolver_accepts_is_named_by_its_address) {
  for (const std::string& name :
       {std::string("a b"), std::string("a..b"), std::string(64, 'a'), std::string("\xc3\xa9")}) {
    directory_.services["web"].instances = {dns_instance(name, "10.0.0.1", 80)};
    EXPECT_THAT(answers("web.service.consul", Type::srv), ElementsAre("SRV 1 256 80 0a000001.addr.dc1.consul."));
  }
}

TEST_F(DnsAnswersTest, a_long_answer_is_cut_to_places_with_their_addresses) {
  fill_large(700);
  const struct {
    std::uint16_t edns_bytes;
    std::size_t answers_min;
  } cases[] = {{0, 7}, {1232, 19}, {8192, 130}};
  for (const auto& example : cases) {
    const Bytes message = respond("large.service.consul", Type::srv, example.edns_bytes);
    EXPECT_LE(message.size(), std::max<std::size_t>(example.edns_bytes, 512));
    const auto answer = dns::read_answer(message);
    EXPECT_TRUE(answer.truncated);
    EXPECT_GE(answer.answers().size(), example.answers_min);
    EXPECT_EQ(answer.answers().size(), answer.additional().size());
  }
  const auto all = dns::read_answer(respond("large.service.consul", Type::srv, 0, dns::Transport::stream));
  EXPECT_FALSE(all.truncated);
  EXPECT_EQ(all.answers().size(), 700u);
  EXPECT_EQ(all.additional().size(), 700u);
}

TEST_F(DnsAnswersTest, a_machine_always_gets_the_same_part_of_a_long_answer) {
  fill_large(300);
  const auto ask = [&](const std::string& client) {
    client_ = dns_address(client);
    auto part = dns::read_answer(respond("large.service.consul", Type::srv, 1232)).answers();
    return std::pair(part.front(), std::set<std::string>(part.begin(), part.end()));
  };
  const auto first = ask("10.0.0.7");
  std::set<std::string> fronts;
  for (int i = 0; i < 20; ++i) {
    const auto again = ask("10.0.0.7");
    EXPECT_EQ(again.second, first.second);
    fronts.insert(again.first);
  }
  EXPECT_GT(fronts.size(), 1u);  // in random order
  EXPECT_NE(ask("10.0.0.8").second, first.second);
  EXPECT_EQ(ask("127.0.0.1").second, ask("10.0.0.1").second);  // this node's own machine
}

TEST_F(DnsAnswersTest, addresses_are_left_out_before_places_are) {
  fill_large(9);
  const auto answer = dns::read_answer(respond("large.service.consul", Type::srv));
  EXPECT_FALSE(answer.truncated);
  EXPECT_EQ(answer.answers().size(), 9u);
  EXPECT_LT(answer.additional().size(), 9u);
}

TEST_F(DnsAnswersTest, the_order_is_random) {
  fill_large(3);
  std::set<std::string> first;
  for (int i = 0; i < 100; ++i)
    first.insert(dns::read_answer(respond("large.service.consul", Type::a)).answers()[0]);
  EXPECT_EQ(first.size(), 3u);
}

}  // namespace
}  // namespace hearsay::agent
