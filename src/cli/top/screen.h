// The whole terminal, by ncurses. Its header has macros with common names, so only screen.cc includes it.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "console/terminal.h"
#include "hearsay/result.h"

struct screen;  // NOLINT(readability-identifier-naming): SCREEN of ncurses

namespace hearsay::cli::top {

struct Line {
  std::vector<console::Cell> cells;
  bool inverse = false;
};

struct Key {
  enum class Kind { text, up, down, page_up, page_down, home, end, enter, escape, backspace, function, other };
  Kind kind = Kind::other;
  std::string text{};  // one character, or the number of a function key
};

// The columns that a text takes on the screen; wide characters take two.
std::size_t width_of(std::string_view text);
// Pads the text to this width, or shortens it and marks that with "~".
std::string fit(std::string_view text, std::size_t width);

class Screen {
 public:
  // Takes over standard input and output. Errors: invalid_config (such a terminal cannot show a screen).
  static Result<std::unique_ptr<Screen>> open(bool colour);
  // Leaves the terminal as it was.
  ~Screen();
  Screen(const Screen&) = delete;
  Screen& operator=(const Screen&) = delete;

  std::size_t width() const;
  std::size_t height() const;
  // What does not fit is cut off. What the terminal cannot show is a question mark.
  void draw(const std::vector<Line>& lines);
  // None: no more keys wait.
  std::optional<Key> next_key();
  // Takes the terminal's present size. The next draw paints everything.
  void renew();
  // Gives the terminal back until the next draw.
  void release();

 private:
  Screen(::screen* handle, bool colour) : handle_(handle), colour_(colour) {}
  ::screen* handle_;
  bool colour_;
  bool released_ = false;
  bool stale_ = false;
};

}  // namespace hearsay::cli::top
