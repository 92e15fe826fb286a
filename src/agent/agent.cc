#include "agent/agent.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cmath>
#include <utility>

#include "agent/agent_parts.h"
#include "agent/config/services.h"
#include "agent/member/own_keys.h"
#include "agent/text.h"
#include "agent/version.h"
#include "base/listed.h"
#include "hearsay/events.h"
#include "hearsay/leader.h"
#include "hearsay/state_values.h"
#include "runtime/host/on_loop.h"

namespace hearsay::agent {
namespace asio = boost::asio;

namespace {

constexpr std::chrono::milliseconds kStopGrace{2000};
// Shorter than the timeout of `hearsay reload`, also in earlier releases.
constexpr std::chrono::seconds kReadPatience{8};

}  // namespace

LiveSettings::Load Agent::Impl::reader_of(std::function<Loaded()> load) {
  if (!load) return nullptr;
  return [this, load = std::move(load)](const std::function<void(Result<Loaded>)>& done) {
    const auto hangs = [this, done](const std::string& since) {
      done(fail(Errc::timed_out,
                config.file + " cannot be read: its disk, or a name server that it needs, has not answered " +
                    since + "; the old configuration stays in force",
                "check whether `cat " + config.file + "` hangs as well, then reload again"));
    };
    if (reader.busy()) return hangs("since an earlier reload");
    const auto with_tokens = [load, in_force = config] {
      Loaded loaded = load();
      const auto access = Access::open_again(in_force);
      loaded.config.access = access ? *access : in_force.access;
      if (!access) loaded.warnings.push_back("the old tokens stay valid: " + describe(access.error()));
      return loaded;
    };
    reader.run(with_tokens, kReadPatience, [done, hangs](std::optional<Loaded> loaded) {
      if (!loaded) return hangs("within " + duration_text(kReadPatience));
      done(*std::move(loaded));
    });
  };
}

Tags Agent::Impl::own_keys() const {
  Tags keys = config.state_keys;
  if (told_load) keys.emplace(state_keys::kLoad, write_number(*told_load).value());
  if (config.state_automatic) keys.merge(automatic_keys(version(), http, https, host->advertised()));
  return keys;
}

void Agent::Impl::watch_load() {
  load_timer.cancel();
  const auto load = config.state_load ? machine_load() : std::nullopt;
  if (load.has_value() != told_load.has_value() || (load && has_moved(*told_load, *load))) {
    told_load = load;
    if (load) told_load = std::round(*load * 100) / 100;
  }
  publish_own_keys();
  if (!config.state_load) return;
  load_timer.expires_after(kLoadInterval);
  load_timer.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (self && !cancelled && !self->ending) self->watch_load();
  });
}

void Agent::Impl::publish_own_keys() {
  const Tags keys = own_keys();
  if (keys == published) return;
  const Tags before = std::exchange(published, keys);
  std::vector<StateWrite> writes;
  for (const auto& [key, value] : keys) {
    const auto was = before.find(key);
    if (was == before.end() || was->second != value) writes.push_back({key, value, {}, {}});
  }
  if (const auto state = cluster->read(ReadState{config.node.name})) {
    for (const StateItem& item : state->items) {
      if (before.contains(item.key) && !keys.contains(item.key)) writes.push_back({item.key, std::nullopt, {}, {}});
    }
  }
  if (writes.empty()) return;
  cluster->ask(WriteState{std::move(writes)}, [weak = weak_from_this()](const Result<NodeState>& written) {
    const auto self = weak.lock();
    if (self && !written) self->log.error("the keys of [state] are not published: " + written.error().cause);
  });
}

void Agent::Impl::configure_handlers(const std::vector<Leader>& leaders) {
  AgentConfig copy = config;
  secrets.take_from(copy);
  handlers->configure(config, leaders);
}

void Agent::Impl::on_handler_notice(ServiceReport told) {
  if (const auto* original = told.as<HandlerEnded>()) {
    HandlerEnded shown = *original;
    shown.ended.last_words = secrets.hide(shown.ended.last_words);
    shown.shell_line = public_shell_line(shown.shell_line);
    told = std::move(shown);
  }
  on_notice({{{}, wall_now()}, std::move(told)});
}

void Agent::Impl::on_settings_changed() {
  if (tags_file && live.changed_tags() && live.tags() != config.node.tags) tags_file->write(live.tags());
  config = live.config();
  watch_load();
  configure_handlers(cluster->read(ReadLeaders{}));
  elections->configure(config.elections);
  voted_elections->configure(config.elections);
  services->configure(config.services, config.critical_machine_checks);
  files->configure(config);
  api->set_access(config.access);
  if (consul) consul->set_access(config.access);
  if (serf_rpc) serf_rpc->set_key(config.serf_rpc_auth);
  log.set_level(config.log_level);
  if (persistence != nullptr) persistence->keep_tags(live.changed_tags());
}

