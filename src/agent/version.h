// The version of hearsay, and the protocols that it supports.
#pragma once

#include <string_view>

namespace hearsay::agent {

std::string_view version();

// The version that we use of a protocol, and the lowest and highest that we understand.
struct Protocol {
  int spoken;
  int min;
  int max;
};
inline constexpr Protocol kMemberlistProtocol{2, 1, 5};
inline constexpr Protocol kSerfProtocol{5, 2, 5};

}  // namespace hearsay::agent
