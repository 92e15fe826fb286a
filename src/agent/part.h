// The one interface between the agent and its parts. Each part has a function in agent/agent_start that starts it
// and returns this. A part sets only what it needs. All is called on the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/access/access.h"
#include "hearsay/node.h"
#include "hearsay/notice.h"

namespace hearsay::agent {

struct Part {
  using Done = std::function<void()>;

  // Keeps it alive. Parts are stopped and destroyed in the reverse order of their start.
  std::shared_ptr<void> object{};
  std::string banner{};  // its lines in the agent's first message
  // All parts have started, and the loop runs.
  std::function<void()> run{};
  // The configuration in force has changed.
  std::function<void()> reconfigure{};
  // The configuration in force or a token has changed.
  std::function<void(const Access&)> set_access{};
  // True: the notice is a request to this part, and neither the log nor other parts get it.
  std::function<bool(const Notice&)> take_notice{};
  std::function<void(const Notice&)> on_notice{};
  // For /v1/info and /metrics.
  std::function<ServiceReport()> figures{};
  // Its table that can become full.
  std::function<LimitUse()> limit{};
  // Gives up what it leads, because the agent leaves or stops.
  std::function<void(Done)> step_down{};
  std::function<void(Done)> stop{};
  bool ends_at_stop = false;  // it has nothing to finish, and is destroyed when the agent begins to stop
};

}  // namespace hearsay::agent
