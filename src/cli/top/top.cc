// `hearsay top`: the cluster at a glance, live. Without a terminal it prints that once.
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <boost/json/value.hpp>
#include <utility>

#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "cli/top/screen.h"
#include "cli/top/view.h"
#include "cli/top/watcher.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

// Makes a descriptor of the signals after which the terminal must be restored or painted anew.
class ScreenSignals {
 public:
  ScreenSignals() {
    sigset_t wanted;
    sigemptyset(&wanted);
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGCONT, SIGWINCH})
      sigaddset(&wanted, number);
    pthread_sigmask(SIG_BLOCK, &wanted, &before_);
    fd_ = ::signalfd(-1, &wanted, SFD_CLOEXEC | SFD_NONBLOCK);
  }
  ~ScreenSignals() {
    while (next() != 0) {
    }
    ::close(fd_);
    pthread_sigmask(SIG_SETMASK, &before_, nullptr);
  }
  ScreenSignals(const ScreenSignals&) = delete;
  ScreenSignals& operator=(const ScreenSignals&) = delete;

  int fd() const { return fd_; }
  // 0: no signal waits.
  int next() const {
    signalfd_siginfo info{};
    return ::read(fd_, &info, sizeof info) > 0 ? static_cast<int>(info.ssi_signo) : 0;
  }
  // Stops the process as Ctrl-Z does, and returns when it continues.
  static void suspend() {
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTSTP);
    ::signal(SIGTSTP, SIG_DFL);  // ncurses has its own handler
    ::raise(SIGTSTP);
    pthread_sigmask(SIG_UNBLOCK, &stop, nullptr);
    pthread_sigmask(SIG_BLOCK, &stop, nullptr);
  }

 private:
  int fd_ = -1;
  sigset_t before_{};
};

// False: the command ends.
bool take_screen_signals(const ScreenSignals& signals, top::Screen& screen) {
  while (const int number = signals.next()) {
    if (number == SIGTSTP) {
      screen.release();
      ScreenSignals::suspend();
    } else if (number != SIGCONT && number != SIGWINCH) {
      return false;
    }
    screen.renew();
  }
  return true;
}

void show_live(top::Watcher& watcher, const ScreenSignals& signals, top::Screen& screen) {
  using Action = top::View::Action;
  top::View view;
  while (take_screen_signals(signals, screen)) {
    view.show(watcher.picture());
    screen.draw(view.lines(screen.width(), screen.height()));
    pollfd sources[] = {{STDIN_FILENO, POLLIN, 0}, {signals.fd(), POLLIN, 0}, {watcher.fd(), POLLIN, 0}};
    ::poll(sources, 3, -1);
    if ((sources[0].revents & (POLLHUP | POLLERR | POLLNVAL)) != 0) return;
    while (const auto key = screen.next_key()) {
      const Action action = view.on_key(*key);
      if (action == Action::quit) return;
      if (action == Action::repaint) screen.renew();
      if (action == Action::explain) watcher.explain(view.selected());
    }
  }
}

std::string picture_text(top::Picture picture, bool json, const Terminal& terminal) {
  if (json) {
    return http::pretty(boost::json::object{{"summary", api::to_json(picture.summary)},
                                            {"members", api::to_json(picture.members->members)},
                                            {"notices", api::to_json(picture.notices)}}) +
           "\n";
  }
  top::View view;
  view.show(std::make_shared<const top::Picture>(std::move(picture)));
  return view.text(terminal);
}

int run_top(const ApiClient& client, const ClientOptions& options, Terminal& terminal) {
  const bool once = options.json || ::isatty(STDIN_FILENO) == 0 || ::isatty(STDOUT_FILENO) == 0;
  top::Picture picture;
  if (const auto done = top::refresh(client, picture, once); !done) return report(terminal, "top", done.error());
  if (once) {
    terminal.out(picture_text(std::move(picture), options.json, terminal));
    return kDone;
  }
  const ScreenSignals signals;
  top::Watcher watcher(client, std::move(picture));
  // The screen ends first, because the watcher may have to wait for the agent.
  const auto screen = top::Screen::open(terminal.colour);
  if (!screen) return report(terminal, "top", screen.error());
  show_live(watcher, signals, **screen);
  return kDone;
}

}  // namespace

Command top_command() { return {"top", "Watch the cluster live in a terminal", &add_client_options, &run_top}; }

}  // namespace hearsay::cli
