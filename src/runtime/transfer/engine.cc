#include "runtime/transfer/engine.h"

#include <fcntl.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <system_error>

#include "base/listed.h"
#include "base/types/ephemeral.h"
#include "hearsay/zones.h"
#include "runtime/net/thread.h"
#include "services/files/kept.h"
#include "services/files/versions.h"

namespace hearsay::transfer {
namespace {

// The pauses between two views and between two reports grow with the cluster, so that their cost does not.
constexpr Duration kViewPause = std::chrono::milliseconds(50);
constexpr Duration kViewPausePerMember = std::chrono::microseconds(250);
constexpr Duration kReportPause = std::chrono::seconds(1);
constexpr Duration kReportPausePerMember = std::chrono::milliseconds(10);
constexpr Duration kPublishTime = std::chrono::seconds(2);

}  // namespace

Result<std::shared_ptr<Engine>> Engine::start(Host& host, FilesOptions options) {
  if (auto error = fault_of(options.limits)) return Failure(*std::move(error));
  if (options.dir.empty()) return fail(Errc::invalid_config, "files need a directory", "set FilesOptions::dir");
  auto store = Store::open(options.dir);
  if (!store) return Failure(store.error());
  const FileLimits limits = options.limits;
  auto engine = std::make_shared<Engine>(host, std::move(options), *std::move(store));
  engine->set_limits(limits);
  if (!host::OnLoop::attach(host, engine))
    return fail(Errc::wrong_state, "this host has its Files already", "use that one");
  asio::post(engine->loop_, [self = engine.get()] { self->reconcile_soon(); });
  try {
    engine->thread_ = net::start_thread("hearsay files", [self = engine.get()] {
      const auto running = asio::make_work_guard(self->loop_);
      self->loop_.run();
    });
  } catch (const std::system_error& error) {
    host::OnLoop::detach(host);
    return fail(Errc::io, std::string("no thread for files: ") + error.what(), "raise the limit of threads");
  }
  return engine;
}

Engine::Engine(Host& host, FilesOptions options, std::shared_ptr<Store> store)
    : host_(host),
      arrived_(std::move(options.arrived)),
      store_(std::move(store)),
      copies_(std::in_place, context_) {
  stopping_ = net::Fd(::eventfd(0, EFD_CLOEXEC));
  context_.store = store_;
  context_.bound = host.bound();
  context_.log = [this](LogLevel level, std::string line) { host::OnLoop::log(host_, level, std::move(line)); };
  context_.on_changed = [this] { tick_soon(); };
  context_.in_background = [this](std::function<std::function<void()>()> work) {
    workers_.run([this, work = std::move(work)] { asio::post(loop_, work()); });
  };
}

Engine::Call::Call(Engine& engine) : engine_(engine) {
  const std::lock_guard lock(engine_.mutex_);
  ++engine_.calls_;
}

Engine::Call::~Call() {
  const std::lock_guard lock(engine_.mutex_);
  --engine_.calls_;
  engine_.call_ended_.notify_all();
}

void Engine::stop() {
  ::eventfd_write(stopping_.get(), 1);
  {
    std::unique_lock lock(mutex_);
    call_ended_.wait(lock, [this] { return calls_ == 0; });
  }
  host::OnLoop::detach(host_);
  loop_.stop();
  thread_.join();
  copies_->close_connections();
  copies_.reset();  // cancels long work
  workers_.stop();
}

void Engine::set_limits(const FileLimits& limits) {
  store_->set_bytes_max(limits.bytes_max);
  asio::post(loop_, [this, rate = limits.rate] {
    context_.sender.set_rate(rate);
    context_.incoming.set(rate);
  });
}

void Engine::on_put(const files::Contents& contents) {
  {
    const std::lock_guard lock(mutex_);
    just_put_[contents] = std::chrono::steady_clock::now();
  }
  look_at_store();
}

void Engine::look_at_store() {
  asio::post(loop_, [this] {
    copies_->look_at_disk();
    reconcile_soon();
  });
}

files::OwnProgress Engine::progress() const {
  const std::lock_guard lock(mutex_);
  files::OwnProgress own = progress_;
  for (const auto& [contents, at] : just_put_) own[contents] = {FileInfo::State::held, contents.size};
  return own;
}

FileFigures Engine::figures() const {
  const std::lock_guard lock(mutex_);
  return figures_;
}

// ---- on the host's thread ----

void Engine::on_notice(const Notice& notice) {
  bool concerns_us = notice.as<KeysChanged>() != nullptr || notice.as<IdentityChanged>() != nullptr;
  if (const auto* kv = notice.as<KvChanged>()) {
    concerns_us = kv->count > kv->keys.size() || std::ranges::any_of(kv->keys, [](const std::string& key) {
                    return key.starts_with(kFileKeyPrefix) || key.starts_with(files::kKeepKeyPrefix);
                  });
  } else if (const auto* state = notice.as<StateChanged>()) {
    concerns_us = has_files_ && (state->more || files::concerns_files(state->keys));
  } else if (const auto* change = notice.as<MemberChange>()) {
    concerns_us = has_files_ || change->member.is_self;
  } else if (notice.as<ZoneChanged>() != nullptr) {
    concerns_us = has_files_;
  }
  if (concerns_us) asio::post(loop_, [this] { reconcile_soon(); });
}

Engine::OnlyHere Engine::find_only_here(const Node& node, Now now) const {
  const auto read = [&](const std::any& question) { return node.read_any(question); };
  const std::vector<files::Announced> kept = files::read_kept(read);
  if (kept.empty() && files::read_announced(read).empty()) return {};
  const files::View view = files::read_view(read, node.members(), now);
  const files::OwnProgress own = progress();
  OnlyHere found;
  std::vector<std::string> names;
  for (const files::Announced& file : view.files) {
    const FileStatus status = files::status_of(view, file.name, own).value();
    // An ephemeral member puts files for members that may come later.
    const bool is_missed = !status.lacking.empty() || status.failed > 0 || is_ephemeral(view.self().member.tags);
    if (status.file.state != FileInfo::State::held || files::count_holders(view, file.record.contents, own) > 1 ||
        !is_missed)
      continue;
    names.push_back(file.name);
    found.is_wanted_now = found.is_wanted_now || !status.lacking.empty();
  }
  // New machines and rollbacks need the last good version of a rollout, also while a newer one is announced.
  for (const files::Announced& file : kept) {
    const files::Contents& contents = file.record.contents;
    const files::Announced* present = view.find(file.name);
    const bool is_here = own.contains(contents) && own.at(contents).state == FileInfo::State::held;
    if (!is_here || (present != nullptr && present->record.contents == contents) ||
        files::count_holders(view, contents, own) > 1)
      continue;
    const bool is_wanted_now = std::ranges::any_of(view.members, [&](const files::MemberFiles& other) {
      return !other.member.is_self && other.is_up() && other.held &&
             files::is_wanted(file.record, other.member.tags);
    });
    if (is_wanted_now || is_ephemeral(view.self().member.tags))
      names.push_back("the last good version of " + file.name);
    found.is_wanted_now = found.is_wanted_now || is_wanted_now;
  }
  if (names.empty()) return {};
  found.loss =
      Error{Errc::unreachable, "no other member that is up has the contents of " + base::listed(names),
            "start this member again if it has a data directory, or put the files again; `hearsay file put "
            "--wait 2` returns when another member has a file"};
  return found;
}

bool Engine::on_connection(int fd, ByteView first) {
  if (first.front() != wire::kFileLinkByte) return false;
  const auto own = std::make_shared<net::Fd>(::fcntl(fd, F_DUPFD_CLOEXEC, 0));
  if (!own->valid() || loop_.stopped()) return true;
  asio::post(loop_, [this, own, bytes = to_bytes(first)] {
    copies_->accept(std::move(*own), bytes);
    tick_soon();
  });
  return true;
}

// ---- on the thread of the loop ----

void Engine::reconcile_soon() {
  is_stale_ = true;
  if (std::exchange(is_reconciling_, true)) return;
  reconcile_timer_.expires_after(std::max(next_view_ - context_.now(), Duration{}));
  reconcile_timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) reconcile();
  });
}

