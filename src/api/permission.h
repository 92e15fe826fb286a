// What a caller needs for a route. agent/api/access decides who has it.
#pragma once

#include <cstdint>

namespace hearsay::api {

enum class Permission : std::uint8_t {
  read,
  write,  // also for reading secrets
};

}  // namespace hearsay::api
