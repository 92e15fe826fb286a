// What the answers of the DNS interface are made from. Names are in lower case.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/dns/instance_records.h"
#include "dns/message.h"
#include "hearsay/member.h"

namespace hearsay::agent {

struct DnsMember : Member {
  std::string datacenter{};
};

// The addresses of a name that is in none of our domains.
struct OutsideAddresses {
  std::vector<Address> addresses{};
  dns::Wait wait{};  // not null: they are being looked up
};

// An empty `datacenter` stands for all. Pointers to members are valid until the next notice.
class DnsDirectory {
 public:
  virtual ~DnsDirectory() = default;
  // As Datacenters::pick.
  virtual std::optional<std::string> pick_datacenter(const std::string& name) = 0;
  // Whether the name of a data centre, or of a member, ends with a dot and this.
  virtual bool has_datacenter_below(const std::string& name) = 0;
  virtual bool has_member_below(const std::string& name, const std::string& datacenter) = 0;
  // Null: there is no such service.
  virtual std::shared_ptr<const ServiceRecords> service(const std::string& name) = 0;
  // Null: there is none, or it has left.
  virtual const DnsMember* member(const std::string& name, const std::string& datacenter) = 0;
  virtual const DnsMember* member_at(const Address& machine) = 0;
  // A few of the services that have an instance with this address of its own, healthy or not.
  struct ServiceAt {
    std::string service;  // as it was registered
    std::string datacenter;
  };
  virtual std::vector<ServiceAt> services_at(const Address& machine) = 0;
  // This node, and up to `others` other members that are up, at random.
  virtual std::vector<const DnsMember*> some_members(std::size_t others) = 0;
  // `name` is in the form of messages. Without `may_wait`, only what is known already.
  virtual OutsideAddresses outside(const std::string& name, bool may_wait) = 0;

  // The name that leads to a member, as dns_name_of() makes them. It is that of its address if resolvers would not
  // accept its own, or if that leads to a member whose name differs only in its case.
  std::string name_of(const std::string& member_name, const Address& address, const std::string& datacenter);
};

}  // namespace hearsay::agent