void Engine::reconcile() {
  is_stale_ = false;
  host_.post([weak = weak_from_this(), known = context_.view.files](Node& node, Now now) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    const auto read = [&](const std::any& question) { return node.read_any(question); };
    auto kept = files::read_kept(read);
    // Without files, only our own values matter.
    self->has_files_ = !kept.empty() || !files::read_announced(read).empty();
    auto view = files::read_view(read, self->has_files_ ? node.members() : std::vector{node.info().self}, now);
    view.kept = std::move(kept);
    files::add_earlier(read, view.files, known);
    asio::post(self->loop_,
               [engine = self.get(), view = std::move(view), secrets = node.read(engine::ReadSecrets{})]() mutable {
                 engine->on_view(std::move(view), std::move(secrets));
               });
  });
}

void Engine::on_view(files::View view, engine::Secrets secrets) {
  const Time now = context_.now();
  is_reconciling_ = false;
  next_view_ = now + kViewPause + kViewPausePerMember * std::ssize(view.members);
  if (is_stale_) reconcile_soon();
  if (std::ranges::none_of(view.members, [](const auto& entry) { return entry.member.is_self; })) return;
  const auto is_removed = [&](const Bytes& key) { return std::ranges::count(secrets.keys, key) == 0; };
  const auto& before = context_.secrets.pairs;
  const bool has_lost_a_key =
      std::ranges::any_of(context_.secrets.keys, is_removed) ||
      (secrets.pairs && (!before || !std::ranges::includes(secrets.pairs->peers, before->peers)));
  context_.view = std::move(view);
  context_.secrets = std::move(secrets);
  if (has_lost_a_key) copies_->close_connections();
  // A write may have been refused, or somebody has deleted the value.
  if (context_.view.self().held != held_ && now - published_at_ >= kPublishTime) held_.clear();
  copies_->on_view();
  tick_soon();
}

