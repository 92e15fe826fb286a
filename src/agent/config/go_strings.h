// Consul's files are read by Go's libraries, which accept more in strings than a strict JSON parser does.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace hearsay::agent {

// Go reads half of a surrogate pair, such as \ud800, as U+FFFD.
std::string without_lone_surrogates(std::string json);

struct HclString {
  std::string json;       // the same string as JSON; an unknown escape stays as it is
  std::size_t bytes = 0;  // that it takes in the HCL; 0: it is never closed
};
// REQUIRES: `hcl` begins with a double quote.
HclString read_hcl_string(std::string_view hcl);

}  // namespace hearsay::agent
