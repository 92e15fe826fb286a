#include "agent/dns/directory.h"

#include "base/ascii.h"

namespace hearsay::agent {

std::string DnsDirectory::name_of(const std::string& member_name, const Address& address,
                                  const std::string& datacenter) {
  const DnsMember* found = member(base::lower_case(member_name), std::string(dns_label_of(datacenter)));
  const bool is_taken = found != nullptr && found->name != member_name;
  std::string name = is_taken ? "" : dns_name_of(member_name, "node", datacenter);
  return name.empty() ? dns_name_of(address, datacenter) : name;
}

}  // namespace hearsay::agent
