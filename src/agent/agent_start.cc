// The steps that start an agent, in their order.
#include <utility>

#include "agent/agent_parts.h"
#include "agent/api/files.h"
#include "agent/config/servers.h"
#include "agent/config/services.h"
#include "agent/serf/config/snapshot.h"
#include "agent/text.h"
#include "agent/version.h"
#include "runtime/host/on_loop.h"

namespace hearsay::agent {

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
  options.notices = [weak = weak_from_this()](const Notice& notice) {
    if (const auto self = weak.lock()) self->on_notice(notice);
  };
  if (auto opened = open_persistence(options); !opened) return opened;
  const bool alone = config.join.empty() && (persistence == nullptr || persistence->peers().empty());
  first_answers = FirstAnswers(alone, FirstAnswers::Clock::now());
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
  cluster = std::make_unique<HostCluster>(*host, [this](const std::string& line) { log.warning(line); });
  live.set_cluster(cluster.get());
  live.set_on_changed([this] { on_settings_changed(); });
  check_own_admission();
  if (!config.discover.name.empty())
    mdns.emplace(loop, *cluster, log, config, [this] { return host->advertised(); });
  if (!config.tags_file.empty()) tags_file.emplace(config.tags_file, log);
  return {};
}

Result<void> Agent::Impl::start_http() {
  api = std::make_unique<Api>(*cluster, live, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->end(0);
  });
  api->set_reload([weak = weak_from_this()](const auto& done) {
    if (const auto self = weak.lock()) self->reload(done);
  });
  if (persistence != nullptr) {
    api->set_has_left_before(persistence->has_left());
    api->set_keep([weak = weak_from_this()](const auto& done) {
      const auto self = weak.lock();
      if (!self) return;
      self->persistence->when_saved([weak, done](const Result<void>& result) {
        if (const auto again = weak.lock(); again && again->api) done(result);
      });
    });
  }
  services = std::make_unique<LocalServices>(loop, *cluster, log,
                                             config.data_dir.empty() ? "" : config.data_dir + "/services.json");
  api->add_services(services.get());
  files = std::make_unique<LocalFiles>(loop, *host, config, log, [weak = weak_from_this()](ServiceReport told) {
    if (const auto self = weak.lock()) self->on_notice({{{}, wall_now()}, std::move(told)});
  });
  api->add(make_files_api(*cluster, *files));
  api->add(make_file_uploads_api(*cluster, *files));
  api->add_overview(loop);
  api->set_access(config.access);
  AgentFacts facts;
  facts.version = version();
  facts.bound = to_string(host->bound());
  facts.http_socket = config.http_socket;
  facts.data_dir = config.data_dir;
  facts.label = config.node.label;
  facts.started = wall_now();
  if (config.http || config.https || !config.http_socket.empty()) {
    http::ServerOptions options;
    options.names = config.http_names;
    options.larger_body = [weak = weak_from_this()](const http::Request& head, const auto& find_user) {
      const auto self = weak.lock();
      return self ? self->api->larger_body(head, find_user) : 0;
    };
    options.warn = [weak = weak_from_this()](const std::string& line) {
      if (const auto self = weak.lock()) self->log.warning(line);
    };
    server = std::make_unique<http::Server>(loop, std::move(options),
                                            [weak = weak_from_this()](const http::Request& request, auto exchange) {
                                              const auto self = weak.lock();
                                              if (self) self->api->handle(request, std::move(exchange));
                                            });
    if (config.http) {
      auto bound = server->listen(*config.http);
      if (!bound) return Failure(bound.error());
      http = *bound;
      facts.http = to_string(*bound);
    }
    if (config.https) {
      auto bound = server->listen(*config.https, certificate());
      if (!bound) return Failure(bound.error());
      https = *bound;
      facts.https = to_string(*bound);
    }
    if (!config.http_socket.empty()) {
      if (auto bound = server->listen_unix(config.http_socket); !bound) return bound;
    }
    api->set_server(server.get());
  }
  api->set_facts(std::move(facts));
  return {};
}

// DNS and Consul's API.
Result<void> Agent::Impl::start_discovery() {
  const auto is_ready = [this] { return first_answers.are_due(FirstAnswers::Clock::now()); };
  api->set_has_catalogue(is_ready);
  if (config.dns) {
    DnsOptions options = dns_options(config);
    options.is_ready = is_ready;
    auto started = DnsApi::start(loop, *cluster, std::move(options));
    if (!started) return Failure(started.error());
    dns = *std::move(started);
  }
  if (!config.consul && !config.consul_https) return {};
  consul::Options options;
  options.listen = config.consul;
  options.listen_tls = config.consul_https;
  options.certificate = certificate();
  options.member = config.node.name;
  options.is_ready = is_ready;
  options.names = config.http_names;
  options.access = config.access;
  options.on_left = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->end(0);
  };
  auto started = consul::Server::start(loop, *cluster, *services, std::move(options));
  if (!started) return Failure(started.error());
  consul = *std::move(started);
  return {};
}

Result<void> Agent::Impl::start_handlers() {
  Environment environment;  // so that `hearsay members` in a handler asks this agent
  const std::string place = http                         ? to_string(*http)
                            : config.http_socket.empty() ? ""
                                                         : "unix:" + config.http_socket;
  if (!place.empty()) environment["HEARSAY_HTTP_ADDR"] = place;
  handlers = std::make_shared<Handlers>(loop, *cluster, std::move(environment),
                                        [weak = weak_from_this()](ServiceReport told) {
                                          if (const auto self = weak.lock())
                                            self->on_handler_notice(std::move(told));
                                        });
  configure_handlers({});
  api->set_figures([this] {
    std::vector<ServiceReport> all{handlers->figures(), log.figures()};
    if (files->engine()) all.emplace_back(files->engine()->figures());
    if (dns) all.push_back(dns->figures());
    if (consul) all.push_back(consul->figures());
    if (serf_rpc) all.emplace_back(serf_rpc->figures());
    if (config.certificate) all.emplace_back(TlsFigures{config.certificate->expires()});
    return all;
  });
  return {};
}

Result<void> Agent::Impl::start_serf_rpc() {
  if (!config.serf_rpc) return {};
  const auto when_saved = [this](std::function<void()> done) {
    if (persistence == nullptr) return done();
    persistence->when_saved([done = std::move(done)](const Result<void>&) { done(); });
  };
  const auto on_left = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->end(0);
  };
  auto started = serf_rpc::RpcApi::start({loop, *cluster, live, log, when_saved, on_left}, handlers->desk());
  if (!started) return Failure(started.error());
  serf_rpc = *std::move(started);
  return {};
}

Result<void> Agent::Impl::start_elections() {
  elections = std::make_unique<Elections>([this](const Election& election) {
    return std::make_shared<Elector>(
        loop, *cluster, log, [this] { return host->advertised(); }, election);
  });
  elections->configure(config.elections);
  voted_elections = std::make_shared<VotedElections>(
      loop, *cluster, log, [this] { return host->advertised(); }, config.data_dir, config.node.name);
  return {};
}

}  // namespace hearsay::agent
