// The public functions of a host. Each passes its call to the loop's thread, and the answer to where callbacks run.
#include "hearsay/host.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>
#include <deque>
#include <future>
#include <mutex>
#include <thread>
#include <utility>

#include "hearsay/hand_over.h"
#include "hearsay/zones.h"
#include "runtime/host/core.h"
#include "runtime/host/on_loop.h"
#include "runtime/net/seal.h"
#include "runtime/net/thread.h"

namespace hearsay {

namespace asio = boost::asio;
using host::Core;

namespace {

// Wraps a function, so that it is called where this host's callbacks run.
template <class... Args>
std::function<void(Args...)> outside(const Core& core, std::function<void(Args...)> done) {
  if (!done) return nullptr;
  return [callbacks = core.callbacks().shared_from_this(), done = std::move(done)](Args... args) {
    callbacks->run([done, ... held = std::move(args)] { done(held...); });
  };
}

// Passes the parts of one command's answer to where this host's callbacks run. Parts that wait there are merged if
// possible.
Services::AnyPart in_turn(const Core& core, Services::AnyPart hear) {
  if (!hear) return nullptr;
  struct Waiting {
    std::mutex mutex;
    std::deque<std::any> parts;
  };
  return [callbacks = core.callbacks().shared_from_this(), hear = std::move(hear),
          waiting = std::make_shared<Waiting>()](const std::any& part) {
    {
      const std::lock_guard lock(waiting->mutex);
      if (!waiting->parts.empty() && merge_parts(waiting->parts.back(), part)) return;
      waiting->parts.push_back(part);
    }
    callbacks->run([hear, waiting] {
      std::any next;
      {
        const std::lock_guard lock(waiting->mutex);
        next = std::move(waiting->parts.front());
        waiting->parts.pop_front();
      }
      hear(next);
    });
  };
}

// Wraps a function, so that it is called on HostOptions::loop, unless the host is gone by then.
template <class... Args>
std::function<void(Args...)> on_asio_loop(Deliver deliver, std::weak_ptr<void> host,
                                          std::function<void(Args...)> call) {
  if (!call) return nullptr;
  return [deliver = std::move(deliver), host = std::move(host),
          shared = std::make_shared<decltype(call)>(std::move(call))](Args... args) {
    deliver([host, shared, ... held = std::move(args)] {
      if (!host.expired()) (*shared)(held...);
    });
  };
}

// The core is released first, because its timers and sockets refer to the loop.
struct CoreWithLoop {
  std::shared_ptr<asio::io_context> loop;
  std::shared_ptr<Core> core;
};

// Sends all callbacks to HostOptions::loop, and keeps that running while the result exists.
std::shared_ptr<void> use_asio_loop(HostOptions& options) {
  std::shared_ptr<void> running = options.loop.keep_running();
  options.deliver = options.loop.deliver;
  options.save_keys = on_asio_loop(options.deliver, running, std::move(options.save_keys));
  if (options.log) {
    const auto log =
        on_asio_loop(options.deliver, running, std::function<void(LogLevel, std::string)>(options.log));
    options.log = [log](LogLevel level, std::string_view line) { log(level, std::string(line)); };
  }
  return running;
}

}  // namespace

const char* name_of(LogLevel level) {
  switch (level) {
    case LogLevel::debug:
      return "debug";
    case LogLevel::info:
      return "info";
    case LogLevel::warning:
      return "warning";
    case LogLevel::error:
      return "error";
  }
  return "?";
}

void OwnAddress::fields(Fields& to) const {
  to.number("unseen", unseen ? 1 : 0,
            "1: members answer this node, and none of them knows it; perhaps they do not reach its address");
  if (unseen) to.text("line", line());
}

std::string OwnAddress::line() const {
  if (!unseen) return "advertised is " + to_string(advertised);
  return "members answer, and none of them knows this node: they may not reach " + to_string(advertised);
}

// Work in the loop's queue holds the core, so the core must not own the loop.
struct Host::Impl {
  std::shared_ptr<void> keeps_asio_loop;       // see HostOptions::loop
  std::shared_ptr<asio::io_context> own_loop;  // null: the loop belongs to somebody else
  std::shared_ptr<Core> core;
  // The same, but it holds the loop, too. A callback on another thread may outlast the host, so it locks this one.
  std::shared_ptr<Core> core_with_loop;
  std::thread thread;
  std::atomic<bool> has_companion = false;

