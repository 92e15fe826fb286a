#include "runtime/host/core.h"

#include <boost/asio/post.hpp>
#include <chrono>
#include <future>
#include <utility>

#include "hearsay/identity_driver.h"

namespace hearsay::host {
namespace {

// How long a reader waits for a new snapshot before it takes the old one. That only happens if the loop hangs.
constexpr auto kSnapshotPatience = std::chrono::seconds(1);

Error defunct() {
  return {Errc::defunct, "the node hit an internal error and stopped", "restart it and report the error"};
}

}  // namespace

Error stopped() { return {Errc::wrong_state, "the host was stopped", {}}; }

Core::Core(asio::io_context& loop, HostOptions& options)
    : loop_(loop),
      callbacks_(std::make_shared<Callbacks>(std::move(options.deliver), std::move(options.log))),
      pool_(loop, [callbacks = callbacks_](LogLevel level, std::string_view line) { callbacks->log(level, line); }),
      advertiser_(loop, lifetime_, pool_),
      invitation_timer_(loop),
      invitation_file_(options.invitation_file),
      saver_(loop, lifetime_, *callbacks_),
      listeners_(lifetime_, *callbacks_) {
  if (options.notices) listeners_.add(std::make_shared<Listener>(Listener{std::move(options.notices)}));
}

void Core::announce_address() {
  command([&](CommandId id) { return ChangeAddress{id, advertiser_.advertised(), advertiser_.also_at()}; },
          [this](const Result<std::uint32_t>& told) {
            if (!told && !lifetime_.is_stopping())
              callbacks_->log(LogLevel::error,
                              "the others are not told the new address: " + describe(told.error()));
          });
}

NodeInfo Core::info() {
  NodeInfo info = pooled_->node().info();
  info.services.emplace_back(OwnAddress{info.is_unseen, advertised()});
  return info;
}

void Core::command(const std::function<Command(CommandId)>& make, Host::Done done) {
  if (!done) return command(make, Waiting{});
  command(make, Waiting{[done = std::move(done)](const CommandDone& end) {
                          if (end.error) return done(Failure(*end.error));
                          done(end.value);
                        },
                        nullptr});
}

void Core::command(const std::function<Command(CommandId)>& make, Waiting waiting) {
  if (lifetime_.is_stopping() || defunct_) {
    if (waiting.done) waiting.done({CommandId{}, 0, lifetime_.is_stopping() ? stopped() : defunct()});
    return;
  }
  CommandId id;
  if (waiting.done) {
    id.value = next_command_++;
    waiting_.emplace(id.value, std::move(waiting));
  }
  pooled_->command(make(id));
}

void Core::ask(std::any what, const std::shared_ptr<CommandId>& id, std::function<void(Result<AnyAnswer>)> done,
               std::function<void(const std::any&)> part) {
  const auto make = [&](CommandId given) {
    *id = given;
    return Ask(given, std::move(what));
  };
  const bool hears = part != nullptr;
  Waiting waiting{nullptr, std::move(part)};
  if (hears) waiting.done = [](const CommandDone&) {};  // a caller may want the parts, but not the end
  if (done) {
    waiting.done = [done = std::move(done)](const CommandDone& end) {
      if (end.error) return done(Failure(*end.error));
      done(std::make_shared<const std::any>(end.answer));
    };
  }
  command(make, std::move(waiting));
}

void Core::manage_keys(KeyAction action, const Bytes& key, bool force, const Host::KeysDone& done) {
  const auto id = std::make_shared<CommandId>();
  const auto make = [&](CommandId given) {
    *id = given;
    return ManageKeys{given, action, key, force};
  };
  command(make, [this, id, done](const Result<std::uint32_t>& result) {
    const auto answers = key_answers_.extract(id->value);
    if (done) done(result, answers.empty() ? std::vector<KeyAnswer>() : answers.mapped());
  });
}

void Core::why(std::string member, std::function<void(Result<Explanation>)> done) {
  // The node first sends the explanation, then the end of the command, which only matters for its error.
  const auto answer = std::make_shared<Result<Explanation>>(Failure(stopped()));
  const std::uint64_t id = next_command_;
  explained_.emplace(id, answer);
  command([&](CommandId command_id) { return Why{command_id, std::move(member)}; },
          [this, id, answer, done = std::move(done)](const Result<std::uint32_t>& end) {
            explained_.erase(id);
            if (!end) *answer = Failure(end.error());
            done(std::move(*answer));
          });
}

void Core::use(const std::function<void(Node&, Now)>& work) {
  if (lifetime_.is_stopping()) return;
  pooled_->use(
      [&](Node& node, Now now) { callbacks_->guarded("a function for Host::post", [&] { work(node, now); }); });
}

void Core::attach(std::weak_ptr<Companion> companion) {
  if (lifetime_.is_stopping()) return;
  companion_ = std::move(companion);
  pooled_->set_divert([this](int fd, ByteView first) {
    const auto taker = companion_.lock();
    return taker != nullptr && taker->on_connection(fd, first);
  });
}

void Core::end_commands(const Error& error) {
  while (!waiting_.empty()) waiting_.extract(waiting_.begin()).mapped().done({CommandId{}, 0, error});
}

void Core::warn_unless_left() {
  const NodeInfo last = pooled_->node().info();
  if (last.has_left || last.defunct || last.members[static_cast<int>(Status::alive)] < 2) return;
  // Goodbye tells the members that watch this node that it restarts.
  const char* patience = last.watchers > 0 ? " unless it is back within CrashConfig::pause_max" : "";
  callbacks_->log(LogLevel::warning, "stopped without leaving: the others will find \"" + last.self.name +
                                         "\" failed" + patience + " (Host::leave says goodbye)");
}

void Core::close() {
  end_commands(stopped());
  // Goodbye says that this node restarts. One that was told to leave does not come back.
  if (pooled_ != nullptr && !leaves_) pooled_->command(Goodbye{});
  advertiser_.close();
  invitation_timer_.cancel();
  pool_.close();
  finish_saving();
}

void Core::finish_saving() {
  // After an internal error, the contents of the node cannot be trusted.
  saver_.finish(pooled_ != nullptr && !defunct_ ? &pooled_->node() : nullptr);
}

Core::Members Core::members() {
  if (snapshot_.is_fresh() || lifetime_.is_stopping()) return snapshot_.get();
  if (on_loop()) {
    snapshot_.build(pooled_->node());
    return snapshot_.get();
  }
  const auto built = std::make_shared<std::promise<void>>();
  auto future = built->get_future();
  asio::post(loop_, [self = shared_from_this(), built] {
    if (!self->snapshot_.is_fresh()) self->snapshot_.build(self->pooled_->node());
    built->set_value();
  });
  future.wait_for(kSnapshotPatience);
  return snapshot_.get();
}

void Core::on_notice(const Notice& notice) {
  if (lifetime_.is_stopping()) return;
  if (notice.as<SaveIdentity>() != nullptr) return saver_.save_identity(*pooled_);
  if (const auto* warning = std::get_if<Warning>(&notice.body)) callbacks_->log(LogLevel::warning, warning->text);
  if (std::holds_alternative<Defunct>(notice.body)) {
    defunct_ = true;
    callbacks_->log(LogLevel::error, describe(notice));
  }
  if (std::holds_alternative<KeysChanged>(notice.body) && !saver_.saves_keys()) {
    callbacks_->log(
        LogLevel::warning,
        "the changed keys are not kept: a restart begins with the old ones; a data_dir or a keyring_file "
        "keeps them");
  }
  if (persistence_ == nullptr || persistence_->on_notice(notice)) pass_on(notice);
}

void Core::release_notices() {
  const saving::Released released = persistence_->release();
  for (const Notice& notice : released.notices) pass_on(notice);
  for (const Command& command : released.commands) pooled_->command(command);
}

void Core::pass_on(const Notice& notice) {
  if (lifetime_.is_stopping()) return;
  if (const auto companion = companion_.lock()) companion->on_notice(notice);
  snapshot_.expire();
  if (const auto* answer = std::get_if<KeyAnswer>(&notice.body);
      answer != nullptr && waiting_.contains(answer->id.value))
    key_answers_[answer->id.value].push_back(*answer);
  // Only the caller gets the end of a command and its parts. Listeners do not.
  const auto* done = std::get_if<CommandDone>(&notice.body);
  if (const auto* part = std::get_if<PartOfAnswer>(&notice.body)) return hear_part(*part);
  if (done == nullptr) listeners_.deliver(notice);
  if (const auto* told = std::get_if<Explanation>(&notice.body)) {
    if (const auto asked = explained_.find(told->id.value); asked != explained_.end()) *asked->second = *told;
  }
  if (done != nullptr) end_command(*done);
  if (defunct_ && !lifetime_.is_stopping()) end_commands(defunct());
}

void Core::hear_part(const PartOfAnswer& part) {
  const auto waiting = waiting_.find(part.id.value);
  if (waiting == waiting_.end() || !waiting->second.part) return;
  const auto hear = waiting->second.part;  // a copy, because it may end the command
  hear(part.part);
}

void Core::end_command(const CommandDone& end) {
  auto entry = waiting_.extract(end.id.value);
  if (!entry.empty()) entry.mapped().done(end);
}

}  // namespace hearsay::host
