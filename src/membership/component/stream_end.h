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

// What was wrong with a request, as far as that decides a retry or the advice to the user.
enum class RequestError : std::uint8_t {
  other,
  own,            // see StreamEnd::own
  reset,          // the peer had accepted the connection, and ended it without a word
  identity,       // one side has no identity that the other accepts
  unknown_key,    // the answer is encrypted with a key that this node lacks
  not_encrypted,  // the answer is not encrypted, and this node has a key
  other_label,
};

constexpr StreamEnd end_of(NetFault error) {
  switch (error) {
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
