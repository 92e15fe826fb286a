// The output of commands. Colour only on a terminal, aligned columns, and no control characters from peers.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/text.h"

namespace hearsay::console {

enum class Style { plain, bold, dim, good, warn, bad };
// The style for a member's status.
Style style_of(std::string_view status);

struct Terminal {
  std::function<void(std::string_view)> out;
  std::function<void(std::string_view)> err;
  bool colour = false;
  std::string typed = {};  // the running command, as typed in a shell

  std::string paint(Style style, std::string_view text) const;
};

// Standard output and standard error. Uses colour if standard output is a terminal that supports it, and NO_COLOR
// is not set.
Terminal standard_terminal();

using api::printable;
// The width of a printable text in columns, one per code point.
std::size_t columns_of(std::string_view text);

struct Cell {
  std::string text;
  Style style = Style::plain;
};

// Left-aligned columns, separated by two spaces, without spaces at the end of a line.
class Table {
 public:
  explicit Table(std::vector<std::string> head) : head_(std::move(head)) {}
  void add(std::vector<Cell> row) { rows_.push_back(std::move(row)); }
  std::string render(const Terminal& terminal) const;

 private:
  std::vector<std::string> head_;  // empty: no heading
  std::vector<std::vector<Cell>> rows_;
};

}  // namespace hearsay::console
