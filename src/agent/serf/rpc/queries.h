// The queries that clients of Serf's RPC ask.
//
// The end of a query is sent when its time is over, as in Serf, even if all have answered long before. The `serf`
// command may drop answers that the end follows closely.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "agent/config/live_settings.h"
#include "agent/member/cluster.h"
#include "rpc/server.h"

namespace hearsay::agent::serf_rpc {

class Queries {
 public:
  // All must outlive this object.
  Queries(boost::asio::io_context& loop, Cluster& cluster, const LiveSettings& live)
      : loop_(loop), cluster_(cluster), live_(live) {}

  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Query& request);
  // Withdraws its queries.
  void on_closed(const rpc::Client& client) { running_.erase(client); }
  bool has(const rpc::Client& client) const { return running_.contains(client); }

 private:
  class Running;
  void ask(const std::shared_ptr<Running>& running, const rpc::Query& request, const std::vector<Member>& members);
  void forget(const rpc::Client& client, const Running* running);

  boost::asio::io_context& loop_;
  Cluster& cluster_;
  const LiveSettings& live_;
  std::map<rpc::Client, std::vector<std::shared_ptr<Running>>> running_;
};

}  // namespace hearsay::agent::serf_rpc
