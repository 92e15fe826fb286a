// Numbers as people read them.
#pragma once

#include <cstdint>
#include <string>

namespace hearsay::experiments {

// "1,000,000".
std::string grouped(std::uint64_t value);
// With so many decimals.
std::string fixed_text(double value, int decimals);

}  // namespace hearsay::experiments
