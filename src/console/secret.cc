#include "console/secret.h"

#include <termios.h>

#include <array>
#include <cstdio>

#include "console/interrupts.h"

namespace hearsay::console {
namespace {

std::optional<std::string> read_line(const Interrupts& interrupts) {
  std::string line;
  while (true) {
    std::array<pollfd, 2> waited{{{STDIN_FILENO, POLLIN, 0}, {interrupts.fd(), POLLIN, 0}}};
    if (::poll(waited.data(), waited.size(), -1) < 0) continue;
    char typed = 0;
    if (waited[1].revents != 0 || ::read(STDIN_FILENO, &typed, 1) != 1) return std::nullopt;
    if (typed == '\n') return line;
    line += typed;
  }
}

}  // namespace

std::optional<std::string> ask_secret(std::string_view question) {
  // Both come before the question, because the answer or Ctrl-C may follow it at once.
  const Interrupts interrupts;
  termios before{};
  if (::tcgetattr(STDIN_FILENO, &before) != 0) return std::nullopt;
  termios hidden = before;
  hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  // After Ctrl-Z the shell would switch the echo on again, and after Ctrl-Backslash it would stay off.
  hidden.c_cc[VSUSP] = hidden.c_cc[VQUIT] = _POSIX_VDISABLE;
  if (::tcsetattr(STDIN_FILENO, TCSANOW, &hidden) != 0) return std::nullopt;

  std::fwrite(question.data(), 1, question.size(), stderr);
  auto line = read_line(interrupts);
  ::tcsetattr(STDIN_FILENO, TCSANOW, &before);
  std::fputc('\n', stderr);
  return line;
}

}  // namespace hearsay::console
