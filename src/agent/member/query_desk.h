// Shares the queries that this agent gets among those that may answer them: handlers, and clients of Serf's RPC.
// The first answer counts. Belongs to the loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "agent/member/cluster.h"

namespace hearsay::agent {

// The right to answer a query. When the last holder drops it without an answer, the asker is told that none will
// come.
class QueryTicket {
 public:
  QueryTicket(Cluster& cluster, std::uint64_t number) : cluster_(cluster), number_(number) {}
  ~QueryTicket();
  QueryTicket(const QueryTicket&) = delete;
  QueryTicket& operator=(const QueryTicket&) = delete;

  std::uint64_t number() const { return number_; }
  bool answered = false;

 private:
  Cluster& cluster_;
  std::uint64_t number_;
};

class QueryDesk {
 public:
  enum class Taker : std::uint8_t { handlers, serf_rpc };

  // The cluster must outlive this object and its tickets.
  explicit QueryDesk(Cluster& cluster) : cluster_(cluster) {}

  // Replaces the names of the queries that this taker may answer; "*": all.
  void take(Taker taker, std::set<std::string> names);
  // The ticket with this QueryAsked::ticket, the same for all takers.
  std::shared_ptr<QueryTicket> ticket(std::uint64_t number);

 private:
  Cluster& cluster_;
  std::map<Taker, std::set<std::string>> names_;
  std::set<std::string> taken_;
  std::weak_ptr<QueryTicket> latest_;
};

}  // namespace hearsay::agent
