#include "agent/process/systemd.h"

#include <fcntl.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "base/words.h"

namespace hearsay::agent {
namespace {

constexpr std::chrono::milliseconds kAskWhileStarting{50};
constexpr std::chrono::milliseconds kAskWhileUp{2000};

std::string take_variable(const char* name) {
  const char* found = std::getenv(name);
  std::string value = found == nullptr ? "" : found;
  ::unsetenv(name);
  return value;
}

}  // namespace

SystemdContact take_systemd_contact() {
  SystemdContact contact;
  contact.socket = take_variable("NOTIFY_SOCKET");
  const auto microseconds = base::to_number<std::int64_t>(take_variable("WATCHDOG_USEC"));
  const std::string watched = take_variable("WATCHDOG_PID");
  if (microseconds > 0 && (watched.empty() || watched == std::to_string(::getpid())))
    contact.watchdog = std::chrono::microseconds(*microseconds);
  return contact;
}

Systemd::Systemd(boost::asio::io_context& loop, Log& log, SystemdContact contact)
    : log_(log), contact_(std::move(contact)), socket_(loop), timer_(loop) {}

void Systemd::start(Agent& agent) {
  if (contact_.socket.empty()) return;
  boost::system::error_code error;
  socket_.open({}, error);
  if (!error) socket_.non_blocking(true, error);
  if (!error) ::fcntl(socket_.native_handle(), F_SETFD, FD_CLOEXEC);
  agent_ = &agent;
  started_ = std::chrono::steady_clock::now();
  timer_.expires_at(started_);
  timer_.async_wait([this](const boost::system::error_code&) { ask_agent(); });
}

void Systemd::stop() {
  if (std::exchange(agent_, nullptr) == nullptr) return;
  timer_.cancel();
  send("STOPPING=1\nSTATUS=ending");
}

void Systemd::ask_agent() {
  if (agent_ != nullptr) agent_->ask_readiness([this](std::string_view why_not) { on_readiness(why_not); });
}

// The watchdog is fed here, so it also notices a node that no longer answers.
void Systemd::on_readiness(std::string_view why_not) {
  if (agent_ == nullptr) return;
  is_up_ = is_up_ || why_not.empty() || std::chrono::steady_clock::now() - started_ >= kJoinPatience;
  std::string state = is_up_ ? "READY=1\nSTATUS=" : "STATUS=";
  state += why_not.empty() ? "ready" : "not ready: " + std::string(why_not);
  if (state != told_ && send(state)) told_ = state;

  std::chrono::microseconds pause = is_up_ ? kAskWhileUp : kAskWhileStarting;
  if (contact_.watchdog.count() > 0) {
    if (is_up_) send("WATCHDOG=1");
    pause = std::min(pause, contact_.watchdog / 4);
  }
  timer_.expires_after(pause);
  timer_.async_wait([this](const boost::system::error_code&) { ask_agent(); });
}

bool Systemd::send(const std::string& lines) {
  std::string path = contact_.socket;
  if (path.front() == '@') path.front() = '\0';
  boost::system::error_code error = boost::asio::error::name_too_long;
  if (path.size() < sizeof(sockaddr_un::sun_path)) socket_.send_to(boost::asio::buffer(lines), path, 0, error);
  if (error && !std::exchange(has_warned_, true)) {
    log_.warning("cannot report to systemd at " + contact_.socket + ": " + error.message() +
                 "; if systemd has not started this agent, remove NOTIFY_SOCKET from its environment");
  }
  return !error;
}

}  // namespace hearsay::agent