  static Result<std::unique_ptr<Host>> start(HostOptions options, asio::io_context* loop,
                                             std::shared_ptr<host::Persistence> persistence) {
    if (auto error = net::check_random_numbers()) return Failure(*std::move(error));
    if (persistence == nullptr && !options.data_dir.empty()) {
      auto opened = host::Persistence::open(options, "data_dir");
      if (!opened) return Failure(opened.error());
      persistence = std::move(*opened);
    }
    const auto impl = std::make_shared<Impl>();
    if (options.loop) impl->keeps_asio_loop = use_asio_loop(options);
    try {
      if (loop == nullptr) {
        impl->own_loop = std::make_shared<asio::io_context>(1);
        loop = impl->own_loop.get();
      }
      impl->core = std::make_shared<Core>(*loop, options);
    } catch (const boost::system::system_error& error) {
      return fail(Errc::io, std::string("no event loop for the host: ") + error.what(),
                  "raise the limit of open files ('ulimit -n')");
    }
    impl->core_with_loop = {std::make_shared<CoreWithLoop>(CoreWithLoop{impl->own_loop, impl->core}),
                            impl->core.get()};
    impl->core->set_owner(impl->core_with_loop);
    if (auto error = impl->core->open(options, std::move(persistence))) return Failure(*std::move(error));

    asio::post(*loop, [core = impl->core] { core->begin(); });
    if (impl->own_loop != nullptr) {
      try {
        impl->thread = net::start_thread("hearsay", [own = impl->own_loop] { own->run(); });
      } catch (const std::system_error& error) {
        return fail(Errc::io, std::string("no thread for the host: ") + error.what(),
                    "raise the limit of threads ('ulimit -u'), or of virtual memory ('ulimit -v')");
      }
    }
    return std::unique_ptr<Host>(new Host(impl));
  }

  // Calls `ask` on the loop's thread, and returns its answer.
  template <class Ask>
  auto wait_for(Ask ask) const {
    if (core->on_loop()) return ask(*core);
    const auto answer = std::make_shared<std::promise<decltype(ask(*core))>>();
    auto future = answer->get_future();
    asio::post(core->loop(), [self = core, answer, ask] { answer->set_value(ask(*self)); });
    return future.get();
  }

  void command(std::function<Command(CommandId)> make, Done done) const {
    asio::post(core->loop(), [self = core, make = std::move(make), done = outside(*core, std::move(done))] {
      self->command(make, done);
    });
  }

