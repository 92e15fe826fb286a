// How a stream of ours ended without an answer. It shows what the other machine's kernel has done.
#pragma once

#include <cstdint>

#include "hearsay/node.h"

namespace hearsay::component {

enum class StreamEnd : std::uint8_t {
  refused,      // nothing listens on that port
  unreachable,  // no connection in time, or no route
  own,          // this machine lacks a port, descriptor or buffer
  closed,       // the peer accepted the connection, and closed it
  hangs,        // the peer accepted the connection, and sent nothing until the deadline
};

constexpr StreamEnd end_of(NetFault fault) {
  switch (fault) {
    case NetFault::refused:
      return StreamEnd::refused;
    case NetFault::unreachable:
      return StreamEnd::unreachable;
    case NetFault::own:
      break;
  }
  return StreamEnd::own;
}

}  // namespace hearsay::component