void Agent::Impl::reload(const std::function<void(Result<Reloaded>)>& done) {
  live.reload([weak = weak_from_this(), done](const Result<Reloaded>& reloaded) {
    const auto self = weak.lock();
    if (!self) return;
    self->log_reload(reloaded);
    if (done) done(reloaded);
  });
}

void Agent::Impl::log_reload(const Result<Reloaded>& reloaded) {
  if (!reloaded) return log.error("not reloaded: " + reloaded.error().cause + "; " + reloaded.error().cure);
  for (const auto& warning : reloaded->warnings) log.warning(warning);
  if (!reloaded->faults.empty()) {
    log.error("not reloaded: the configuration has errors; the old one stays in force");
    for (const auto& fault : reloaded->faults) log.error("configuration error: " + describe(fault));
    return;
  }
  log.info(reloaded->changed.empty() ? "reloaded: nothing changed"
                                     : "reloaded: " + base::listed(reloaded->changed) + " changed");
  if (!reloaded->needs_restart.empty()) {
    log.warning("these changes need a restart: " + base::listed(reloaded->needs_restart));
  }
  check_own_admission();
}

void Agent::Impl::check_own_admission() {
  const auto reason = refuses(config.node.admission, config.node.name, host->advertised(), config.node.tags);
  if (reason) log.warning("by its own admission policy this node itself would be refused: " + *reason);
}

void Agent::Impl::on_notice(const Notice& notice) {
  if (const auto* asked = notice.as<ChecksAsked>()) {
    if (services) answer_checks(*cluster, *services, *asked);
    return;
  }
  if (const auto* keep = notice.as<KeepVote>()) {
    if (voted_elections) voted_elections->save_vote(*keep);
    return;
  }
  if (api && api->answer_overview(notice)) return;
  // The host itself logs these two.
  const bool logged = std::holds_alternative<Warning>(notice.body) || std::holds_alternative<Defunct>(notice.body);
  if (!logged) log_notice(notice);
  if (api) api->on_notice(notice);
  first_answers.on_notice(notice, FirstAnswers::Clock::now());
  if (dns) dns->on_notice(notice);
  if (consul) consul->on_notice(notice);
  if (serf_rpc) serf_rpc->on_notice(notice);  // first, or the handlers would say that nobody answers a query
  // An agent that ends leaves events to its next run.
  if (handlers && !(ending && notice.as<UserEvent>() != nullptr)) handlers->on_notice(notice);
  const auto* change = notice.as<MemberChange>();
  if (change != nullptr && change->member.is_self) {
    publish_own_keys();  // because they contain our address
    if (services) services->set_address(host->advertised());
  }
  if (std::holds_alternative<Defunct>(notice.body)) end(1);
}

void Agent::Impl::log_notice(const Notice& notice) {
  const bool was_idle = notice_log.idle();
  notice_log.write(notice);
  if (!was_idle || notice_log.idle() || ending) return;
  log_timer.expires_after(NoticeLog::kPeriod);
  log_timer.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (self && !cancelled) self->notice_log.sum_up();
  });
}

void Agent::Impl::end(int status) {
  if (on_end) asio::post(loop, [done = std::exchange(on_end, nullptr), status] { done(status); });
}

