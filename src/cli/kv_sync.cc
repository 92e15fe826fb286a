// `hearsay kv sync`: keeps a directory of files equal to a part of the shared configuration, for programs that do
// not know hearsay.
//
// One thread follows the agent, this one writes files. So a slow disk or command does not delay the stream, and
// many simultaneous changes become one new version.
#include <poll.h>
#include <sys/eventfd.h>

#include <CLI/CLI.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <mutex>
#include <thread>

#include "agent/handlers/orphans.h"
#include "agent/handlers/program.h"
#include "agent/text.h"
#include "cli/api_client.h"
#include "cli/command.h"
#include "cli/follow.h"
#include "cli/kv_copy.h"
#include "cli/linked_dir.h"
#include "cli/options.h"
#include "hearsay/state.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using std::chrono::steady_clock;

constexpr int kSettleMs = 100;
constexpr int kLookAgainMs = 500;
constexpr std::chrono::seconds kCompleteMax{30};  // under constant writes, members are never equal
// The first retry after a failure comes after this time. Each later one waits twice as long.
constexpr std::chrono::seconds kAgainFirst{10};
constexpr std::chrono::minutes kAgainMax{5};
constexpr std::chrono::seconds kDiskAgainMax{30};  // checking for free space costs next to nothing

struct KvSyncOptions : ClientOptions {
  std::string dir;
  std::string prefix;
  std::string check;
  std::string then;
  std::string timeout = "1m";
  bool once = false;
};

void declare_kv_sync(CLI::App& app, KvSyncOptions& options) {
  add_client_options(app, options);
  app.add_option("DIR", options.dir, "the directory; files of others in it stay as they are")
      ->required()
      ->type_name("");
  app.add_option("--prefix", options.prefix, "only keys below this, which becomes no part of the names: app/")
      ->type_name("PREFIX");
  app.add_option("--check", options.check,
                 "runs before a change: $HEARSAY_DIR is the new version, which is refused unless it ends with 0")
      ->type_name("COMMAND");
  app.add_option("--then", options.then, "runs after a change, for example `systemctl reload nginx`")
      ->type_name("COMMAND");
  app.add_option("--command-timeout", options.timeout,
                 "how long either command may take; what is new waits for it (default 1m)")
      ->type_name("TIME");
  app.add_flag("--once", options.once, "end when the directory is up to date");
}

