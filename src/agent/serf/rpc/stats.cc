#include "agent/serf/rpc/stats.h"

#include <sys/utsname.h>

#include <iterator>
#include <numeric>
#include <string>
#include <thread>

#include "agent/version.h"
#include "hearsay/coordinates.h"
#include "hearsay/events.h"
#include "hearsay/queries.h"

namespace hearsay::agent::serf_rpc {
namespace {

// As Go calls it.
std::string architecture() {
  utsname system{};
  ::uname(&system);
  const std::string machine = system.machine;
  return machine == "x86_64" ? "amd64" : machine == "aarch64" ? "arm64" : machine;
}

std::string script_of(const Handler& handler) {
  std::string line = shell_line_of(handler);
  if (!line.empty()) return line;
  for (const std::string& word : handler.run) line += (line.empty() ? "" : " ") + word;
  return line;
}

// "user:deploy" -> its script. Leaves out the kinds that Serf does not have.
Tags handler_stats(const std::vector<Handler>& handlers) {
  Tags out;
  for (const Handler& handler : handlers) {
    for (const std::string& name : handler.names) {
      const std::string event_name = name == "*" ? "" : name;
      if (handler.of == Handler::Of::event) out["user:" + event_name] = script_of(handler);
      if (handler.of == Handler::Of::query) out["query:" + event_name] = script_of(handler);
      if (handler.of == Handler::Of::member) out["member-" + name + ":"] = script_of(handler);
    }
  }
  return out;
}

}  // namespace

rpc::StatGroups make_stats(const NodeInfo& info, const AgentConfig& config) {
  using std::to_string;
  const auto count = [&](Status status) { return to_string(info.members[static_cast<std::size_t>(status)]); };
  return {
      {"agent", {{"name", info.self.name}}},
      {"event_handlers", handler_stats(config.handlers)},
      {"runtime",
       {{"arch", architecture()},
        {"cpu_count", to_string(std::thread::hardware_concurrency())},
        {"goroutines", "0"},
        {"max_procs", "1"},
        {"os", "linux"},
        {"version", "hearsay " + std::string(version())}}},
      {"serf",
       {{"coordinate_resets", to_string(info.of<CoordinateFigures>().resets)},
        {"encrypted", info.encrypted ? "true" : "false"},
        // There is one queue for all rumors.
        {"intent_queue", to_string(info.rumors_queued)},
        {"event_queue", "0"},
        {"query_queue", "0"},
        {"event_time", to_string(info.of<EventFigures>().time.value)},
        {"member_time", to_string(info.lamport.value)},
        {"query_time", to_string(info.of<QueryFigures>().time.value)},
        {"health_score", to_string(info.local_health)},
        {"members", to_string(std::accumulate(std::begin(info.members), std::end(info.members), 0u))},
        {"failed", count(Status::failed)},
        {"left", count(Status::left)}}},
      {"tags", info.self.tags},
  };
}

}  // namespace hearsay::agent::serf_rpc
