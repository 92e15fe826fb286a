#include "agent/process/signals.h"

#include <csignal>
#include <initializer_list>

namespace hearsay::agent {

void hold_signals() {
  // Must come before any signal is unblocked.
  for (const int signal : {SIGUSR1, SIGUSR2}) std::signal(signal, SIG_IGN);
  sigset_t held;
  ::sigemptyset(&held);
  ::sigaddset(&held, SIGHUP);
  ::sigprocmask(SIG_SETMASK, &held, nullptr);
}

void take_signals() {
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

}  // namespace hearsay::agent
