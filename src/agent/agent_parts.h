// The parts of a running agent. Private to agent/agent, which runs them, and agent/agent_start, which starts them.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/agent.h"
#include "agent/api/api.h"
#include "agent/checks/local_services.h"
#include "agent/config/secrets.h"
#include "agent/consul/server.h"
#include "agent/dns/dns_api.h"
#include "agent/handlers/handlers.h"
#include "agent/handlers/news_file.h"
#include "agent/leader/elector.h"
#include "agent/leader/voted_elections.h"
#include "agent/log/notices.h"
#include "agent/member/first_answers.h"
#include "agent/member/local_files.h"
#include "agent/member/mdns.h"
#include "agent/serf/config/tags_file.h"
#include "agent/serf/rpc/api.h"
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
        reader(loop),
        news_file(loop, config.data_dir, log) {}

  // Reads the configuration in another thread, because its disk may hang.
  LiveSettings::Load reader_of(std::function<Loaded()> load);

  Result<void> open_persistence(HostOptions& options);
  Result<void> start_host();
  Result<void> start_http();
  http::CertificateSource certificate() const {
    return [this] { return *config.certificate; };
  }
  Result<void> start_discovery();
  Result<void> start_handlers();
  Result<void> start_serf_rpc();
  Result<void> start_elections();
  // The values that this agent publishes because of its configuration.
  Tags own_keys() const;
  // Publishes new ones, and deletes those that are no longer configured.
  void publish_own_keys();
  void configure_handlers(const std::vector<Leader>& leaders);
  void on_handler_notice(ServiceReport told);
  void watch_load();
  void on_settings_changed();
  void reload(const std::function<void(Result<Reloaded>)>& done);
  void log_reload(const Result<Reloaded>& reloaded);
  void check_own_admission();
  void on_notice(const Notice& notice);
  void log_notice(const Notice& notice);
  void end(int status);

  boost::asio::io_context& loop;
  AgentConfig config;  // in force
  LiveSettings live;
  Log& log;
  std::function<void(int)> on_end;
  boost::asio::steady_timer load_timer;
  boost::asio::steady_timer log_timer;
  NoticeLog notice_log{[this](LogLevel level, std::string_view line) { log.write(level, line); }};

  Secrets secrets;                  // also of earlier configurations, whose handlers may still run
  Tags published;                   // of own_keys()
  std::optional<double> told_load;  // none: it is not published

  std::shared_ptr<host::Persistence> persistence;  // null: nothing is saved
  std::unique_ptr<Host> host;
  std::unique_ptr<HostCluster> cluster;
  std::unique_ptr<LocalServices> services;
  std::unique_ptr<LocalFiles> files;
  std::optional<Mdns> mdns;
  std::optional<TagsFile> tags_file;
  FirstAnswers first_answers{true, {}};
  std::unique_ptr<DnsApi> dns;
  std::unique_ptr<consul::Server> consul;
  std::shared_ptr<Handlers> handlers;
  std::shared_ptr<serf_rpc::RpcApi> serf_rpc;
  std::unique_ptr<Elections> elections;
  std::shared_ptr<VotedElections> voted_elections;
  std::unique_ptr<Api> api;
  std::unique_ptr<http::Server> server;
  std::optional<Address> http;
  std::optional<Address> https;
  net::BackgroundTask<Loaded> reader;
  NewsFile news_file;

  bool ending = false;
};

}  // namespace hearsay::agent
