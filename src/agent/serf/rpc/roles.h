// The clients of Serf's RPC that have a role in place of serf_rpc_auth, and what each command needs.
#pragma once

#include <map>

#include "agent/access/access.h"
#include "agent/serf/rpc/streams.h"
#include "rpc/server.h"

namespace hearsay::agent::serf_rpc {

class ClientRoles {
 public:
  // As rpc::Handler::give_role.
  bool give(const rpc::Client& client, const std::string& token);
  void drop(const rpc::Client& client) { callers_.erase(client); }
  // False: the client has its refusal.
  bool admit(const rpc::Client& client, const rpc::Request& request, const Streams& streams) const;
  // Disconnects the clients whose permissions have changed.
  void set_access(Access access);

 private:
  struct Caller {
    std::string token;
    std::optional<unsigned> user;
    Grants grants{};
  };
  Grants grants_of(const Caller& caller) const;

  Access access_;
  std::map<rpc::Client, Caller> callers_;
};

}  // namespace hearsay::agent::serf_rpc
