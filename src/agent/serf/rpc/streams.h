// What clients of Serf's RPC have subscribed to: news (`stream`) and the log (`monitor`). They answer the queries
// among the news with `respond`.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "agent/member/cluster.h"
#include "agent/member/query_desk.h"
#include "agent/serf/rpc/filters.h"
#include "hearsay/queries.h"
#include "rpc/server.h"

namespace hearsay::agent::serf_rpc {

class Streams {
 public:
  // Both must outlive this object.
  Streams(Cluster& cluster, QueryDesk& desk) : cluster_(cluster), desk_(desk) {}

  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Stream& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Monitor& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Stop& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Respond& request);
  void on_closed(const rpc::Client& client);
  bool has(const rpc::Client& client) const { return subscribers_.contains(client); }

  void on_notice(const Notice& notice);
  void on_log(LogLevel level, WallTime time, std::string_view line);
  // None: no query with this ID waits for an answer.
  std::optional<std::string> name_of_query(std::uint64_t id) const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Monitor {
    std::uint64_t seq = 0;
    LogLevel level = LogLevel::info;
  };
  struct Subscriber {
    std::map<std::uint64_t, StreamFilter> streams;  // by the number of their request
    std::optional<Monitor> monitor;
  };
  struct OpenQuery {
    std::uint64_t id = 0;
    std::shared_ptr<QueryTicket> ticket;
    Clock::time_point until;
    std::string name;
  };
  struct LogLine {
    LogLevel level = LogLevel::info;
    std::string text;
  };

  // Returns whether any client got it.
  bool push(std::string_view event, std::string_view name, const std::function<Bytes()>& encode);
  void on_query(const QueryAsked& query);
  void take_queries();

  Cluster& cluster_;
  QueryDesk& desk_;
  std::map<rpc::Client, Subscriber> subscribers_;
  std::deque<OpenQuery> open_;  // oldest first
  std::uint64_t queries_ = 0;
  std::deque<LogLine> recent_;
};

}  // namespace hearsay::agent::serf_rpc
