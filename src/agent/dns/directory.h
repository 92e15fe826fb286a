// What the DNS interface knows: the members and services of this agent's node.
//
// It keeps a table of its own of all members, because DNS ignores the case of names. Notices keep it up to date.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "agent/cluster.h"
#include "agent/dns/answers.h"
#include "hearsay/catalogue.h"

namespace hearsay::agent {

// Belongs to the loop's thread.
class ClusterDirectory final : public DnsDirectory {
 public:
  // Answers that there is nothing until fill() is called.
  ClusterDirectory(Cluster& cluster, const DnsZone& zone, bool only_passing, base::Rng& rng);

  // All members, when the agent starts.
  void fill(const std::vector<Member>& members);
  void on_notice(const Notice& notice);

  std::shared_ptr<const ServiceRecords> service(const std::string& name) override;
  const Member* member(const std::string& name) override;
  const Member* member_at(const Address& machine) override;
  std::string service_at(const Address& machine) override;
  std::vector<const Member*> some_members(std::size_t others) override;

 private:
  struct Known {
    std::shared_ptr<const ServiceView> view;
    std::shared_ptr<const ServiceRecords> records;
  };
  void put(const Member& member);
  void remove(const std::string& name);
  void index_services();

  Cluster& cluster_;
  const DnsZone& zone_;
  const bool only_passing_;
  base::Rng& rng_;
  std::vector<Member> members_;                           // in any order
  std::unordered_map<std::string, std::size_t> by_name_;  // in lower case
  std::multimap<Address, std::string> by_address_;        // machine -> name in lower case
  std::string self_;                                      // in lower case
  std::unordered_map<std::string, Known> services_;       // in lower case
  std::map<Address, std::string> service_addresses_;
  std::chrono::steady_clock::time_point indexed_{};
  bool index_is_old_ = true;
};

}  // namespace hearsay::agent
