// Finds the agents of a cluster on the local network and joins them, and lets them find this one, as
// `serf agent -discover` does. The messages are in dns/multicast.h.
//
// It asks at once, and then at pauses that double up to a minute. Answers go only to the one who asked: Serf joins
// every agent whose answer it overhears, also those of other clusters. Interfaces are looked up before each
// question, because they may come up late.
//
// A firewall that admits only port 5353 drops the answers. So a question names its asker, whom the others then
// join.
#pragma once

#include <functional>
#include <memory>

#include "agent/config/config.h"
#include "agent/log/log.h"
#include "agent/member/cluster.h"

namespace boost::asio {
class io_context;
}

namespace hearsay::agent {

// Belongs to the loop's thread. Must end before the cluster. Failures are logged, and it tries again.
class Mdns {
 public:
  Mdns(boost::asio::io_context& loop, Cluster& cluster, Log& log, const AgentConfig& config,
       std::function<Address()> advertised);

 private:
  class Search;
  std::shared_ptr<Search> search_;
};

}  // namespace hearsay::agent
