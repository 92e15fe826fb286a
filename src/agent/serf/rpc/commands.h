// The commands of Serf's RPC that read or change something once. They succeed and fail where a Serf agent does,
// because scripts look at the exit status of `serf`.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "agent/config/live_settings.h"
#include "agent/log/log.h"
#include "agent/member/cluster.h"
#include "rpc/server.h"

namespace hearsay::agent::serf_rpc {

// All must outlive the commands.
struct AgentParts {
  boost::asio::io_context& loop;
  Cluster& cluster;
  LiveSettings& live;
  Log& log;
  // Calls its argument when all earlier changes are on the disk, or cannot be saved.
  std::function<void(std::function<void()>)> when_saved;
  // Ends the agent.
  std::function<void()> on_left;
};

class Commands : public std::enable_shared_from_this<Commands> {
 public:
  explicit Commands(AgentParts agent) : agent_(std::move(agent)) {}

  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Event& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::ForceLeave& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Join& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Members& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::ChangeTags& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Leave& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Keys& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::Stats& request);
  void run(const rpc::Client& client, std::uint64_t seq, const rpc::GetCoordinate& request);

  void on_notice(const Notice& notice);

 private:
  using Clock = std::chrono::steady_clock;
  using Ended = std::function<void(const Result<void>&)>;
  // A member that was still up when it was forced to leave.
  struct Forced {
    bool prune = false;
    Clock::time_point until;
  };

  // Serf queues what our node refuses for the moment (wrong_state). So this repeats the attempt, until `until`.
  void insist(std::function<void(Ended)> attempt, Ended ended, Clock::time_point until);
  void set_replay(bool replay, std::function<void()> then);

  AgentParts agent_;
  std::map<std::string, Forced> forced_;
};

}  // namespace hearsay::agent::serf_rpc
