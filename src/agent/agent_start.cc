// Starts an agent: its host, and then the list of its parts.
#include <utility>

#include "agent/agent_parts.h"
#include "agent/api/all.h"
#include "agent/api/files.h"
#include "agent/api/identity.h"
#include "agent/api/monitor.h"
#include "agent/api/services.h"
#include "agent/api/tokens.h"
#include "agent/config/servers.h"
#include "agent/config/services.h"
#include "agent/consul/server.h"
#include "agent/dns/dns_api.h"
#include "agent/handlers/news_file.h"
#include "agent/leader/elector.h"
#include "agent/leader/figures.h"
#include "agent/leader/voted_elections.h"
#include "agent/member/mdns.h"
#include "agent/member/open_reads.h"
#include "agent/overview/overview.h"
#include "agent/serf/config/snapshot.h"
#include "agent/serf/config/tags_file.h"
#include "agent/serf/rpc/api.h"
#include "agent/version.h"
#include "api/text.h"
#include "hearsay/events.h"
#include "hearsay/readiness.h"
#include "runtime/host/on_loop.h"

namespace hearsay::agent {

constexpr std::chrono::milliseconds kStopGrace{2000};
constexpr std::chrono::seconds kLimitCheckInterval{10};

Result<void> Agent::Impl::start() {
  // A part may use those before it, and gets notices after them.
  constexpr std::array kParts{&Impl::start_mdns,
                              &Impl::start_tags_file,
                              &Impl::start_own_keys,
                              &Impl::start_log,
                              &Impl::start_files,
                              &Impl::start_services,
                              &Impl::start_tokens,
                              &Impl::start_api,
                              &Impl::start_overview,
                              &Impl::start_http,
                              &Impl::start_dns,
                              &Impl::start_consul,
                              &Impl::start_handlers,
                              &Impl::start_serf_rpc,
                              &Impl::start_etcd_elections,
                              &Impl::start_voted_elections,
                              &Impl::start_handler_queue};
  if (auto started = start_host(); !started) return started;
  for (const auto start_part : kParts) {
    auto part = (this->*start_part)();
    if (!part) return Failure(part.error());
    parts.push_back(*std::move(part));
  }
  return {};
}

// Also restores tags that were changed at run time.
Result<void> Agent::Impl::open_persistence(HostOptions& options) {
  if (options.data_dir.empty()) return {};
  if (auto prepared = prepare_saved_state(config, log); !prepared) return prepared;
  auto opened = host::Persistence::open(options, "--data-dir");
  if (!opened) return Failure(opened.error());
  persistence = std::move(*opened);
  if (config.tags_file.empty() && live.restore(persistence->tags()) > 0)
    log.warning("a saved tag had a key or token, and is dropped; others could read it, so replace that key");
  persistence->keep_tags(live.changed_tags());
  if (persistence->has_left() && config.join.empty() && config.discover.name.empty() && config.rejoin) {
    log.warning(
        "this node is alone: it left its cluster the last time, and no peers to join are named. `hearsay join "
        "HOST` "
        "brings it back, and so does join in its configuration; rejoin = false says that it is to be alone");
  }
  if (live.changed_tags()) log.info("the tags that were changed at run time are in force again");
  options.config.tags = config.node.tags = live.tags();
  return {};
}

Result<void> Agent::Impl::start_host() {
  HostOptions options = host::host_options(config);
  options.config.contact.seeds = seeds_of(config);
  options.log = [weak = weak_from_this()](LogLevel level, std::string_view line) {
    if (const auto self = weak.lock()) self->log.write(level, line);
  };
  options.notices = weakly(&Impl::on_notice);
  if (auto opened = open_persistence(options); !opened) return opened;
  auto started = host::OnLoop::start(loop, std::move(options), persistence);
  if (!started) {
    Error error = started.error();
    if (error.code == Errc::io) {
      error.cause = "cannot listen for gossip" + (config.bind.valid() ? " on " + to_string(config.bind) : "") +
                    ": " + error.cause;
      error.cure += (error.cure.empty() ? "" : "; ") + std::string("--bind chooses the address");
    }
    return Failure(std::move(error));
  }
  host = std::move(*started);
  cluster = std::make_unique<HostCluster>(*host);
  if (persistence && persistence->was_complete()) first_copy.restore();
  cluster->ask(AwaitReady{}, weakly([](Impl& agent, const auto& /*end*/) { agent.first_copy.on_wait_ended(); }));
  live.set_cluster(cluster.get());
  live.set_on_changed([this] { on_settings_changed(); });
  check_own_admission();
  return {};
}

Result<Part> Agent::Impl::start_mdns() {
  if (config.discover.name.empty()) return Part{};
  return Part{std::make_shared<Mdns>(loop, *cluster, log, config, advertised())};
}

Result<Part> Agent::Impl::start_tags_file() {
  if (config.tags_file.empty()) return Part{};
  const auto file = std::make_shared<TagsFile>(config.tags_file, log);
  Part part{file};
  part.reconfigure = [this, file, before = config.node.tags]() mutable {
    if (std::exchange(before, config.node.tags) != live.tags() && live.changed_tags()) file->write(live.tags());
  };
  return part;
}

Result<Part> Agent::Impl::start_own_keys() {
  Part part;
  part.run = part.reconfigure = [this] { watch_load(); };
  part.on_notice = [this](const Notice& notice) {
    const auto* change = notice.as<MemberChange>();
    if (change != nullptr && change->member.is_self) publish_own_keys();  // they contain our address
  };
  return part;
}

Result<Part> Agent::Impl::start_log() {
  return Part{.run = [this] { watch_limits(); },
              .reconfigure = [this] { log.set_level(config.log_level); },
              .figures = [this] { return log.figures(); }};
}

void Agent::Impl::add_figures(NodeInfo& info) const {
  for (const Part& part : parts) {
    if (part.figures) info.services.push_back(part.figures());
    if (part.limit) info.limits.push_back(part.limit());
  }
}

void Agent::Impl::watch_limits() {
  limit_timer.expires_after(kLimitCheckInterval);
  limit_timer.async_wait(weakly([](Impl& agent, const boost::system::error_code& cancelled) {
    if (cancelled || agent.ending) return;
    agent.cluster->info(agent.weakly([](Impl& alive, NodeInfo info, const SocketCounters&, Now) {
      if (alive.ending) return;
      for (const Part& part : alive.parts) {
        if (part.limit) info.limits.push_back(part.limit());
      }
      for (const std::string& line : alive.limit_warnings.look_at(info.limits)) alive.log.warning(line);
    }));
    agent.watch_limits();
  }));
}

Result<Part> Agent::Impl::start_files() {
  const auto made = std::make_shared<LocalFiles>(loop, *host, config, log, weakly(&Impl::on_report));
  files = made.get();
  Part part{.object = made, .reconfigure = [this] { files->configure(config); }};
  if (files->engine() != nullptr) part.figures = [this] { return files->engine()->figures(); };
  part.limit = [this] {
    const ListKv names{.prefix = std::string(kFileKeyPrefix), .values = false};
    return LimitUse{"files", cluster->read(names).size(), kFileNamesMax};
  };
  return part;
}

Result<Part> Agent::Impl::start_services() {
  const std::string file = config.data_dir.empty() ? "" : config.data_dir + "/services.json";
  const auto made = std::make_shared<LocalServices>(loop, *cluster, log, file);
  services = made.get();
  Part part{made};
  part.reconfigure = [this] {
    services->hide_ids(!config.roles.empty() && !config.http_read_token_file.empty());
    services->configure(all_services(config), config.critical_machine_checks, config.checks_of_files);
  };
  part.run = [this, configure = part.reconfigure] {
    services->set_address(host->advertised());
    configure();
  };
  part.take_notice = [this](const Notice& notice) {
    const auto* asked = notice.as<ChecksAsked>();
    if (asked != nullptr) answer_checks(*cluster, *services, *asked);
    return asked != nullptr;
  };
  part.on_notice = [this](const Notice& notice) {
    const auto* change = notice.as<MemberChange>();
    if (change != nullptr && change->member.is_self) services->set_address(host->advertised());
  };
  return part;
}

Result<Part> Agent::Impl::start_tokens() {
  const std::string file = config.data_dir.empty() ? "" : config.data_dir + "/tokens.json";
  const auto made = std::make_shared<TokenStore>(loop, file, weakly(&Impl::on_access_changed));
  tokens = made.get();
  for (const std::string& line : tokens->warnings(config.roles)) log.warning(line);
  Part part{made};
  part.figures = [this] {
    return AccessFigures{tokens->entries().size(), refusals.count(), tokens->error().has_value()};
  };
  part.limit = [this] { return LimitUse{"tokens", tokens->entries().size(), kTokensMax}; };
  return part;
}

Result<Part> Agent::Impl::start_api() {
  about.emplace(AgentSelf{*cluster, live, weakly(&Impl::on_left), weakly(&Impl::reload)});
  about->add_figures = [this](NodeInfo& info) { add_figures(info); };
  about->completeness = completeness();
  about->started = api::wall_now();
  about->facts = {.version = std::string(version()),
                  .gossip_addr = to_string(host->bound()),
                  .http_socket = config.http_socket,
                  .data_dir = config.data_dir,
                  .label = config.node.label,
                  .started = api::time_text(about->started)};
  if (persistence != nullptr) {
    about->has_left_before = persistence->has_left();
    about->when_saved = [this](const auto& done) {
      persistence->when_saved(weakly([done](Impl& agent, const Result<void>& result) {
        if (!agent.parts.empty()) done(result);
      }));
    };
  }
  const auto made = std::make_shared<Router>(completeness());
  router = made.get();
  router->access = access();
  add_token_routes(*router, *tokens, config, log);
  add_identity_routes(*router, *cluster, config);
  add_self_routes(*router, *about);
  add_cluster_routes(*router, *cluster);
  add_instance_routes(*router, *cluster, *services);
  add_file_routes(*router, *cluster, *files);
  add_upload_routes(*router, *cluster, *files);
  const auto wake_readers = add_catalogue_routes(*router, *cluster);
  Part part{made};
  part.on_notice = [wake_readers, &monitor = router->own<Monitor>(*router, *cluster)](const Notice& notice) {
    wake_readers(notice);
    monitor.on_notice(notice);
  };
  return part;
}

Result<Part> Agent::Impl::start_overview() {
  const auto made = std::make_shared<overview::Overview>(loop, *cluster, config.node.name);
  made->start(*router);
  Part part{.object = made, .on_notice = [made](const Notice& notice) { made->on_notice(notice); }};
  part.take_notice = [made](const Notice& notice) {
    const auto* asked = notice.as<QueryAsked>();
    if (asked == nullptr || asked->name != overview::kQuery) return false;
    made->answer(*asked, notice.at.steady);
    return true;
  };
  return part;
}

Result<Part> Agent::Impl::start_http() {
  http::ServerOptions options;
  options.names = config.http_names;
  options.larger_body = std::bind_front(&Router::larger_body, router);
  options.warn = weakly([](Impl& agent, const std::string& line) { agent.log.warning(line); });
  const auto server =
      std::make_shared<http::Server>(loop, std::move(options), std::bind_front(&Router::handle, router));
  about->server = server.get();
  if (config.http) {
    auto bound = server->listen(*config.http);
    if (!bound) return Failure(bound.error());
    about->facts.http_addr = to_string(http.emplace(*bound));
  }
  if (config.https) {
    auto bound = server->listen(*config.https, certificate());
    if (!bound) return Failure(bound.error());
    about->facts.https_addr = to_string(https.emplace(*bound));
  }
  std::string places = about->facts.http_addr;
  if (!config.http_socket.empty()) {
    if (auto bound = server->listen_unix(config.http_socket); !bound) return Failure(bound.error());
    places += (places.empty() ? "unix:" : " and unix:") + config.http_socket;
  }
  Part part{server, "  HTTP       " + (places.empty() ? "off" : places) + "\n"};
  if (https) part.banner += "  HTTPS      " + to_string(*https) + "\n";
  part.set_access = [this, server](const Access& now) {
    if (std::exchange(router->access, now) != now) server->check_again();
  };
  part.on_notice = [server](const Notice& notice) {
    if (may_end_completeness(notice)) server->check_again();
  };
  if (config.certificate) part.figures = [this] { return TlsFigures{config.certificate->expires()}; };
  part.stop = [server](const Part::Done& done) { server->stop(kStopGrace, done); };
  return part;
}

Result<Part> Agent::Impl::start_dns() {
  if (!config.dns) return Part{};
  DnsOptions options = dns_options(config);
  options.completeness = completeness();
  auto started = DnsApi::start(loop, *cluster, std::move(options));
  if (!started) return Failure(started.error());
  const std::shared_ptr<DnsApi> server = *std::move(started);
  return Part{.object = server,
              .banner = "  DNS        " + to_string(server->bound()) + "\n",
              .on_notice = [server](const Notice& notice) { server->on_notice(notice); },
              .figures = [server] { return server->figures(); }};
}

Result<Part> Agent::Impl::start_consul() {
  if (!config.consul && !config.consul_https) return Part{};
  consul::Options options;
  options.listen = config.consul;
  options.listen_tls = config.consul_https;
  options.certificate = certificate();
  options.member = config.node.name;
  options.completeness = completeness();
  options.names = config.http_names;
  options.access = access();
  options.on_left = weakly(&Impl::on_left);
  options.warn = [this](const std::string& line) { log.warning(line); };
  auto started = consul::Server::start(loop, *cluster, *services, std::move(options));
  if (!started) return Failure(started.error());
  const std::shared_ptr<consul::Server> server = *std::move(started);
  Part part{.object = server,
            .set_access = [server](const Access& now) { server->set_access(now); },
            .on_notice = [server](const Notice& notice) { server->on_notice(notice); },
            .figures = [server] { return server->figures(); },
            .stop = [server](const Part::Done& done) { server->stop(kStopGrace, done); }};
  if (config.consul) part.banner += "  Consul API " + to_string(server->bound()) + "\n";
  if (config.consul_https) part.banner += "  Consul API " + to_string(server->bound_tls()) + " (TLS)\n";
  return part;
}

Result<Part> Agent::Impl::start_handlers() {
  Environment environment;  // so that `hearsay members` in a handler asks this agent
  const std::string place = http                         ? to_string(*http)
                            : config.http_socket.empty() ? ""
                                                         : "unix:" + config.http_socket;
  if (!place.empty()) environment["HEARSAY_HTTP_ADDR"] = place;
  const auto made =
      std::make_shared<Handlers>(loop, *cluster, std::move(environment), weakly(&Impl::on_handler_notice));
  handlers = made.get();
  configure_handlers({});
  Part part{.object = made,
            .reconfigure = [this] { configure_handlers(cluster->read(ReadLeaders{})); },
            .figures = [made] { return made->figures(); }};
  // A leader that steps down runs its handlers once more, which end the programs that only the leader runs.
  part.stop = [this, made](const Part::Done& done) {
    wait_for_parts(&Part::step_down, [made, done] { made->stop(kStopGrace, done); });
  };
  return part;
}

Result<Part> Agent::Impl::start_serf_rpc() {
  if (!config.serf_rpc) return Part{};
  const auto when_saved = [this](std::function<void()> done) {
    if (persistence == nullptr) return done();
    persistence->when_saved([done = std::move(done)](const Result<void>&) { done(); });
  };
  const auto started =
      serf_rpc::RpcApi::start({loop, *cluster, live, log, when_saved, weakly(&Impl::on_left)}, handlers->desk());
  if (!started) return Failure(started.error());
  const auto& server = *started;
  server->set_access(access());
  return Part{.object = server,
              .banner = "  Serf RPC   " + to_string(server->bound()) + "\n",
              .reconfigure = [this, server] { server->set_key(config.serf_rpc_auth); },
              .set_access = [server](const Access& now) { server->set_access(now); },
              .on_notice = [server](const Notice& notice) { server->on_notice(notice); },
              .figures = [server] { return server->figures(); },
              .ends_at_stop = true};
}

Result<Part> Agent::Impl::start_etcd_elections() {
  const auto made = std::make_shared<Elections>([this](const Election& election) {
    return std::make_shared<Elector>(loop, *cluster, log, advertised(), election);
  });
  made->configure(config.elections);
  return Part{.object = made,
              .reconfigure = [this, made] { made->configure(config.elections); },
              .figures = [this] { return figures_of(config.elections, *cluster); },
              .step_down = [made](const Part::Done& done) { made->stop(done); }};
}

Result<Part> Agent::Impl::start_voted_elections() {
  const auto made =
      std::make_shared<VotedElections>(loop, *cluster, log, advertised(), config.data_dir, config.node.name);
  Part part{.object = made, .step_down = [made](const Part::Done& done) { made->stop(done); }};
  part.run = part.reconfigure = [this, made] { made->configure(config.elections); };
  part.take_notice = [made](const Notice& notice) {
    const auto* vote = notice.as<KeepVote>();
    if (vote != nullptr) made->save_vote(*vote);
    return vote != nullptr;
  };
  return part;
}

// The last part: a start that fails must keep the file, and Serf's RPC must get a query before the handlers say
// that nobody answers it.
Result<Part> Agent::Impl::start_handler_queue() {
  const auto file = std::make_shared<NewsFile>(loop, config.data_dir, log);
  file->restore(*handlers);
  Part part{.object = file,
            .stop = [this, file](const Part::Done& done) { file->save(*handlers, kStopGrace, done); }};
  part.on_notice = [this](const Notice& notice) {
    // An agent that ends leaves events to its next run.
    if (!ending || notice.as<UserEvent>() == nullptr) handlers->on_notice(notice);
  };
  return part;
}

}  // namespace hearsay::agent
