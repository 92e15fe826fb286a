// What the parts of a running agent share. Private to agent/agent, which runs them, and agent/agent_start, which
// starts them.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/access/token_store.h"
#include "agent/agent.h"
#include "agent/api/self.h"
#include "agent/checks/local_services.h"
#include "agent/config/secrets.h"
#include "agent/handlers/handlers.h"
#include "agent/log/limit_warnings.h"
#include "agent/log/notices.h"
#include "agent/member/completeness.h"
#include "agent/member/local_files.h"
#include "agent/part.h"
#include "api/text.h"
#include "runtime/host/persistence.h"
#include "runtime/net/background_task.h"

namespace hearsay::agent {

struct Agent::Impl : std::enable_shared_from_this<Agent::Impl> {
  Impl(boost::asio::io_context& the_loop, AgentConfig the_config, Log& the_log, std::function<void(int)> the_end,
       std::function<Loaded()> load)
      : loop(the_loop),
        config(the_config),
        live(std::move(the_config), reader_of(std::move(load))),
        log(the_log),
        on_end(std::move(the_end)),
        load_timer(loop),
        log_timer(loop),
        limit_timer(loop),
        reader(loop) {}

  // Reads the configuration in another thread, because its disk may hang.
  LiveSettings::Load reader_of(std::function<Loaded()> load);

  // Starts the host, and then all parts.
  Result<void> start();
  Result<void> open_persistence(HostOptions& options);
  Result<void> start_host();
  Result<Part> start_mdns();
  Result<Part> start_tags_file();
  Result<Part> start_own_keys();
  Result<Part> start_log();
  Result<Part> start_files();
  Result<Part> start_services();
  Result<Part> start_tokens();
  Result<Part> start_api();
  Result<Part> start_overview();
  Result<Part> start_http();
  Result<Part> start_dns();
  Result<Part> start_consul();
  Result<Part> start_handlers();
  Result<Part> start_serf_rpc();
  Result<Part> start_etcd_elections();
  Result<Part> start_voted_elections();
  Result<Part> start_handler_queue();

  // Calls a member function with the arguments, unless the agent is gone.
  template <class Method>
  auto weakly(Method method) {
    return [weak = weak_from_this(), method](const auto&... arguments) {
      if (const auto alive = weak.lock()) std::invoke(method, *alive, arguments...);
    };
  }
  // Calls this function of each part that has it, the last part first. Calls `done` when all have finished.
  void wait_for_parts(std::function<void(Part::Done)> Part::* step, Part::Done done);
  http::CertificateSource certificate() const {
    return [this] { return *config.certificate; };
  }
  FindCompleteness completeness() {
    return [this](SharedData data) { return first_copy.completeness(*host, data); };
  }
  std::function<Address()> advertised() const {
    return [this] { return host->advertised(); };
  }

  // The values that this agent publishes because of its configuration.
  Tags own_keys() const;
  // Publishes new ones, and deletes those that are no longer configured.
  void publish_own_keys();
  void configure_handlers(const std::vector<Leader>& leaders);
  void on_handler_notice(ServiceReport report);
  void watch_load();
  // Adds those of the parts.
  void add_figures(NodeInfo& info) const;
  void watch_limits();
  void on_settings_changed();
  // Tells the servers who may do what now.
  void on_access_changed();
  Access access() { return config.access.with_roles(config.roles, tokens->roles_by_hash(), refusals); }
  void reload(const std::function<void(Result<Reloaded>)>& done);
  void log_reload(const Result<Reloaded>& reloaded);
  void check_own_admission();
  void on_notice(const Notice& notice);
  void log_notice(const Notice& notice);
  void on_report(const ServiceReport& report);
  void on_left() { end(0); }
  void end(int status);

  boost::asio::io_context& loop;
  AgentConfig config;  // in force
  LiveSettings live;
  Log& log;
  std::function<void(int)> on_end;
  boost::asio::steady_timer load_timer;
  boost::asio::steady_timer log_timer;
  boost::asio::steady_timer limit_timer;
  LimitWarnings limit_warnings;
  NoticeLog notice_log{[this](LogLevel level, std::string_view line) { log.write(level, line); }};

  Secrets secrets;                       // also of earlier configurations, whose handlers may still run
  Tags published;                        // of own_keys()
  std::optional<double> published_load;  // none: it is not published

  std::shared_ptr<host::Persistence> persistence;  // null: nothing is saved
  std::unique_ptr<Host> host;
  std::unique_ptr<HostCluster> cluster;
  // Until it is complete, an answer may lack keys and services, and its client would drop healthy servers.
  FirstCopy first_copy;
  Refusals refusals{[this](const std::string& line) { log.info(api::printable(line)); }};
  std::vector<Part> parts;

  // What later parts need of earlier ones, which own it.
  LocalFiles* files = nullptr;
  LocalServices* services = nullptr;
  TokenStore* tokens = nullptr;
  Router* router = nullptr;
  Handlers* handlers = nullptr;
  std::optional<AgentSelf> about;
  std::optional<Address> http;
  std::optional<Address> https;
  net::BackgroundTask<Loaded> reader;

  bool ending = false;
};

}  // namespace hearsay::agent
