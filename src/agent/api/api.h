// The agent's HTTP interface: a table of routes under /v1, the stream of notices, and metrics.
//
// Requests run on the loop's thread, and are answered when the node has answered. Nothing here blocks. All answers
// are JSON, except /metrics (Prometheus text) and /v1/monitor (server-sent events).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agent/api/info_views.h"
#include "agent/api/route_group.h"
#include "agent/api/services.h"
#include "agent/api/views.h"
#include "agent/config/live_settings.h"
#include "agent/member/cluster.h"
#include "http/server.h"

namespace hearsay::agent {

namespace overview {
class Overview;
}

class Api {
 public:
  // `on_left` is called after the answer to a leave over HTTP.
  Api(Cluster& cluster, LiveSettings& live, std::function<void()> on_left);

  using Reload = std::function<void(const std::function<void(Result<Reloaded>)>& done)>;
  // Sets the function that reloads. Without it, reloads are refused.
  void set_reload(Reload reload) { reload_ = std::move(reload); }

  using Keep = std::function<void(std::function<void(const Result<void>&)> done)>;
  // Calls `done` when all earlier changes are on the disk. Without it, nothing is saved.
  void set_keep(Keep keep) { keep_ = std::move(keep); }

  // This node left its cluster before it was started, and does not look for its members.
  void set_has_left_before(bool has_left_before) { has_left_before_ = has_left_before; }

  // Adds the routes of services. `local` may be null, and must outlive the server.
  void add_services(LocalServices* local);

  void add(std::unique_ptr<RouteGroup> api);

  // Adds the routes of agent/overview, and begins to remember the last hour.
  void add_overview(boost::asio::io_context& loop);
  // True: the notice is another agent's question for its overview. It is answered, and concerns nobody else.
  bool answer_overview(const Notice& notice);

  // The agent's own figures, shown beside those of the services.
  void set_figures(std::function<std::vector<ServiceReport>()> figures) { figures_ = std::move(figures); }

  // Without it, the agent's own user and root may change something, and everybody may read. Ends the streams and
  // waiting requests that are no longer allowed.
  void set_access(Access access);
  // Until this is true, reads of services wait.
  void set_has_catalogue(std::function<bool()> has) { has_catalogue_ = std::move(has); }

  void set_facts(AgentFacts facts) { facts_ = std::move(facts); }
  // The server whose figures /v1/info shows; must outlive this object. Null: zeros.
  void set_server(http::Server* server) { server_ = server; }

  void handle(const http::Request& request, std::shared_ptr<http::Exchange> exchange);
  // http::ServerOptions::larger_body
  std::size_t larger_body(const http::Request& head, const Access::FindUser& find_user) const;
  // Finds out why this agent is not in its cluster yet. The text is empty if it is.
  void ask_readiness(std::function<void(std::string_view why_not)> done);
  // Sends the notice to all readers of /v1/monitor.
  void on_notice(const Notice& notice);
  // Ends these streams.
  void close_streams() { streams_.clear(); }

 private:
  std::vector<Route> own_routes();

  void info(const http::Request& request, const std::string& name, Reply reply);
  void health(const http::Request& request, const std::string& name, Reply reply);
  void ready(const http::Request& request, const std::string& name, Reply reply);
  void version(const http::Request& request, const std::string& name, Reply reply);
  void monitor(const http::Request& request, const std::string& name, Reply reply);
  void metrics(const http::Request& request, const std::string& name, Reply reply);
  void leave(const http::Request& request, const std::string& name, Reply reply);
  void tags(const http::Request& request, const std::string& name, Reply reply);
  void set_tags(const http::Request& request, const std::string& name, Reply reply);
  void change_tags(const http::Request& request, const std::string& name, Reply reply);
  void settings(const http::Request& request, const std::string& name, Reply reply);
  void access(const http::Request& request, const std::string& name, Reply reply);
  void reload(const http::Request& request, const std::string& name, Reply reply);
  // Makes the change, and answers with the new tags.
  void apply_tags(const TagChange& change, Reply reply);
  http::ServerCounters server_counters() const;
  NodeInfo with_own_figures(NodeInfo info) const;

  Cluster& cluster_;
  LiveSettings& live_;
  Reload reload_;
  Keep keep_;
  bool has_left_before_ = false;
  std::function<void()> on_left_;
  Access access_;
  std::function<bool()> has_catalogue_;  // null: always
  AgentFacts facts_;
  std::function<std::vector<ServiceReport>()> figures_;
  http::Server* server_ = nullptr;
  ServicesApi* services_ = nullptr;  // one of apis_
  std::vector<std::unique_ptr<RouteGroup>> apis_;
  std::shared_ptr<overview::Overview> overview_;
  std::vector<Route> routes_;
  std::vector<std::shared_ptr<http::EventStream>> streams_;
};

}  // namespace hearsay::agent
