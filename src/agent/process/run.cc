// The process around an agent: signals, the loop, and the exit status.
#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <csignal>
#include <fstream>

#include "agent/agent.h"
#include "agent/log/file.h"
#include "agent/log/syslog.h"
#include "agent/process/signals.h"
#include "agent/process/systemd.h"
#include "base/duration_text.h"
#include "runtime/net/background_task.h"

namespace hearsay::agent {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::seconds kStopLimit{6};
// Free memory is returned to the system after the start and the join, after a burst of work, and at long intervals.
constexpr std::chrono::seconds kTrimCheck{5};
constexpr std::chrono::seconds kTrimInterval{300};
// For 10,000 waiting reads on one listener, and what the HTTP server leaves to others.
constexpr rlim_t kDescriptorsWanted = 13'000;

#ifdef __GLIBC__
// Resident bytes minus allocated ones. Only its growth has a meaning.
std::int64_t unused_memory() {
  std::int64_t size = 0;
  std::int64_t resident = 0;
  std::ifstream("/proc/self/statm") >> size >> resident;
  const auto heap = ::mallinfo2();
  return resident * ::sysconf(_SC_PAGESIZE) - static_cast<std::int64_t>(heap.uordblks + heap.hblkhd);
}

// Returning memory takes time in proportion to the heap, so a small agent does it for less.
std::int64_t bytes_worth_returning() {
  constexpr std::int64_t kLeast = 256 << 10;
  constexpr std::int64_t kMost = 8 << 20;
  return std::clamp(static_cast<std::int64_t>(::mallinfo2().uordblks / 8), kLeast, kMost);
}
#endif

// Makes one line of the banner, in which runs of spaces become one.
std::string one_line(std::string_view banner) {
  std::string out;
  for (const char c : banner) {
    if (c == '\n') {
      out += ";";
    } else if (c != ' ' || out.empty() || out.back() != ' ') {
      out += c;
    }
    if (c == '\n') out += " ";
  }
  return out.substr(0, out.size() - 2);
}

class Process {
 public:
  Process(Log& log, SystemdContact contact)
      : log_(log),
        signals_(loop_, SIGINT, SIGTERM, SIGHUP),
        limit_(loop_),
        systemd_(loop_, log, std::move(contact)) {}

  int run(AgentConfig config, const std::vector<std::string>& warnings, std::function<Loaded()> load) {
    auto started = Agent::start(
        loop_, std::move(config), log_,
        [this](int status) {
          has_left_ = true;
          stop(status);
        },
        std::move(load));
    if (!started) {
      log_.error("cannot start: " + started.error().cause +
                 (started.error().cure.empty() ? "" : "; " + started.error().cure));
      return 1;
    }
    agent_ = std::move(*started);
    say_hello(warnings);
    wait_for_signal();
    take_signals();
    watch_memory();
    systemd_.start(*agent_);
    loop_.run();
    systemd_.stop();
    agent_.reset();
    // Runs the rest of the agent's work on the loop: the goodbye to members that watch it.
    loop_.restart();
    loop_.poll();
    log_.info(status_ == 0 ? "ended" : "exited with status " + std::to_string(status_));
    return status_;
  }

 private:
  void say_hello(const std::vector<std::string>& warnings) {
    const std::string banner = agent_->banner();
    if (agent_->config().log_format == LogFormat::text) {
      log_.print(banner);
    } else {
      log_.info(one_line(banner));
    }
    for (const auto& warning : warnings) log_.warning(warning);
    const auto http = agent_->http();
    if (http && !http->is_loopback() && agent_->config().http_read_token_file.empty()) {
      log_.warning("every client that reaches the HTTP interface on " + to_string(*http) +
                   " can read what this agent knows, the cluster's configuration included: http_read_token_file "
                   "guards it");
    }
  }

  void wait_for_signal() {
    signals_.async_wait([this](const boost::system::error_code& error, int signal) {
      if (error) return;
      wait_for_signal();
      on_signal(signal);
    });
  }

  // glibc keeps the pages of freed blocks that lie between used ones.
  void watch_memory() {
#ifdef __GLIBC__
    trim_.expires_after(kTrimCheck);
    trim_.async_wait([this](const boost::system::error_code& cancelled) {
      if (cancelled) return;
      const std::int64_t unused = unused_memory();
      least_unused_ = std::min(least_unused_, unused);
      if (unused - least_unused_ > bytes_worth_returning() || trim_.expiry() >= next_trim_) {
        ::malloc_trim(0);
        least_unused_ = unused_memory();
        next_trim_ = trim_.expiry() + kTrimInterval;
      }
      watch_memory();
    });
#endif
  }

  void reopen_log() {
    if (log_path_.empty() || log_opener_.busy()) return;
    log_opener_.run([path = log_path_] { return reopen_log_file(path); }, kStopLimit,
                    [this](const std::optional<Result<void>>& opened) {
                      if (opened && !*opened) log_.error(describe(opened->error()));
                    });
  }

