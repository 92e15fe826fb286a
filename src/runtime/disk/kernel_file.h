// Reads the files in which the kernel shows its figures, below /proc and /sys.
#pragma once

#include <fstream>
#include <optional>
#include <string>
#include <string_view>

namespace hearsay::disk {

// The number after `word`, as in "MemTotal:  123 kB"; without a word, the number with which the file begins. None:
// there is no such file, word or number.
template <class Number>
std::optional<Number> number_in(const std::string& path, std::string_view word = {}) {
  std::ifstream file(path);
  for (std::string next; next != word;) {
    if (!(file >> next)) return std::nullopt;
  }
  Number number = 0;
  if (!(file >> number)) return std::nullopt;
  return number;
}

}  // namespace hearsay::disk
