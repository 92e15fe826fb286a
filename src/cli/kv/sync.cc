// `hearsay kv sync`: keeps a directory of files equal to a part of the shared configuration, for programs that do
// not know hearsay.
//
// One thread follows the agent, this one writes files. So a slow disk or command does not delay the stream, and
// many simultaneous changes become one new version.
#include <poll.h>
#include <sys/eventfd.h>

#include <CLI/CLI.hpp>
#include <mutex>
#include <thread>
#include <utility>

#include "agent/handlers/orphans.h"
#include "cli/client/api_client.h"
#include "cli/client/follow.h"
#include "cli/command.h"
#include "cli/kv/copy.h"
#include "cli/sync/dir_sync.h"
#include "cli/sync/last_good.h"
#include "cli/sync/staged.h"
#include "hearsay/rollouts.h"

namespace hearsay::cli {
namespace {

using std::chrono::steady_clock;

constexpr int kSettleMs = 100;
constexpr int kLookAgainMs = 500;
constexpr std::chrono::seconds kCompleteMax{30};  // under constant writes, members are never equal

void declare_kv_sync(CLI::App& app, SyncOptions& options) {
  add_sync_options(app, options, "only keys below this, which becomes no part of the names: app/");
  app.add_flag(
         "--read-only-check", options.read_only_check,
         "--check writes nothing into $HEARSAY_DIR; with more than 1,000 keys, only changed files are then written")
      ->needs("--check");
  auto* templates = app.add_flag("--templates", options.templates,
                                 "render each key NAME.mustache as the file NAME, with services, members and keys");
  app.add_option("--render-pause", options.render_pause,
                 "after the commands have run, a new output of the templates waits this long (default 1s)")
      ->type_name("TIME")
      ->needs(templates);
}

// Follows the agent in its own thread.
class News {
 public:
  News(const SyncOptions& options, const console::Interrupts& interrupts, Terminal& terminal)
      : interrupts_(interrupts), event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    const auto target = [this, prefix = options.prefix](bool) {
      const std::lock_guard lock(mutex_);
      copy_.begin();
      return api::call_of(api::kListKv, {.prefix = prefix, .watch = true});
    };
    const auto take = [this, once = options.once, prefix = options.prefix](const http::Client::Event& event) {
      bool current = false;
      {
        const std::lock_guard lock(mutex_);
        copy_.take(event, [&](const api::KvEntry& change) {
          if (is_rollout_key(change.key)) return;
          auto& value = changes_[change.key.substr(prefix.size())];
          value = change.deleted ? std::nullopt : std::optional(value_of(change.content));
        });
        current = copy_.is_current();
      }
      if (current) wake();
      return !(current && once);
    };
    thread_ = std::thread([this, options, target, take, &terminal] {
      const int status = follow(options, {"kv sync", target, take, "", &interrupts_, !options.once}, terminal);
      {
        const std::lock_guard lock(mutex_);
        ended_ = status;
      }
      wake();
    });
  }
  ~News() { thread_.join(); }
  News(const News&) = delete;
  News& operator=(const News&) = delete;

  enum class Woken { interrupted, news, time };
  // Waits for news, but not longer than until `end`.
  Woken wait(std::optional<steady_clock::time_point> end) const {
    pollfd fds[2] = {{event_.get(), POLLIN, 0}, {interrupts_.fd(), POLLIN, 0}};
    const bool reaps = agent::inherits_orphans();
    while (true) {
      auto until = end;
      if (reaps) {
        agent::reap_orphans();
        until = std::min(end.value_or(steady_clock::time_point::max()), steady_clock::now() + agent::kOrphansPause);
      }
      const auto left =
          until ? std::chrono::ceil<std::chrono::milliseconds>(*until - steady_clock::now()).count() : -1;
      const int ready = ::poll(fds, 2, until ? static_cast<int>(std::max<std::int64_t>(left, 0)) : -1);
      if (ready > 0) break;
      if (ready == 0 && end && steady_clock::now() >= *end) return Woken::time;
    }
    eventfd_t count = 0;
    ::eventfd_read(event_.get(), &count);
    return fds[1].revents == 0 ? Woken::news : Woken::interrupted;
  }
  // The exit status of the thread, if it has ended.
  std::optional<int> ended() const {
    const std::lock_guard lock(mutex_);
    return ended_;
  }
  // Changes when the connection to the agent was lost and made again.
  std::uint64_t stream() const {
    const std::lock_guard lock(mutex_);
    return copy_.stream();
  }
  // The changes since the last call; none: they are not complete yet.
  std::optional<FileChanges> take_changes() {
    const std::lock_guard lock(mutex_);
    if (!copy_.is_current()) return std::nullopt;
    return std::exchange(changes_, {});
  }

