// Reads a passphrase from the terminal.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hearsay::console {

// Asks on standard error, and does not show what is typed. None: Ctrl-C, or the input has ended. REQUIRES: standard
// input is a terminal.
std::optional<std::string> ask_secret(std::string_view question);

}  // namespace hearsay::console
