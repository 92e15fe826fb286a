// Questions to the DNS interface: each one is answered by a proper message of at most the accepted size, or not at
// all. The first byte chooses the transport. The same bytes go to multicast DNS.
#include "agent/dns/answers.h"
#include "dns/answer_test.h"
#include "dns/multicast.h"
#include "fuzz/fuzz.h"

using namespace hearsay;

namespace {

class FixedDirectory final : public agent::DnsDirectory {
 public:
  FixedDirectory() {
    member_.name = "n1";
    member_.address = Address::from_ip(as_bytes("\x0a\x01\x01\x01"), 7946);
    member_.tags = {{"role", "web"}};
    ServiceView web;
    for (std::uint16_t port = 1; port <= 40; ++port) {
      FoundInstance instance;
      instance.member = member_.name;
      instance.member_address = member_.address;
      if (port % 3 == 0) instance.address = "10.1.1." + std::to_string(port);
      if (port == 40) instance.address = "www.example.org";
      if (port == 38) instance.address = "web.service.consul";
      instance.port = port;
      instance.tags = {"v1"};
      web.instances.push_back(instance);
    }
    web_ = std::make_shared<const agent::ServiceRecords>(make_service_records(web, zone, false, *this));
  }
  std::optional<std::string> pick_datacenter(const std::string& name) override {
    return name.empty() || name == "dc1" ? std::optional(name) : std::nullopt;
  }
  bool has_datacenter_below(const std::string& /*name*/) override { return false; }
  bool has_member_below(const std::string& /*name*/, const std::string& /*datacenter*/) override { return false; }
  std::shared_ptr<const agent::ServiceRecords> service(const std::string& name) override {
    return name == "web" ? web_ : nullptr;
  }
  const agent::DnsMember* member(const std::string& name, const std::string& /*datacenter*/) override {
    return name == member_.name ? &member_ : nullptr;
  }
  const agent::DnsMember* member_at(const Address& machine) override {
    return same_ip(machine, member_.address) ? &member_ : nullptr;
  }
  std::vector<ServiceAt> services_at(const Address& /*machine*/) override { return {{"web", "dc1"}}; }
  std::vector<const agent::DnsMember*> some_members(std::size_t /*others*/) override { return {&member_}; }
  agent::OutsideAddresses outside(const std::string& /*name*/, bool /*may_wait*/) override { return {}; }

  const agent::DnsZone zone{{dns::make_name("consul")}, 0, 0};

 private:
  agent::DnsMember member_;
  std::shared_ptr<const agent::ServiceRecords> web_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  static FixedDirectory directory;
  const Bytes message = fuzz::exact({data + 1, size - 1});
  const auto transport = (data[0] & 1) == 0 ? dns::Transport::datagram : dns::Transport::stream;
  for (const Address& found : dns::read_serf_answer(message, "a")) REQUIRE(found.is_unicast() && found.port != 0);
  const Address own = Address::from_ip(as_bytes("\x0a\x01\x01\x01"), 7946);
  if (const Bytes ours = dns::make_serf_answer(message, "a", "n1", own); !ours.empty())
    REQUIRE(dns::read_serf_answer(ours, "a") == std::vector{own});
  base::Rng rng(data[0]);
  Bytes answer;
  const auto outcome = dns::respond(
      message, {transport},
      [&](const dns::Question& question, dns::Answer& to) {
        agent::answer_dns(question, directory.zone, directory, rng, 1, to);
      },
      answer);
  if (!outcome) return 0;
  const auto question = dns::read_question(message);
  REQUIRE(transport == dns::Transport::stream ||
          answer.size() <= (question->edns ? question->edns->bytes_max : dns::kPlainBytesMax));
  REQUIRE(dns::read_answer(answer).code == outcome->code);
  return 0;
}