  void on_signal(int signal) {
    if (signal == SIGHUP) {
      log_.info("asked to reload (SIGHUP)");
      if (!ending_) agent_->reload();
      reopen_log();
      return;
    }
    const char* name = signal == SIGINT ? "interrupted" : "asked to stop (SIGTERM)";
    if (ending_) {
      log_.warning(std::string(name) + " again: exiting at once");
      status_ = 1;
      return loop_.stop();
    }
    const AgentConfig& config = agent_->config();
    const bool leave =
        signal == SIGINT ? config.leave_on_interrupt : config.leave_on_terminate || config.node.ephemeral;
    if (!leave) {
      const auto& crash = config.node.crash;
      log_.info(std::string(name) + ": exiting without leaving; the others will see it as failed" +
                (crash.watch ? " unless it is back within " + base::duration_text(crash.pause_max) : ""));
      return stop(0);
    }
    ending_ = true;
    systemd_.stop();
    log_.info(std::string(name) + ": leaving the cluster; repeat the signal to exit at once");
    const Duration limit = 2 * config.node.serf.broadcast_timeout + config.node.serf.leave_propagate_delay +
                           kStopLimit + std::chrono::seconds(3);
    limit_.expires_after(limit);
    limit_.async_wait([this, limit](const boost::system::error_code& cancelled) {
      if (cancelled) return;
      log_.error("the leave did not finish within " + base::duration_text(limit) + ": ends without");
      stop(1);
    });
    agent_->leave([this](const Result<void>& left) {
      limit_.cancel();
      if (left) {
        log_.info("left the cluster");
      } else {
        log_.error(describe(left.error()));
      }
      stop(left ? 0 : 1);
    });
  }

  void stop(int status) {
    if (stopping_) return;
    ending_ = stopping_ = true;
    status_ = status;
    systemd_.stop();
    // A defunct node may no longer answer, so there is a limit.
    limit_.expires_after(kStopLimit);
    limit_.async_wait([this](const boost::system::error_code& cancelled) {
      if (!cancelled) loop_.stop();
    });
    agent_->hand_over([this](bool has_all_writes) {
      // With a data directory, the next run passes them on, unless this one has left.
      if (!has_all_writes && (has_left_ || agent_->config().data_dir.empty())) status_ = 1;
      agent_->stop([this] { loop_.stop(); });
    });
  }

  Log& log_;
  asio::io_context loop_{1};
  asio::signal_set signals_;
  asio::steady_timer limit_;
  asio::steady_timer trim_{loop_};
  Systemd systemd_;
  const std::string log_path_ = log_file_path();
  net::BackgroundTask<Result<void>> log_opener_{loop_};
  std::unique_ptr<Agent> agent_;
  [[maybe_unused]] std::int64_t least_unused_ = 0;  // since the last trim
  [[maybe_unused]] std::chrono::steady_clock::time_point next_trim_{};
  int status_ = 0;
  bool has_left_ = false;  // by a command
  bool ending_ = false;
  bool stopping_ = false;
};

}  // namespace

namespace {

// Each read that waits for a change needs a descriptor, and many systems allow 1024 by default.
void allow_more_descriptors(std::vector<std::string>& warnings) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  const rlimit raised{limit.rlim_max, limit.rlim_max};
  if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  if (limit.rlim_cur >= kDescriptorsWanted) return;
  warnings.push_back("the limit of open files is " + std::to_string(limit.rlim_cur) +
                     ", so fewer than 10,000 reads can wait for changes; if you need that many, raise it to 65536: "
                     "`ulimit -n`, in systemd LimitNOFILE");
}

void start_syslog(const AgentConfig& config, Log& log) {
  const auto facility = syslog_facility_of(config.syslog_facility);
  if (!config.syslog || !facility) return;
  if (::access(kSyslogPath, W_OK) != 0) {
    log.warning(std::string("syslog gets no records until ") + kSyslogPath +
                " can be written: start a syslog daemon, or set syslog = false");
  }
  log.add_syslog(*facility, config.syslog_tag);
}

}  // namespace

int run_agent(AgentConfig config, const std::vector<std::string>& warnings, std::function<Loaded()> load) {
  // If the reader of the log or the terminal goes away, the agent must not end.
  std::signal(SIGPIPE, SIG_IGN);
  // If a file reaches the size limit (ulimit -f), the write fails as on a full disk, and the process continues.
  std::signal(SIGXFSZ, SIG_IGN);
  // Our parent may have ignored SIGCHLD. We need it for the exit status of handlers.
  std::signal(SIGCHLD, SIG_DFL);
  std::vector<std::string> all_warnings = warnings;
  allow_more_descriptors(all_warnings);
  SystemdContact contact = take_systemd_contact();
  Log log(config.log_level, config.log_format);
  start_syslog(config, log);
  return Process(log, std::move(contact)).run(std::move(config), all_warnings, std::move(load));
}

}  // namespace hearsay::agent