void Engine::tick_soon() {
  if (std::exchange(ticks_soon_, true)) return;
  asio::post(loop_, [this] {
    ticks_soon_ = false;
    tick();
  });
}

void Engine::tick() {
  if (context_.view.members.empty()) return;
  const auto pause = copies_->on_time();
  files::OwnProgress own = copies_->progress();
  keep_for_readers(own);
  tell_arrivals(own);
  publish(own);
  if (!pause) return;
  tick_timer_.expires_after(*pause);
  tick_timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) tick();
  });
}

void Engine::tell_arrivals(const files::OwnProgress& own) {
  if (!arrived_) return;
  decltype(told_) held;
  for (const files::Announced& file : context_.view.files) {
    const auto progress = own.find(file.record.contents);
    if (progress == own.end() || progress->second.state != FileInfo::State::held) continue;
    if (told_.contains(*held.emplace(file.name, file.record.contents).first)) continue;
    try {
      arrived_(FileArrived{files::info_of(file, own, context_.view.self().member.tags)});
    } catch (const std::exception& error) {
      context_.log(LogLevel::error, std::string("FilesOptions::arrived has thrown: ") + error.what());
    }
  }
  told_ = std::move(held);
}

// What is whole is published at once. Progress is not, so a small file costs each member one write.
void Engine::publish(const files::OwnProgress& own) {
  const Time now = context_.now();
  const Duration pause = std::max(kReportPause, kReportPausePerMember * std::ssize(context_.view.members));
  std::vector<StateWrite> writes;
  if (std::string held = files::held_text(own, context_.view.files); held != held_) {
    held_ = std::move(held);
    published_at_ = now;
    writes.push_back({std::string(files::kHeldKey), held_});
  }
  const std::string coming = files::coming_text(own, false);
  if (coming.empty()) {
    next_coming_ = kNever;
  } else if (next_coming_ == kNever) {
    next_coming_ = now + kReportPause;
  }
  if (coming != coming_ && (coming.empty() || now >= next_coming_)) {
    coming_ = coming;
    if (!coming.empty()) next_coming_ = now + pause;
    writes.push_back({std::string(files::kComingKey), files::coming_text(own, true)});
  }
  if (!writes.empty()) host_.ask(WriteState{std::move(writes)});
}

void Engine::keep_for_readers(files::OwnProgress own) {
  FileFigures figures = context_.figures;
  figures.connections = static_cast<std::uint32_t>(copies_->connections());
  const auto spares = store_->spares();
  for (const auto& [contents, progress] : own) {
    if (std::ranges::count(spares, contents) != 0) continue;
    const bool held = progress.state == FileInfo::State::held;
    ++(held ? figures.held : figures.lacking);
    if (held) figures.bytes_held += contents.size;
    if (progress.state == FileInfo::State::stuck) ++figures.stuck;
  }
  const std::lock_guard lock(mutex_);
  std::erase_if(just_put_, [&](const auto& put) {
    const auto known = own.find(put.first);
    return (known != own.end() && known->second.state == FileInfo::State::held) ||
           std::chrono::steady_clock::now() - put.second > kPublishTime;
  });
  progress_ = std::move(own);
  figures_ = figures;
}

}  // namespace hearsay::transfer
