// The agent's DNS interface (`dns = "127.0.0.1:8600"`): Consul's names, below "consul." and a domain of our own.
// names.h lists them. Members and services are answered from memory, whatever the state of the rest of the cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "agent/member/completeness.h"
#include "dns/server.h"
#include "hearsay/address.h"
#include "hearsay/notice.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace boost::asio {
class io_context;
}

namespace hearsay::agent {

class Cluster;

struct DnsOptions {
  Address listen{};
  std::string domain = "hearsay";  // in addition to "consul"
  std::string datacenter = "dc1";  // the configured value "dc", which must be a label
  Duration ttl{};                  // how long resolvers may remember answers; whole seconds
  Duration negative_ttl{};         // ... that there is no such name or record
  bool only_passing = false;       // also leaves out instances with warnings
  // Unless it is whole, clients get SERVFAIL instead of a denial, so that they ask somebody else. Null: it is
  // whole.
  FindCompleteness completeness{};
};

// None: DnsApi::start accepts it.
std::optional<Error> validate_dns_domain(const std::string& domain);
std::optional<Error> validate_dns_datacenter(const std::string& datacenter);

struct DnsFigures : dns::ServerCounters {
  static constexpr std::string_view kKind = "dns";
  void fields(Fields& to) const;
  std::string line() const;
};

// Belongs to the loop's thread.
class DnsApi {
 public:
  // `cluster` must outlive the result. Errors: invalid_config (the domain or the datacenter), io (the address is
  // taken, or not permitted).
  static Result<std::unique_ptr<DnsApi>> start(boost::asio::io_context& loop, Cluster& cluster, DnsOptions options);
  ~DnsApi();
  DnsApi(const DnsApi&) = delete;
  DnsApi& operator=(const DnsApi&) = delete;

  // REQUIRES: gets all notices of the node. Otherwise, answers about members become outdated.
  void on_notice(const Notice& notice);
  Address bound() const;
  ServiceReport figures() const;

 private:
  struct Impl;
  explicit DnsApi(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay::agent