// Follows the agent in its own thread.
class News {
 public:
  News(const KvSyncOptions& options, const console::Interrupts& interrupts, Terminal& terminal)
      : interrupts_(interrupts), event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    const auto target = [this, prefix = options.prefix](bool) {
      const std::lock_guard lock(mutex_);
      copy_.begin();
      return watch_target(prefix);
    };
    const auto take = [this, once = options.once](const http::Client::Event& event) {
      bool current = false;
      {
        const std::lock_guard lock(mutex_);
        copy_.take(event, [](const auto&) {});
        current = copy_.is_current();
      }
      if (current) tell();
      return !(current && once);
    };
    thread_ = std::thread([this, options, target, take, &terminal] {
      const int status = follow(options, {"kv sync", target, take, "", &interrupts_, !options.once}, terminal);
      {
        const std::lock_guard lock(mutex_);
        ended_ = status;
      }
      tell();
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
  // The entries by key; none: they are not complete yet.
  std::optional<Files> entries() const {
    const std::lock_guard lock(mutex_);
    if (!copy_.is_current()) return std::nullopt;
    Files all;
    for (const auto& [key, entry] : copy_.entries()) all[key] = entry.json;
    return all;
  }

 private:
  void tell() const { ::eventfd_write(event_.get(), 1); }

  const console::Interrupts& interrupts_;
  net::Fd event_;
  mutable std::mutex mutex_;
  KvCopy copy_{true};
  std::optional<int> ended_;
  std::thread thread_;
};

class Sync {
 public:
  Sync(const KvSyncOptions& options, Duration timeout, LinkedDir dir, const console::Interrupts& interrupts,
       Terminal& terminal)
      : options_(options), timeout_(timeout), dir_(std::move(dir)), interrupts_(interrupts), terminal_(terminal) {}

  // False: something failed, and was reported.
  bool apply(const Files& entries) {
    wanted_ = files_of(entries);
    return apply(false);
  }
  // When to retry failed work; none: nothing has failed.
  std::optional<steady_clock::time_point> again() const { return again_; }
  void try_again() { apply(true); }

 private:
  // The reason of a failure, and the output of the command.
  struct Failed {
    std::string why;
    std::string output;
    bool operator==(const Failed&) const = default;
  };
  bool say(const std::string& text) {
    terminal_.err("hearsay kv sync: " + printable(text) + "\n");
    return false;
  }
  Files files_of(const Files& entries) const;
  bool apply(bool is_due);
  bool write(const Files& files);
  bool run_then();
  bool tell_faults(FileFaults faults);
  // Publishes why this machine refuses the new version, so that `hearsay kv status` shows it to its writer; none:
  // it does not any more.
  void publish_refusal(const std::optional<std::string>& why);
  std::optional<Failed> run(const std::string& command, const std::string& dir) const;
  // Reports a failure, with `again` and the time until the retry.
  bool fail_for_now(Failed failure, const std::string& again, Duration pause_max = kAgainMax);
  bool fail_for_now(const Error& error) {
    return fail_for_now({error.cause + "; " + error.cure, ""}, dir_.path() + " stays as it is; it is written again",
                        kDiskAgainMax);
  }
  void look_again(Duration pause_max) {
    pause_ = again_ ? std::min<Duration>(2 * pause_, pause_max) : kAgainFirst;
    again_ = steady_clock::now() + pause_;
  }
  void done_well() {
    publish_refusal(std::nullopt);  // the present version may be the old one again
    again_.reset();
    failed_.reset();
  }

  const KvSyncOptions& options_;
  const Duration timeout_;
  LinkedDir dir_;
  const console::Interrupts& interrupts_;
  Terminal& terminal_;
  Files wanted_;
  FileFaults told_;
  bool is_refusal_known_ = true;  // an earlier run may have published one
  std::optional<steady_clock::time_point> again_;
  Duration pause_{};
  std::optional<Failed> failed_;  // the last failure
};

Files Sync::files_of(const Files& entries) const {
  Files files;
  for (const auto& [key, entry] : entries) {
    const auto parsed = http::parse_json(entry);
    if (parsed) files[key.substr(options_.prefix.size())] = value_of(*parsed);
  }
  return files;
}

// Reports each fault once, until it changes.
bool Sync::tell_faults(FileFaults faults) {
  for (const auto& [path, fault] : faults) {
    const auto told = told_.find(path);
    if (told == told_.end() || told->second != fault) say(options_.prefix + path + " is left out: " + fault);
  }
  told_ = std::move(faults);
  return told_.empty();
}

std::optional<Sync::Failed> Sync::run(const std::string& command, const std::string& dir) const {
  agent::Environment environment{{"HEARSAY_DIR", dir}, {"HEARSAY_HTTP_ADDR", options_.http}};
  // The shell waits for the command, which may clean up after SIGTERM.
  agent::Job job{
      {"/bin/sh", "-c", "exec 2>&1; trap 'exit 143' TERM\n" + command}, std::move(environment), "", timeout_};
  agent::Ended ended;
  asio::io_context loop;
  asio::thread_pool starter(1);
  const auto program = agent::Program::start(loop, starter, std::move(job), [&](agent::Ended how) {
    ended = std::move(how);
    loop.stop();
  });
  asio::posix::stream_descriptor signals(loop, ::dup(interrupts_.fd()));
  signals.async_wait(asio::posix::descriptor_base::wait_read, [&](const boost::system::error_code& error) {
    if (!error) program->hurry({}, std::chrono::seconds(5));
  });
  loop.run();
  starter.join();
  if (ended.well()) return std::nullopt;
  if (!ended.fault.empty()) return Failed{ended.fault, ""};
  const int status = ended.signal != 0 ? 128 + ended.signal : ended.status;
  const std::string how = !ended.late           ? "ended with status " + std::to_string(status)
                          : interrupts_.wait(0) ? "was ended"
                                                : "was ended after " + agent::duration_text(timeout_);
  return Failed{"`" + command + "` " + how, std::move(ended.output)};
}

bool Sync::fail_for_now(Failed failure, const std::string& again, Duration pause_max) {
  std::string text = failure.why;
  const bool is_last = options_.once || interrupts_.wait(0);
  const bool is_known = !is_last && failure == failed_;
  if (is_known) text += " once more";
  if (!is_last) look_again(pause_max);
  say(text + "; " + again + (is_last ? " next time" : " in " + agent::duration_text(pause_)));
  for (std::string_view rest = is_known ? std::string_view() : failure.output; !rest.empty();) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    terminal_.err("  " + printable(rest.substr(0, end)) + "\n");
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  failed_ = std::move(failure);
  return false;
}

bool Sync::run_then() {
  if (auto failure = options_.then.empty() ? std::nullopt : run(options_.then, dir_.path()))
    return fail_for_now(*std::move(failure), "it runs again");
  if (!options_.then.empty()) dir_.set_told();
  done_well();
  return true;
}

void Sync::publish_refusal(const std::optional<std::string>& why) {
  if (!why && !std::exchange(is_refusal_known_, false)) return;
  const auto client = ApiClient::create(options_);
  if (!client) return;
  const std::string key(state_keys::kKvRefused);
  const std::string own = (options_.prefix.empty() ? "all keys" : options_.prefix) + ": ";
  json::object change;
  if (why) {
    is_refusal_known_ = true;
    change["set"] = json::object{{key, http::clean_text(own + why->substr(0, 200))}};
  } else {
    // It may be that of another directory on this machine.
    const auto published = client->call("GET", "/v1/state?key=" + key);
    const auto self = client->call("GET", "/v1/info");
    if (!published || !self) return;
    const std::string name = text_at(at(*self, "self"), "name");
    const auto is_own = [&](const json::value& state) {
      return text_at(state, "member") == name && text_at(at(at(state, "keys"), key), "value").starts_with(own);
    };
    if (std::ranges::none_of(list_at(*published, "states"), is_own)) return;
    change["delete"] = json::array{json::string(key)};
  }
  // Without the right to change something here, only the own output tells.
  static_cast<void>(client->call("PATCH", "/v1/state", json::serialize(change)));
}

bool Sync::write(const Files& files) {
  const auto version = dir_.write(files);
  if (!version) return fail_for_now(version.error());
  if (auto failure = options_.check.empty() ? std::nullopt : run(options_.check, *version)) {
    dir_.drop(*version);
    publish_refusal(failure->why);
    return fail_for_now(*std::move(failure), dir_.path() + " stays as it is; it runs again");
  }
  if (const auto done = dir_.switch_to(*version); !done) return fail_for_now(done.error());
  terminal_.out(printable(dir_.path()) +
                " is up to date: " + counted(static_cast<std::int64_t>(files.size()), "file", "files") + "\n");
  publish_refusal(std::nullopt);
  again_.reset();  // a new version does not wait for the retry of the previous one
  return run_then();
}

bool Sync::apply(bool is_due) {
  if (dir_.is_lost()) {
    auto made = LinkedDir::open(options_.dir);
    if (!made) return fail_for_now(made.error());
    dir_ = *std::move(made);
  }
  Files files = wanted_;
  FileFaults faults = take_out_faulty(files);
  FileFaults blocked = dir_.take_out_blocked(files);
  const bool is_blocked = !blocked.empty();
  faults.merge(std::move(blocked));
  const bool is_whole = tell_faults(std::move(faults));
  if (files.empty() && is_blocked) {
    look_again(kAgainMax);
    return false;
  }
  // An agent that has lost its disk has no entries at first. Programs must not lose their configuration because of
  // that.
  if (files.empty()) {
    done_well();
    return say("there is no key below \"" + options_.prefix + "\", so " + dir_.path() +
               " stays as it is; if it shall be empty, end this and delete it");
  }
  if (!dir_.holds(files)) {
    if (!is_due) again_.reset();
    if (!write(files)) return false;
  } else if (!options_.then.empty() && !dir_.is_told()) {
    if ((again_ && !is_due) || !run_then()) return false;
  }
  if (!is_blocked) {
    done_well();
  } else if (is_due || !again_) {
    look_again(kAgainMax);  // another program's file may have been moved away
  }
  return is_whole;
}

// After a restart without data, an agent may have only some entries, and programs must not lose their configuration
// because of that. So another member must have the same entries, if there is one. An agent that has not yet found
// its cluster knows no members, so we wait for it without limit. False: interrupted.
bool wait_until_complete(const KvSyncOptions& options, const console::Interrupts& interrupts, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  const auto end = std::chrono::steady_clock::now() + kCompleteMax;
  bool seeks = true;
  for (bool told = false; client && (seeks || std::chrono::steady_clock::now() < end);) {
    const auto status = client->call("GET", "/v1/kv-status?timeout=1s");
    if (!status) return true;  // the stream will report the error
    const auto& holders = at(*status, "holders");
    const std::int64_t members = number_at(holders, "members");
    seeks = members < 2 && !client->call("GET", "/v1/ready");
    if (!seeks && number_at(holders, "held") >= std::min<std::int64_t>(2, members)) return true;
    if (!std::exchange(told, true))
      terminal.err("hearsay kv sync: waits until the agent has the whole configuration\n");
    if (interrupts.wait(kLookAgainMs)) return false;
  }
  return true;
}

int run_kv_sync(const KvSyncOptions& given, Terminal& terminal) {
  KvSyncOptions options = given;
  if (!options.prefix.empty() && options.prefix.back() != '/') options.prefix += '/';
  const auto timeout = agent::parse_duration(options.timeout);
  if (!timeout || *timeout <= Duration{} || *timeout > std::chrono::hours(24)) {
    return wrong_usage(terminal, "kv sync", "\"" + options.timeout + "\" is no time that a command may take",
                       "write for example --command-timeout 30s");
  }
  auto dir = LinkedDir::open(options.dir);
  if (!dir) return report(terminal, "kv sync", dir.error());
  if (dir->is_open_to_all()) {
    terminal.err("hearsay kv sync: note: everybody who shares the mount " + printable(dir->path()) +
                 " may write to it, and change what programs read there\n");
  }
  const console::Interrupts interrupts;
  const News news(options, interrupts, terminal);
  Sync sync(options, *timeout, *std::move(dir), interrupts, terminal);
  std::uint64_t stream = 0;
  for (;;) {
    const News::Woken woken = news.wait(sync.again());
    if (woken == News::Woken::interrupted) break;
    if (woken == News::Woken::time) {
      sync.try_again();
      continue;
    }
    const auto ended = news.ended();
    if (ended && (!options.once || *ended != kDone)) return *ended;
    const std::uint64_t now = news.stream();
    if (std::exchange(stream, now) != now && !wait_until_complete(options, interrupts, terminal)) break;
    if (interrupts.wait(options.once ? 0 : kSettleMs)) break;
    const auto entries = news.entries();
    if (!entries) continue;
    const bool well = sync.apply(*entries);
    if (options.once) return well ? kDone : kFailed;
  }
  return options.once ? kFailed : kDone;
}

}  // namespace

Command kv_sync_command() {
  return {"kv sync", "Keep a directory of files equal to the configuration", &declare_kv_sync, &run_kv_sync};
}

}  // namespace hearsay::cli
