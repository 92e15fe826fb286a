#include "agent/agent.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cmath>
#include <filesystem>
#include <utility>

#include "agent/agent_parts.h"
#include "agent/config/services.h"
#include "agent/member/own_keys.h"
#include "agent/version.h"
#include "api/text.h"
#include "base/duration_text.h"
#include "base/listed.h"
#include "hearsay/events.h"
#include "hearsay/leader.h"
#include "hearsay/state_values.h"
#include "runtime/host/on_loop.h"

namespace hearsay::agent {
namespace asio = boost::asio;

namespace {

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
      if (!loaded) return hangs("within " + base::duration_text(kReadPatience));
      done(*std::move(loaded));
    });
  };
}

Tags Agent::Impl::own_keys() const {
  Tags keys = config.state_keys;
  if (published_load) keys.emplace(state_keys::kLoad, write_number(*published_load).value());
  if (config.state_automatic) keys.merge(automatic_keys(version(), http, https, host->advertised()));
  return keys;
}

void Agent::Impl::watch_load() {
  load_timer.cancel();
  const auto load = config.state_load ? machine_load() : std::nullopt;
  if (load.has_value() != published_load.has_value() || (load && has_moved(*published_load, *load))) {
    published_load = load;
    if (load) published_load = std::round(*load * 100) / 100;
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

void Agent::Impl::on_handler_notice(ServiceReport report) {
  if (const auto* original = report.as<HandlerEnded>()) {
    HandlerEnded shown = *original;
    shown.ended.last_words = secrets.hide(shown.ended.last_words);
    shown.shell_line = public_shell_line(shown.shell_line);
    report = std::move(shown);
  }
  on_report(report);
}

void Agent::Impl::on_report(const ServiceReport& report) { on_notice({{{}, api::wall_now()}, report}); }

void Agent::Impl::on_access_changed() {
  const Access now = access();
  for (const Part& part : parts) {
    if (part.set_access) part.set_access(now);
  }
}

void Agent::Impl::on_settings_changed() {
  config = live.config();
  on_access_changed();
  for (const Part& part : parts) {
    if (part.reconfigure) part.reconfigure();
  }
  if (persistence != nullptr) persistence->keep_tags(live.changed_tags());
}

void Agent::Impl::reload(const std::function<void(Result<Reloaded>)>& done) {
  live.reload([weak = weak_from_this(), done](Result<Reloaded> reloaded) {
    const auto self = weak.lock();
    if (!self) return;
    if (reloaded && !self->parts.empty())
      std::ranges::move(self->tokens->warnings(self->config.roles), std::back_inserter(reloaded->warnings));
    self->log_reload(reloaded);
    if (done) done(reloaded);
  });
}

void Agent::Impl::log_reload(const Result<Reloaded>& reloaded) {
  if (!reloaded) return log.error("not reloaded: " + reloaded.error().cause + "; " + reloaded.error().cure);
  for (const auto& warning : reloaded->warnings) log.warning(warning);
  if (!reloaded->errors.empty()) {
    log.error("not reloaded: the configuration has errors; the old one stays in force");
    for (const auto& error : reloaded->errors) log.error("configuration error: " + describe(error));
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
  first_copy.on_notice(notice);
  for (const Part& part : parts) {
    if (part.take_notice && part.take_notice(notice)) return;
  }
  // The host itself logs these two.
  const bool logged = std::holds_alternative<Warning>(notice.body) || std::holds_alternative<Defunct>(notice.body);
  if (!logged) log_notice(notice);
  for (const Part& part : parts) {
    if (part.on_notice) part.on_notice(notice);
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

void Agent::Impl::wait_for_parts(std::function<void(Part::Done)> Part::* step, Part::Done done) {
  const auto one_done = [left = std::make_shared<std::size_t>(parts.size()), done = std::move(done)] {
    if (--*left == 0) done();
  };
  for (auto part = parts.rbegin(); part != parts.rend(); ++part)
    (*part).*step ? ((*part).*step)(one_done) : one_done();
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
  if (auto started = impl->start(); !started) return Failure(started.error());
  // Services must be read on the loop's thread, which may not run yet.
  asio::post(loop, [weak = std::weak_ptr(impl)] {
    const auto self = weak.lock();
    if (!self || self->ending) return;
    for (const Part& part : self->parts) {
      if (part.run) part.run();
    }
  });
  return agent;
}

Agent::~Agent() {
  impl_->ending = true;
  impl_->load_timer.cancel();
  impl_->log_timer.cancel();
  impl_->notice_log.sum_up();
  // They get no notices from now on.
  for (auto parts = std::exchange(impl_->parts, {}); !parts.empty();) parts.pop_back();
  impl_->live.set_cluster(nullptr);
  impl_->cluster.reset();
  if (impl_->host != nullptr) host::OnLoop::finish_saving(*impl_->host);
  impl_->host.reset();
}

void Agent::leave(std::function<void(Result<void>)> done) {
  impl_->wait_for_parts(&Part::step_down, [] {});
  impl_->cluster->leave([done = std::move(done)](const Result<std::uint32_t>& left) {
    if (!left) return done(Failure(left.error()));
    done({});
  });
}

void Agent::hand_over(std::function<void(bool)> done) { impl_->cluster->hand_over(std::move(done)); }

void Agent::stop(std::function<void()> done) {
  impl_->ending = true;
  impl_->load_timer.cancel();
  impl_->log_timer.cancel();
  for (Part& part : impl_->parts) {
    if (part.ends_at_stop) std::exchange(part, {});
  }
  impl_->wait_for_parts(&Part::stop, std::move(done));
  if (impl_->persistence != nullptr) impl_->persistence->leave_events_to_next_run();
}

void Agent::reload(std::function<void(Result<Reloaded>)> done) { impl_->reload(done); }

void Agent::ask_readiness(std::function<void(std::string_view)> done) {
  find_readiness(*impl_->about, std::move(done));
}

const AgentConfig& Agent::config() const { return impl_->config; }
std::optional<Address> Agent::http() const { return impl_->http; }
Address Agent::gossip() const { return impl_->host->advertised(); }

std::string Agent::banner() const {
  const AgentConfig& config = impl_->config;
  const std::string bound = to_string(impl_->host->bound());
  const std::string advertised = to_string(impl_->host->advertised());
  std::string out = "hearsay " + std::string(version()) + ", agent \"" + config.node.name + "\"\n";
  out += "  gossip     " + bound + (bound == advertised ? "" : ", advertised as " + advertised) + "\n";
  for (const Part& part : impl_->parts) out += part.banner;
  std::error_code ignored;
  const bool has_identity =
      !config.node.invitation.empty() ||
      (!config.data_dir.empty() && std::filesystem::exists(config.data_dir + "/identity", ignored));
  out += "  encrypted  " +
         std::string(!config.node.crypto.keys.empty() ? "yes"
                     : has_identity                   ? "see `hearsay identity list`"
                                                      : "no") +
         "\n";
  if (!config.node.zone.empty()) out += "  zone       " + config.node.zone + "\n";
  if (!config.node.label.empty()) out += "  label      " + config.node.label + "\n";
  out += "  data       " +
         (config.data_dir.empty() ? "nothing is kept across restarts (--data-dir DIR keeps it)" : config.data_dir) +
         "\n";
  out += "  profile    " + std::string(name_of(config.profile)) + "\n";
  return out;
}

}  // namespace hearsay::agent