Agent::Agent(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<Agent>> Agent::start(asio::io_context& loop, AgentConfig config, Log& log,
                                            std::function<void(int)> on_end, std::function<Loaded()> load) {
  // Must come first: a slow disk does no harm before others know this node.
  auto access = Access::open(config);
  if (!access) return Failure(access.error());
  config.access = *std::move(access);
  auto impl = std::make_shared<Impl>(loop, std::move(config), log, std::move(on_end), std::move(load));
  std::unique_ptr<Agent> agent(new Agent(impl));
  for (const auto step : {&Impl::start_host, &Impl::start_http, &Impl::start_discovery, &Impl::start_handlers,
                          &Impl::start_serf_rpc, &Impl::start_elections}) {
    if (auto done = (*impl.*step)(); !done) return Failure(done.error());
  }
  // Only now, so that a start that fails keeps the file.
  impl->news_file.restore(*impl->handlers);
  // Services must be read on the loop's thread, which may not run yet.
  asio::post(loop, [weak = std::weak_ptr(impl)] {
    const auto self = weak.lock();
    if (!self || self->ending) return;
    self->watch_load();
    self->services->set_address(self->host->advertised());
    self->services->configure(self->config.services, self->config.critical_machine_checks);
    self->voted_elections->configure(self->config.elections);
  });
  return agent;
}

Agent::~Agent() {
  impl_->ending = true;
  impl_->load_timer.cancel();
  impl_->log_timer.cancel();
  impl_->notice_log.sum_up();
  impl_->elections.reset();
  impl_->voted_elections.reset();
  impl_->server.reset();
  impl_->serf_rpc.reset();
  impl_->consul.reset();
  impl_->dns.reset();
  impl_->api.reset();
  impl_->handlers.reset();
  impl_->services.reset();
  impl_->files.reset();
  impl_->mdns.reset();
  impl_->tags_file.reset();
  impl_->live.set_cluster(nullptr);
  impl_->cluster.reset();
  if (impl_->host != nullptr) host::OnLoop::finish_saving(*impl_->host);
  impl_->host.reset();
}

void Agent::leave(std::function<void(Result<void>)> done) {
  impl_->elections->stop([] {});
  impl_->voted_elections->stop([] {});
  impl_->cluster->leave([done = std::move(done)](const Result<std::uint32_t>& left) {
    if (!left) return done(Failure(left.error()));
    done({});
  });
}

void Agent::hand_over_events(std::function<void()> done) { impl_->cluster->hand_over_events(std::move(done)); }

void Agent::stop(std::function<void()> done) {
  impl_->ending = true;
  impl_->load_timer.cancel();
  impl_->log_timer.cancel();
  impl_->serf_rpc.reset();
  const auto one_done = [left = std::make_shared<int>(4), done = std::move(done)] {
    if (--*left == 0) done();
  };
  impl_->news_file.save(*impl_->handlers, kStopGrace, one_done);
  // When the elections stop, a leader steps down. That runs its handlers once more, which end programs that only
  // the leader runs. So the handlers stop last.
  const auto stepped_down = [left = std::make_shared<int>(2), handlers = impl_->handlers, one_done] {
    if (--*left == 0) handlers->stop(kStopGrace, one_done);
  };
  impl_->elections->stop(stepped_down);
  impl_->voted_elections->stop(stepped_down);
  if (impl_->persistence != nullptr) impl_->persistence->leave_events_to_next_run();
  if (impl_->consul) {
    impl_->consul->stop(kStopGrace, one_done);
  } else {
    one_done();
  }
  if (!impl_->server) return one_done();
  impl_->server->stop(kStopGrace, one_done);
}

void Agent::reload(std::function<void(Result<Reloaded>)> done) { impl_->reload(done); }

void Agent::ask_readiness(std::function<void(std::string_view)> done) {
  impl_->api->ask_readiness(std::move(done));
}

const AgentConfig& Agent::config() const { return impl_->config; }
std::optional<Address> Agent::http() const { return impl_->http; }
Address Agent::gossip() const { return impl_->host->advertised(); }

std::string Agent::banner() const {
  const AgentConfig& config = impl_->config;
  const std::string bound = to_string(impl_->host->bound());
  const std::string advertised = to_string(impl_->host->advertised());
  std::string http = impl_->http ? to_string(*impl_->http) : std::string();
  if (!config.http_socket.empty()) http += (http.empty() ? "unix:" : " and unix:") + config.http_socket;
  if (http.empty()) http = "off";
  std::string out = "hearsay " + std::string(version()) + ", agent \"" + config.node.name + "\"\n";
  out += "  gossip     " + bound + (bound == advertised ? "" : ", advertised as " + advertised) + "\n";
  out += "  HTTP       " + http + "\n";
  if (impl_->https) out += "  HTTPS      " + to_string(*impl_->https) + "\n";
  if (impl_->dns) out += "  DNS        " + to_string(impl_->dns->bound()) + "\n";
  if (config.consul) out += "  Consul API " + to_string(impl_->consul->bound()) + "\n";
  if (config.consul_https) out += "  Consul API " + to_string(impl_->consul->bound_tls()) + " (TLS)\n";
  if (impl_->serf_rpc) out += "  Serf RPC   " + to_string(impl_->serf_rpc->bound()) + "\n";
  out += "  encrypted  " + std::string(config.node.crypto.keys.empty() ? "no" : "yes") + "\n";
  if (!config.node.zone.empty()) out += "  zone       " + config.node.zone + "\n";
  if (!config.node.label.empty()) out += "  label      " + config.node.label + "\n";
  out += "  data       " +
         (config.data_dir.empty() ? "nothing is kept across restarts (--data-dir DIR keeps it)" : config.data_dir) +
         "\n";
  out += "  profile    " + std::string(name_of(config.profile)) + "\n";
  return out;
}

}  // namespace hearsay::agent
