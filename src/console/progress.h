// Shows the progress of a long command on standard error, if that is a terminal.
#pragma once

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "console/terminal.h"

namespace hearsay::console {

class Progress {
 public:
  explicit Progress(Terminal& terminal) : terminal_(terminal), shown_(::isatty(STDERR_FILENO) != 0) {}
  ~Progress() {
    if (line_) terminal_.err("\r\x1b[K");
  }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Prints at most twice a second: "what 37 %, 12 s left".
  void show(const std::string& what, double share) {
    const auto now = std::chrono::steady_clock::now();
    std::string text = what + " " + std::to_string(static_cast<int>(share * 100)) + " %";
    if (share > 0.02) {
      const double spent = std::chrono::duration<double>(now - began_).count();
      text += ", " + std::to_string(static_cast<long>(spent / share * (1 - share)) + 1) + " s left";
    }
    show_line(text);
  }
  // The same with any printable text. What does not fit into the line is cut off.
  void show_line(const std::string& text) {
    const auto now = std::chrono::steady_clock::now();
    if (!shown_ || now - last_ < std::chrono::milliseconds(500)) return;
    last_ = now;
    line_ = true;
    winsize window{};
    const bool has_width = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_col > 1;
    std::size_t end = std::min<std::size_t>(text.size(), has_width ? window.ws_col - 1u : 79);
    while (end > 0 && end < text.size() && (text[end] & 0xc0) == 0x80) --end;  // not within a character
    terminal_.err("\r" + text.substr(0, end) + "\x1b[K");
  }

 private:
  Terminal& terminal_;
  bool shown_;
  bool line_ = false;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point last_ = began_;
};

}  // namespace hearsay::console
