// Patterns for names: '*' stands for any text, '?' for one byte.
#pragma once

#include <string_view>

namespace hearsay::base {

// Does the pattern match the whole text? Takes at most the product of both lengths; no recursion.
bool matches(std::string_view pattern, std::string_view text);

}  // namespace hearsay::base
