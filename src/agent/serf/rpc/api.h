// Serf's RPC in an agent: the `serf` command and other clients of Serf use hearsay through it (docs/serf.md).
// Belongs to the loop's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "agent/member/query_desk.h"
#include "agent/serf/rpc/commands.h"
#include "agent/serf/rpc/queries.h"
#include "agent/serf/rpc/roles.h"
#include "agent/serf/rpc/streams.h"
#include "rpc/server.h"

namespace hearsay::agent::serf_rpc {

struct RpcFigures {
  static constexpr std::string_view kKind = "serf_rpc";
  void fields(Fields& to) const;
  std::string line() const;

  rpc::ServerCounters counters;
};

class RpcApi final : rpc::Handler {
 public:
  // REQUIRES: the setting serf_rpc. The desk must outlive the result. Errors: io.
  static Result<std::shared_ptr<RpcApi>> start(const AgentParts& agent, QueryDesk& desk);
  RpcApi(const AgentParts& agent, QueryDesk& desk);
  ~RpcApi();
  RpcApi(const RpcApi&) = delete;
  RpcApi& operator=(const RpcApi&) = delete;

  void on_notice(const Notice& notice);
  void set_key(const std::string& key) { server_->set_key(key); }
  void set_access(const Access& access) { roles_.set_access(access); }
  Address bound() const { return server_->bound(); }
  RpcFigures figures() const { return {server_->counters()}; }

 private:
  void on_request(const rpc::Client& client, rpc::Request request) override;
  void on_closed(const rpc::Client& client) override;
  bool has_streams(const rpc::Client& client) const override {
    return streams_.has(client) || queries_.has(client);
  }
  bool give_role(const rpc::Client& client, const std::string& token) override {
    return roles_.give(client, token);
  }
  void drop_role(const rpc::Client& client) override { roles_.drop(client); }
  void on_warning(const std::string& line) override;

  Log& log_;
  std::shared_ptr<Commands> commands_;
  Queries queries_;
  Streams streams_;
  ClientRoles roles_;
  std::chrono::steady_clock::time_point warnings_since_{};
  unsigned warnings_ = 0;
  std::unique_ptr<rpc::Server> server_;
};

}  // namespace hearsay::agent::serf_rpc
