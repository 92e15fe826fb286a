// Looks up the host names that instances have as their address, with the machine's resolver. Neither dnsmasq nor
// the C library follows an alias by itself, so its addresses must come with it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <map>
#include <memory>
#include <string>

#include "agent/dns/directory.h"
#include "runtime/net/resolver.h"

namespace hearsay::agent {

// Finds a name in /etc/hosts or in DNS. Only a name without dots gets the machine's search domains: a wildcard in
// one of them would otherwise answer for a full name that does not exist.
Resolved look_up_instance(const std::string& absolute_name, std::uint16_t port, bool v4, bool v6);

// Belongs to the loop's thread.
class OutsideNames {
 public:
  explicit OutsideNames(boost::asio::io_context& loop, net::Resolver::Lookup lookup = look_up_instance);
  // As DnsDirectory::outside. The wait must be used at once or not at all, and takes a second at most.
  OutsideAddresses find(const std::string& name, bool may_wait);

 private:
  struct Entry;
  void resume(Entry& entry);

  boost::asio::io_context& loop_;
  SocketCounters counters_;
  net::Resolver resolver_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
  std::size_t waiting_ = 0;  // questions
};

}  // namespace hearsay::agent
