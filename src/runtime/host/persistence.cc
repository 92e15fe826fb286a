#include "runtime/host/persistence.h"

#include <boost/asio/post.hpp>
#include <utility>

#include "hearsay/keys.h"
#include "runtime/net/seal.h"

namespace hearsay::host {

Result<std::shared_ptr<Persistence>> Persistence::open(HostOptions& options, std::string setting) {
  if (auto error = net::check_random_numbers()) return Failure(*std::move(error));
  auto dir = disk::DataDir::open(options.data_dir, std::move(setting));
  if (!dir) return Failure(dir.error());
  std::shared_ptr<Persistence> persistence(new Persistence(std::move(*dir)));
  persistence->log_ = options.log ? options.log : [](LogLevel, std::string_view) {};
  if (const auto& warning = persistence->dir_->warning(); !warning.empty())
    persistence->log_(LogLevel::warning, warning);
  auto identity = persistence->dir_->load_identity();
  if (!identity) return Failure(identity.error());
  persistence->identity_ = *std::move(identity);
  if (auto error = persistence->read(options)) return Failure(*std::move(error));
  if (auto error = persistence->read_keys(options)) return Failure(*std::move(error));
  if (options.kv_on_disk) {
    if (auto error = persistence->read_kv()) return Failure(*std::move(error));
  }
  // Must be on the disk before the node uses its incarnation.
  if (const auto written = persistence->dir_->save(persistence->keeper_->state()); !written)
    persistence->log_save(written);
  return persistence;
}

std::optional<Error> Persistence::read(HostOptions& options) {
  Config& config = options.config;
  auto loaded = dir_->load();
  if (!loaded && loaded.error().code == Errc::invalid_argument) {
    const auto aside = dir_->put_aside();
    log_(LogLevel::error, loaded.error().cause + (aside ? "; it is now " + *aside : "; " + aside.error().cause) +
                              ". This node continues without its saved state: the peers that it knew and tags that "
                              "were changed at run time are lost");
    loaded = std::optional<disk::SavedState>();
  }
  if (!loaded) return loaded.error();
  const std::optional<disk::SavedState>& last = *loaded;
  if (last && last->name != config.name) {
    log_(LogLevel::warning, "the data directory is of \"" + last->name + "\", and this is \"" + config.name +
                                "\": the known peers are kept; incarnation and changed tags are not applied");
  } else if (last && last->incarnation.value >= kFirstIncarnationMax) {
    return Error{Errc::invalid_argument,
                 "the incarnation in " + dir_->path() + "/state.json is " +
                     std::to_string(last->incarnation.value) + ": too few higher ones are left to start with",
                 "give this node a new name"};
  }
  keeper_ = std::make_unique<saving::Keeper>(last, config, options.rejoin, base::Rng(net::random_seed()));
  if (keeper_->has_left()) {
    log_(LogLevel::info,
         "this node left its cluster the last time: it does not rejoin its previous peers by itself");
  }
  return std::nullopt;
}

std::optional<Error> Persistence::read_keys(HostOptions& options) {
  Config& config = options.config;
  configured_keys_ = config.crypto.keys;
  if (!options.keyring_file.empty()) return std::nullopt;
  const auto keys = dir_->load_keys();
  if (configured_keys_.empty()) {
    if ((!keys || *keys) && !identity_) {
      log_(LogLevel::warning,
           "this node had keys, and now runs without: every machine that reaches it can join and read its data. "
           "Configure the key again; if this is meant, remove " +
               dir_->path() + "/keys.json");
    }
    return std::nullopt;
  }
  if (!keys) return keys.error();
  if (!*keys) return std::nullopt;
  const disk::SavedKeys& saved = **keys;
  const std::string configured = key_fingerprint(configured_keys_.front());
  config.crypto.keys = saving::keys_at_start(saved, configured_keys_);
  if (saved.configured != configured_keys_ && saving::was_removed(saved, configured_keys_.front())) {
    log_(LogLevel::warning,
         "the configuration has key " + configured +
             ", which was removed from the cluster: this node continues with the newer keys in " + dir_->path() +
             "/keys.json. Configure the present key; to go back to the old one, "
             "remove that file on all nodes");
  }
  return std::nullopt;
}

std::optional<Error> Persistence::read_kv() {
  // Keeps the directory locked until its last file is closed.
  struct Held {
    std::shared_ptr<const disk::DataDir> dir;
    disk::KvFile file = dir->kv_file();
  };
  const std::shared_ptr<Held> held(new Held{dir_});
  kv_file_ = {held, &held->file};
  auto kept = kv_file_->load();
  if (!kept && kept.error().code == Errc::invalid_argument) {
    const auto aside = dir_->put_aside(disk::DataDir::kKvFile);
    log_(LogLevel::error,
         kept.error().cause + (aside ? "; it is now " + *aside : "; " + aside.error().cause) +
             ". This node begins without the cluster's configuration, which other members give to it again");
    return std::nullopt;
  }
  if (!kept) return kept.error();
  kv_ = *std::move(kept);
  return std::nullopt;
}

void Persistence::log_save(const Result<void>& result) {
  const std::string error = result ? std::string() : result.error().cause + "; " + result.error().cure;
  if (error == last_error_) return;
  if (result) {
    log_(LogLevel::info, "the state is saved again");
  } else {
    log_(LogLevel::error, error + "; a restart now would use older state");
  }
  last_error_ = error;
}

std::vector<Command> Persistence::begin(asio::io_context& loop, const Node& node, LogSink log,
                                        std::function<void()> on_release) {
  on_release_ = std::move(on_release);
  node_ = &node;
  log_ = std::move(log);
  timer_.emplace(loop);
  // Made on the loop's thread, so that the new thread inherits its mask, which blocks signals.
  writer_ =
      std::make_unique<disk::StateWriter>(*dir_, [weak = weak_from_this(), &loop](const Result<void>& result) {
        asio::post(loop, [weak, result] {
          if (const auto self = weak.lock()) self->log_save(result);
        });
      });
  if (!last_error_.empty()) writer_->save(keeper_->state());
  auto commands = keeper_->begin(clock_.now().steady);
  set_timer();
  return commands;
}

bool Persistence::on_notice(const Notice& notice) {
  const bool passes = keeper_->on_notice(clock_.now().steady, notice);
  set_timer();
  return passes;
}

saving::Released Persistence::release() {
  saving::Released released = keeper_->release(clock_.now().steady);
  set_timer();
  return released;
}

void Persistence::keep_tags(std::optional<disk::SavedTags> tags) {
  keeper_->keep_tags(clock_.now().steady, std::move(tags));
  set_timer();
}

void Persistence::set_timer() {
  if (node_ == nullptr || timer_due_ == keeper_->next_deadline()) return;
  timer_due_ = keeper_->next_deadline();
  timer_->expires_after(timer_due_ - clock_.now().steady);
  timer_->async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (self == nullptr || cancelled || self->node_ == nullptr) return;
    self->timer_due_ = kNever;
    self->save();
    self->on_release_();
  });
}

