#include "agent/dns/dns_api.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <random>
#include <utility>

#include "agent/dns/answers.h"
#include "agent/dns/cluster_directory.h"
#include "base/ascii.h"
#include "dns/name.h"

namespace hearsay::agent {
namespace {

constexpr std::uint16_t kConsulsDnsPort = 8600;
constexpr std::chrono::seconds kTtlMax{0x7fff'ffff};  // RFC 2181, 8

std::uint32_t ttl_seconds(Duration ttl) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(ttl);
  return static_cast<std::uint32_t>(std::clamp(seconds, std::chrono::seconds(0), kTtlMax).count());
}

std::uint32_t unix_seconds() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::seconds>(now).count());
}

std::uint64_t dns_seed() {
  std::random_device system;
  return std::uint64_t{system()} << 32 | system();
}

Result<DnsZone> make_zone(const DnsOptions& options) {
  if (auto error = validate_dns_domain(options.domain)) return Failure(*std::move(error));
  if (auto error = validate_dns_datacenter(options.datacenter)) return Failure(*std::move(error));
  const std::string domain = base::lower_case(dns::make_name(options.domain));
  DnsZone zone{{}, ttl_seconds(options.ttl), ttl_seconds(options.negative_ttl)};
  const std::string consul = dns::make_name("consul");
  if (domain != consul) zone.domains.push_back(domain);
  zone.domains.push_back(consul);
  return zone;
}

// An Error has no errno, so the system is asked again.
template <class Protocol>
bool is_in_use(boost::asio::io_context& loop, const Address& address) {
  boost::system::error_code error;
  const typename Protocol::endpoint place(boost::asio::ip::make_address(ip_to_string(address), error),
                                          address.port);
  typename Protocol::socket socket(loop);
  if (!error) socket.open(place.protocol(), error);
  if (!error) socket.bind(place, error);
  return error == boost::asio::error::address_in_use;
}

Error listen_error(boost::asio::io_context& loop, Error error, const Address& listen) {
  const bool is_taken =
      is_in_use<boost::asio::ip::udp>(loop, listen) || is_in_use<boost::asio::ip::tcp>(loop, listen);
  error.cause = "cannot answer DNS on " + to_string(listen) + ": " + error.cause;
  if (is_taken && listen.port == kConsulsDnsPort) {
    error.cause =
        "cannot answer DNS on " + to_string(listen) + ": the port is taken; a Consul agent uses port 8600, too";
    error.cure = "choose another one with dns = \"" + ip_to_string(listen) + ":8601\"";
    if (!listen.is_v4()) error.cure = "choose another one with dns = \"[" + ip_to_string(listen) + "]:8601\"";
  } else if (is_taken) {
    error.cure += "; dns = chooses the address";
  }
  return error;
}

}  // namespace

void DnsFigures::fields(Fields& to) const {
  to.number("udp_questions_total", datagrams, "questions answered over UDP");
  to.number("tcp_questions_total", streamed, "questions answered over TCP");
  to.number("unknown_total", unknown,
            "answers that a name does not exist, or that a service has no healthy instance");
  to.number("refused_total", refused, "questions refused: about other domains, or of an unsupported kind");
  to.number("malformed_total", malformed, "messages that were no proper questions");
  to.number("truncated_total", truncated, "answers that did not fit; the client was told to use TCP");
  to.number("unsent_total", unsent, "answers that the system refused to send");
  to.number("connections", connections_open, "open TCP connections");
  to.number("connections_total", connections, "TCP connections accepted");
  to.number("replaced_total", connections_replaced, "TCP connections closed to make room for a new one");
  to.number("timeouts_total", timeouts, "TCP connections closed because they were inactive");
}

std::string DnsFigures::line() const {
  return std::to_string(datagrams + streamed) + " questions answered, " + std::to_string(connections_open) +
         " connections open";
}

struct DnsApi::Impl {
  Impl(boost::asio::io_context& loop, Cluster& the_cluster, DnsZone the_zone, bool only_passing)
      : cluster(the_cluster),
        zone(std::move(the_zone)),
        rng(dns_seed()),
        outside(loop),
        directory(cluster, outside, zone, only_passing, rng) {}

  Cluster& cluster;
  const DnsZone zone;
  base::Rng rng;
  OutsideNames outside;
  ClusterDirectory directory;
  FindCompleteness completeness;
  std::unique_ptr<dns::Server> server;
};

std::optional<Error> validate_dns_domain(const std::string& domain) {
  const std::string name = dns::make_name(domain);
  // The names of members and services need the rest.
  if (!name.empty() && name.size() <= 100 && dns::is_host_name(domain)) return std::nullopt;
  return Error{Errc::invalid_config, "\"" + domain + "\" cannot be a domain",
               "choose letters, digits and '-' with dots between them, as in dns_domain = \"hearsay\""};
}

std::optional<Error> validate_dns_datacenter(const std::string& datacenter) {
  const std::string label = base::lower_case(datacenter);
  if (dns::is_host_name(label) && dns::labels_of(dns::make_name(label)).size() == 1 && !label.ends_with('.'))
    return std::nullopt;
  return Error{Errc::invalid_config, "\"" + datacenter + "\" cannot be a datacenter in DNS",
               "choose at most 63 letters, digits and '-', such as \"dc1\""};
}

Result<std::unique_ptr<DnsApi>> DnsApi::start(boost::asio::io_context& loop, Cluster& cluster, DnsOptions options) {
  auto zone = make_zone(options);
  if (!zone) return Failure(zone.error());
  const auto impl = std::make_shared<Impl>(loop, cluster, std::move(*zone), options.only_passing);
  impl->completeness = std::move(options.completeness);
  const auto handler = [raw = impl.get()](const dns::Question& question, dns::Answer& answer) {
    using Level = Completeness::Level;
    const Level level = raw->completeness ? raw->completeness(SharedData::published).level : Level::whole;
    if (level == Level::awaited) return answer.set_code(dns::Code::server_failure);
    answer_dns(question, raw->zone, raw->directory, raw->rng, unix_seconds(), answer);
    // Resolvers would remember that the name has no address, and ask no other agent.
    const bool denies = answer.count(dns::Section::answer) == 0 && answer.count(dns::Section::authority) > 0;
    if (level != Level::whole && denies) answer.set_code(dns::Code::server_failure);
  };
  auto server = dns::Server::start(loop, options.listen, handler);
  if (!server) return Failure(listen_error(loop, server.error(), options.listen));
  impl->server = std::move(*server);
  // The node must be read on the loop's thread, which may not run yet.
  boost::asio::post(loop, [weak = std::weak_ptr(impl)] {
    const auto self = weak.lock();
    if (!self) return;
    self->cluster.members([weak](const Cluster::Members& members, Now) {
      if (const auto again = weak.lock()) again->directory.fill(*members);
    });
  });
  return std::unique_ptr<DnsApi>(new DnsApi(impl));
}

DnsApi::DnsApi(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
DnsApi::~DnsApi() = default;

void DnsApi::on_notice(const Notice& notice) { impl_->directory.on_notice(notice); }
Address DnsApi::bound() const { return impl_->server->bound(); }
ServiceReport DnsApi::figures() const { return DnsFigures{impl_->server->counters()}; }

}  // namespace hearsay::agent