 private:
  void wake() const { ::eventfd_write(event_.get(), 1); }

  const console::Interrupts& interrupts_;
  net::Fd event_;
  mutable std::mutex mutex_;
  KvCopy copy_;
  FileChanges changes_;
  std::optional<int> ended_;
  std::thread thread_;
};

// After a restart without data, an agent may have only some entries, and programs must not lose their configuration
// because of that. So another member must have the same entries, if there is one. An agent that has not yet found
// its cluster knows no members, so we wait for it without limit. False: interrupted, or given up.
bool wait_until_complete(const SyncOptions& options, const console::Interrupts& interrupts, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  const auto end = std::chrono::steady_clock::now() + kCompleteMax;
  bool seeks = true;
  for (bool told = false; client && (seeks || std::chrono::steady_clock::now() < end);) {
    const auto status = client->call(api::kGetKvStatus, {.timeout = std::chrono::seconds(1)});
    if (!status && (!told || status.error().code != Errc::unreachable)) return true;  // the stream reports it
    if (!status) {  // the agent has ended, and what it has sent is incomplete
      if (options.once || interrupts.wait(kLookAgainMs)) return false;
      seeks = true;
      continue;
    }
    const auto holders = status->holders.counts.value_or(api::WaitCounts{});
    const auto members = holders.members;
    const auto ready = client->call(api::kGetReadiness);
    seeks = ready ? !ready->incomplete.empty() : members < 2;
    if (!seeks && holders.held >= std::min<std::uint64_t>(2, members)) return true;
    if (!std::exchange(told, true))
      terminal.err("hearsay kv sync: waiting until the agent has the whole configuration\n");
    if (interrupts.wait(kLookAgainMs)) return false;
  }
  return true;
}

std::optional<steady_clock::time_point> next_work_of(const DirSync& sync, const SyncOptions& options) {
  if (!options.templates || options.once) return sync.again();
  const auto poll = steady_clock::now() + DirSync::kRefreshPoll;
  return std::min(sync.again().value_or(poll), poll);
}

}  // namespace

int run_kv_sync(const SyncOptions& options, Terminal& terminal) {
  const console::Interrupts interrupts;
  FileContents values;
  auto sync =
      DirSync::open(options,
                    {"kv sync", "key", options.prefix.empty() ? "all keys" : options.prefix, values,
                     options.once || options.stages || options.templates ? SIZE_MAX : LinkedDir::kSmallFilesMax},
                    interrupts, terminal);
  if (!sync) return sync.error();
  if (options.stages) return run_staged(options, {"kv sync", options.prefix}, *sync, interrupts, terminal);
  if (options.last_good) {
    if (!wait_until_complete(options, interrupts, terminal)) return kFailed;
    return fetch_last_good(options, {"kv sync", options.prefix}, *sync, interrupts, terminal);
  }
  News news(options, interrupts, terminal);
  std::uint64_t stream = 0;
  for (;;) {
    const News::Woken woken = news.wait(next_work_of(*sync, options));
    if (woken == News::Woken::interrupted) break;
    if (!options.once && sync->is_refresh_due()) sync->refresh();
    if (woken == News::Woken::time) {
      sync->try_again();
      continue;
    }
    const auto ended = news.ended();
    if (ended && (!options.once || *ended != kDone)) return *ended;
    const std::uint64_t now = news.stream();
    if (std::exchange(stream, now) != now && !wait_until_complete(options, interrupts, terminal)) break;
    if (interrupts.wait(options.once ? 0 : kSettleMs)) break;
    auto changes = news.take_changes();
    if (!changes) continue;
    const bool well = sync->apply(*std::move(changes));
    if (options.once) return well ? kDone : kFailed;
  }
  return options.once ? kFailed : kDone;
}

Command kv_sync_command() {
  return {"kv sync", "Keep a directory of files equal to the configuration", &declare_kv_sync, &run_kv_sync};
}

}  // namespace hearsay::cli