void Persistence::save() {
  if (node_ == nullptr) return;
  if (auto state = keeper_->take(clock_.now().steady, *node_)) writer_->save(*std::move(state));
  await_write();
  set_timer();
}

// One request at a time, so that none pile up while the disk hangs.
void Persistence::await_write() {
  if (std::exchange(awaits_write_, true)) return;
  const auto on_written = [weak = weak_from_this(), taken = keeper_->taken()] {
    const auto self = weak.lock();
    if (self == nullptr || self->node_ == nullptr) return;
    self->awaits_write_ = false;
    self->keeper_->on_written(self->clock_.now().steady, taken);
    if (self->keeper_->taken() != taken) self->await_write();
    self->on_release_();
  };
  writer_->when_saved(
      [loop = timer_->get_executor(), on_written](const Result<void>&) { asio::post(loop, on_written); });
}

void Persistence::leave_events_to_next_run() {
  keeper_->stop_following_events();
  save();
}

void Persistence::when_saved(std::function<void(const Result<void>&)> done) {
  if (node_ == nullptr) return;
  save();
  writer_->when_saved([done = std::move(done), loop = timer_->get_executor()](const Result<void>& result) {
    asio::post(loop, [done, result] { done(result); });
  });
}

void Persistence::end() {
  leave_events_to_next_run();
  node_ = nullptr;
  timer_.reset();
  writer_.reset();
  kv_file_.reset();
  dir_.reset();
}

}  // namespace hearsay::host
