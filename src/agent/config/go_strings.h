// Consul's files are read by Go's libraries, which accept more in strings than a strict JSON parser does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace hearsay::agent {

// Go reads half of a surrogate pair, such as \ud800, as U+FFFD.
std::string without_lone_surrogates(std::string json);

struct HclString {
  std::string json;       // the same string as JSON; an unknown escape stays as it is
  std::size_t bytes = 0;  // that it takes in the HCL; 0: it is never closed
};
// In Consul, a quote within ${...} does not end a string. In release 0.4 it does, and blocks have no labels.
enum class HclDialect : std::uint8_t { release_0_4, consul };
// REQUIRES: `hcl` begins with a double quote.
HclString read_hcl_string(std::string_view hcl, HclDialect dialect);

}  // namespace hearsay::agent
