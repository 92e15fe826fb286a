// The agent: a host with configuration, a data directory, an HTTP interface and a log.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/config.h"
#include "agent/config/live_settings.h"
#include "agent/log/log.h"
#include "hearsay/address.h"
#include "hearsay/result.h"

namespace boost::asio {
class io_context;
}

namespace hearsay::agent {

// Belongs to the loop's thread.
class Agent {
 public:
  // Opens the data directory, binds, and begins to join. Errors have cause and cure; nothing is left running then.
  // `on_end` is called once if the agent should end: with 0 after a leave over HTTP, with 1 if the node has become
  // defunct. `load` reads the configuration for a reload; null: there is no file.
  static Result<std::unique_ptr<Agent>> start(boost::asio::io_context& loop, AgentConfig config, Log& log,
                                              std::function<void(int status)> on_end,
                                              std::function<Loaded()> load = {});
  // Stops without leaving. Saves its state before this returns.
  ~Agent();
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  // Leaves the cluster; `done` is called when the others know.
  void leave(std::function<void(Result<void>)> done);
  // Reads the configuration again, applies the changes that it can, and logs the result.
  void reload(std::function<void(Result<Reloaded>)> done = {});
  // Finds out why this agent is not in its cluster yet. The text is empty if it is.
  void ask_readiness(std::function<void(std::string_view why_not)> done);
  // Comes before stop(): passes on the events and writes that were accepted, and refuses further ones.
  void hand_over(std::function<void(bool has_all_writes)> done);
  // Ends the HTTP server. Requests in progress may finish.
  void stop(std::function<void()> done);

  // The settings in force.
  const AgentConfig& config() const;
  std::optional<Address> http() const;
  Address gossip() const;
  // What the agent prints at its start.
  std::string banner() const;

  struct Impl;

 private:
  explicit Agent(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

// Runs an agent in this process until a signal or a command ends it, and returns the exit status. Handles SIGINT,
// SIGTERM, and SIGHUP, which reloads with `load`.
int run_agent(AgentConfig config, const std::vector<std::string>& warnings, std::function<Loaded()> load);

}  // namespace hearsay::agent
