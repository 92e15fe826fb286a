// What the DNS interface knows: the members and services of this agent's node.
//
// It has its own table of all members, because DNS ignores the case of names. Notices keep it up to date, so that
// no question has to look at all members or all services.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "agent/dns/directory.h"
#include "agent/dns/outside_names.h"
#include "agent/member/cluster.h"
#include "agent/member/datacenters.h"
#include "base/rng.h"
#include "hearsay/catalogue.h"

namespace hearsay::agent {

// Belongs to the loop's thread.
class ClusterDirectory final : public DnsDirectory {
 public:
  // Answers that there is nothing until fill() is called.
  ClusterDirectory(Cluster& cluster, OutsideNames& outside_names, const DnsZone& zone, bool only_passing,
                   base::Rng& rng);

  // All members, when the agent starts.
  void fill(const std::vector<Member>& members);
  void on_notice(const Notice& notice);

  std::optional<std::string> pick_datacenter(const std::string& name) override;
  bool has_datacenter_below(const std::string& name) override { return dotted_datacenters_.has_below("", name); }
  bool has_member_below(const std::string& name, const std::string& datacenter) override {
    return dotted_members_.has_below(datacenter, name);
  }
  std::shared_ptr<const ServiceRecords> service(const std::string& name) override;
  const DnsMember* member(const std::string& name, const std::string& datacenter) override;
  const DnsMember* member_at(const Address& machine) override;
  std::vector<ServiceAt> services_at(const Address& machine) override;
  std::vector<const DnsMember*> some_members(std::size_t others) override;
  OutsideAddresses outside(const std::string& name, bool may_wait) override {
    return outside_.find(name, may_wait);
  }

 private:
  // Counts names with dots, in groups, and finds their parents.
  class DottedNames {
   public:
    void count(const std::string& group, const std::string& name, bool adds);
    bool has_below(const std::string& group, const std::string& name) const;

   private:
    std::multiset<std::pair<std::string, std::string>> names_;  // each written backwards
  };
  using Key = std::pair<std::string, std::string>;  // a member's name in lower case, and as it is
  struct Entry {
    DnsMember member;
    std::size_t place = 0;                                    // in `all_`
    std::vector<std::pair<Address, std::string>> services{};  // those with an address of their own
  };
  struct Known {
    std::shared_ptr<const ServiceView> view;
    std::shared_ptr<const ServiceRecords> records;
  };

  Entry* find(const std::string& name);
  void put(const Member& member);
  void remove(const std::string& name);
  void read_datacenter(Entry& entry);
  // Adds the member to the tables by address and data centre, or removes it from them.
  void count(const DnsMember& member, bool adds);
  void index_later(const std::string& member);
  void index_next();
  void set_services(Entry& entry, const std::vector<FoundInstance>& instances);

  Cluster& cluster_;
  OutsideNames& outside_;
  const DnsZone& zone_;
  const bool only_passing_;
  base::Rng& rng_;
  std::map<Key, Entry> members_;  // without those that have left
  std::vector<Entry*> all_;       // in any order
  std::string self_;
  std::set<std::pair<Address, std::string>> by_address_;  // machine and name
  std::map<std::string, std::size_t> datacenters_;        // the number of members in each
  Datacenters own_datacenter_;
  DottedNames dotted_datacenters_;
  DottedNames dotted_members_;                       // by data centre, and all under ""
  std::unordered_map<std::string, Known> services_;  // those that were asked for since their last change
  std::set<std::tuple<Address, std::string, std::string>> service_addresses_;  // machine, service and member
  std::set<std::string> unindexed_;  // a few members whose services have changed since they were put there
};

}  // namespace hearsay::agent