  // Waits for the end of a command. The answer does not pass through the embedder's loop, because that loop may be
  // what waits. `begin` gives the command, and passes on the function to call at its end.
  template <class Value, class Begin>
  Result<Value> wait(Duration patience, Begin begin) const {
    if (core->on_loop())
      return fail(Errc::wrong_state, "a callback of the host cannot wait for the host",
                  "hand over a function, to be called at the end");
    const auto answer = std::make_shared<std::promise<Result<Value>>>();
    auto future = answer->get_future();
    asio::post(core->loop(), [self = core, begin = std::move(begin), answer] {
      begin(*self, [answer](Result<Value> end) { answer->set_value(std::move(end)); });
    });
    // An unlimited wait would overflow the clock.
    if (future.wait_for(std::min<Duration>(patience, std::chrono::hours(24 * 365))) == std::future_status::ready)
      return future.get();
    return fail(Errc::timed_out, "it did not finish in the given time, and continues", "wait for longer");
  }
  // Returns a function that removes the listener. After it has returned, the listener gets nothing more.
  std::function<void()> remover_of(const host::Listening& listening) const {
    return [core = std::weak_ptr(core_with_loop), listening] {
      const auto held = core.lock();
      if (!held) return;
      held->callbacks().between([&] { listening->removed = true; });
      asio::post(held->loop(), [core, listening] {
        if (const auto again = core.lock()) again->remove_listener(listening);
      });
    };
  }
  Result<std::uint32_t> finish(std::function<Command(CommandId)> make, Duration patience) const {
    return wait<std::uint32_t>(
        patience, [make = std::move(make)](Core& there, Done done) { there.command(make, std::move(done)); });
  }
};

Host::Host(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<Host>> Host::start(HostOptions options) {
  return Impl::start(std::move(options), nullptr, nullptr);
}

Result<std::unique_ptr<Host>> host::OnLoop::start(asio::io_context& loop, HostOptions options,
                                                  std::shared_ptr<Persistence> persistence) {
  return Host::Impl::start(std::move(options), &loop, std::move(persistence));
}

void host::OnLoop::finish_saving(Host& host) { host.impl_->core->finish_saving(); }

void host::OnLoop::hand_over(Host& host, Host::Done done) {
  const auto& core = host.impl_->core;
  asio::post(core->loop(), [core, done = outside(*core, std::move(done))] { core->hand_over(done); });
}

void host::OnLoop::hand_over_files(Host& host) {
  if (!host.impl_->thread.joinable()) return;
  // What could not be handed over is logged.
  (void)host.impl_->wait<std::uint32_t>(2 * HandOverWrites{}.timeout, [](Core& core, Host::Done done) {
    core.hand_over_only_files(std::move(done));
  });
}

void host::OnLoop::detach(Host& host) { host.impl_->has_companion = false; }

bool host::OnLoop::attach(Host& host, std::weak_ptr<Companion> companion) {
  if (host.impl_->has_companion.exchange(true)) return false;
  const auto& core = host.impl_->core;
  asio::post(core->loop(), [core, companion = std::move(companion)] { core->attach(companion); });
  return true;
}

void host::OnLoop::log(Host& host, LogLevel level, std::string line) {
  const auto& core = host.impl_->core;
  asio::post(core->loop(), [core, level, line = std::move(line)] { core->callbacks().log(level, line); });
}

Host::~Host() {
  const auto& core = impl_->core;
  // Must come first: the end of a command often destroys the host, and must not do so again from here.
  core->callbacks().close();
  const bool on_loop = core->on_loop();
  if (!on_loop && impl_->thread.joinable()) {
    // What could not be handed over is logged.
    (void)impl_->wait<std::uint32_t>(2 * HandOverWrites{}.timeout,
                                     [](Core& ending, Done done) { ending.hand_over(std::move(done)); });
  }
  core->stop_soon();
  if (on_loop) core->warn_unless_left();
  // Posted, because a callback of the pool may be destroying us.
  asio::post(core->loop(), [core, on_loop] {
    if (!on_loop) core->warn_unless_left();
    core->close();
  });
  if (impl_->thread.joinable()) {
    if (on_loop) {
      impl_->thread.detach();  // ends by itself, and keeps the loop alive until then
    } else {
      impl_->thread.join();
    }
  }
  core->callbacks().silence();
}

void Host::join(std::vector<std::string> peers, Done done) {
  impl_->core->set_leaves(false);
  impl_->command([peers = std::move(peers)](CommandId id) { return Join{id, peers}; }, std::move(done));
}

void Host::join(std::vector<std::string> peers, std::initializer_list<std::monostate> /*nobody*/) {
  join(std::move(peers), Done());
}

Result<std::uint32_t> Host::join(std::vector<std::string> peers, Duration patience) {
  if (impl_->core->on_loop()) {
    join(std::move(peers), Done());
    return fail(Errc::wrong_state, "a callback of the host cannot wait for the end of the join, which continues",
                "hand over a function, to be called at the end");
  }
  impl_->core->set_leaves(false);
  return impl_->finish([peers = std::move(peers)](CommandId id) { return Join{id, peers}; }, patience);
}

void Host::leave(Done done) {
  impl_->core->set_leaves(true);
  const auto& core = impl_->core;
  asio::post(core->loop(), [core, done = outside(*core, std::move(done))] { core->leave(done); });
}

Result<void> Host::leave(Duration patience) {
  impl_->core->set_leaves(true);
  const auto left =
      impl_->wait<std::uint32_t>(patience, [](Core& core, Done done) { core.leave(std::move(done)); });
  if (!left) return Failure(left.error());
  return {};
}

void Host::set_tags(Tags tags, Done done) {
  impl_->command([tags = std::move(tags)](CommandId id) { return SetTags{id, tags}; }, std::move(done));
}

void Host::change_tags(Tags set, std::vector<std::string> remove, Done done) {
  impl_->command(
      [set = std::move(set), remove = std::move(remove)](CommandId id) { return ChangeTags{id, set, remove}; },
      std::move(done));
}

void Host::manage_keys(KeyAction action, Bytes key, bool force, KeysDone done) {
  const auto& core = impl_->core;
  asio::post(core->loop(), [core, action, key = std::move(key), force, done = outside(*core, std::move(done))] {
    core->manage_keys(action, key, force, done);
  });
}

void Host::why(std::string member, std::function<void(Result<Explanation>)> done) {
  if (!done) return;  // nobody wants the answer
  const auto& core = impl_->core;
  asio::post(core->loop(), [core, member = std::move(member), done = outside(*core, std::move(done))] {
    core->why(member, done);
  });
}

void Host::force_leave(std::string name, bool prune, Done done) {
  impl_->command([name = std::move(name), prune](CommandId id) { return ForceLeave{id, name, prune}; },
                 std::move(done));
}

std::function<void()> Host::ask_any(std::any command, AnyDone done, AnyPart part) {
  const auto& core = impl_->core;
  const auto id = std::make_shared<CommandId>();
  const auto withdrawn = std::make_shared<bool>(false);  // changed and read where callbacks run
  AnyPart hear;
  if (part) {
    hear = [withdrawn, part = std::move(part)](const std::any& told) {
      if (!*withdrawn) part(told);
    };
  }
  asio::post(core->loop(), [core, command = std::move(command), id, done = outside(*core, std::move(done)),
                            part = in_turn(*core, std::move(hear))] { core->ask(command, id, done, part); });
  return [core = std::weak_ptr(impl_->core_with_loop), id, withdrawn] {
    const auto held = core.lock();
    if (!held) return;
    held->callbacks().between([&] { *withdrawn = true; });
    asio::post(held->loop(), [core, id] {
      const auto again = core.lock();
      if (again && id->value != 0)
        again->command([&](CommandId given) { return Withdraw{given, *id}; }, Host::Done());
    });
  };
}

Result<AnyAnswer> Host::finish_any(std::any command, Duration patience) {
  return impl_->wait<AnyAnswer>(patience, [command = std::move(command)](Core& core, AnyDone done) {
    core.ask(command, std::make_shared<CommandId>(), std::move(done), nullptr);
  });
}

std::any Host::read_any(const std::any& question) const {
  return impl_->wait_for([&](Core& core) { return core.read(question); });
}

std::optional<NodeState> Host::state(std::string member) const { return read(ReadState{std::move(member)}); }

void Host::write_state(std::vector<StateWrite> writes, Done done) {
  ask(WriteState{std::move(writes)}, [done = std::move(done)](const Result<NodeState>& written) {
    if (done) done(written.map([](const NodeState&) { return 0U; }));
  });
}

std::function<void()> Host::watch_state(WatchState command, WatchDone done) {
  const auto holders = std::make_shared<std::optional<StateHolders>>();
  return ask(
      command,
      [done = std::move(done), holders](const Result<StateHolders>& ended) {
        if (ended) *holders = *ended;
        if (done) done(ended.map([](const StateHolders& all) { return all.held; }), *holders);
      },
      [holders](const StateHolders& part) { *holders = part; });
}

void Host::reconfigure(Config config, Done done) {
  impl_->core->add_remembered(config);
  impl_->command([config = std::move(config)](CommandId id) { return Reconfigure{id, config}; }, std::move(done));
}

std::function<void()> Host::on_notice(std::function<void(const Notice&)> listener) {
  const auto listening = std::make_shared<host::Listener>(host::Listener{std::move(listener)});
  // The listener is registered when this returns. So a caller that then reads the members misses no change.
  impl_->wait_for([&](Core& there) {
    there.add_listener(listening);
    return true;
  });
  return impl_->remover_of(listening);
}

std::function<void()> Host::subscribe(OnMembers listener) {
  const auto& core = impl_->core;
  const auto tell = [core = std::weak_ptr(impl_->core_with_loop), listener](const MemberChange* change) {
    if (const auto held = core.lock()) listener(MemberList(held->members()), change);
  };
  const auto hear = [tell](const Notice& notice) {
    if (const auto* change = notice.as<MemberChange>()) tell(change);
    if (notice.as<ZoneChanged>() != nullptr) tell(nullptr);
  };
  const auto listening = std::make_shared<host::Listener>(host::Listener{hear, [tell] { tell(nullptr); }});
  // Posted even on the loop's thread, where only some notices of the current input may have been delivered.
  asio::post(core->loop(), [core, listening, listener = std::move(listener)] {
    core->add_listener(listening);
    core->callbacks().run([listening, listener, members = core->members_now()] {
      if (!listening->removed) listener(MemberList(members), nullptr);
    });
  });
  return impl_->remover_of(listening);
}

MemberList Host::members() const { return MemberList(impl_->core->members()); }

NodeInfo Host::info() const {
  return impl_->wait_for([](Core& core) { return core.info(); });
}

std::vector<Notice> Host::history() const {
  return impl_->wait_for([](Core& core) { return core.history(); });
}

SocketCounters Host::socket_counters() const {
  return impl_->wait_for([](Core& core) { return core.socket_counters(); });
}

Address Host::bound() const { return impl_->core->bound(); }

Address Host::advertised() const { return impl_->core->advertised(); }

void Host::post(std::function<void(Node&, Now)> work) {
  asio::post(impl_->core->loop(), [core = impl_->core, work = std::move(work)] { core->use(work); });
}

}  // namespace hearsay
