// The numbers of Serf's MemberStatus, which Consul's API shows, too.
#pragma once

#include <cstdint>

#include "hearsay/member.h"

namespace hearsay {

constexpr std::uint8_t serf_status_number(Status status) {
  switch (status) {
    case Status::alive:
    case Status::suspect:
      return 1;
    case Status::leaving:
      return 2;
    case Status::left:
      return 3;
    case Status::failed:
      return 4;
  }
  return 0;
}

}  // namespace hearsay
