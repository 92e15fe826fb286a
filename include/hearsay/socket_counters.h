// What a host's sockets dropped or refused. The node counts what it drops itself (counters.h).
#pragma once

#include <cstdint>

namespace hearsay {

// X(name, help). One list for all uses, as for the node's counters.
#define HEARSAY_SOCKET_COUNTERS(X)                                                                  \
  X(datagrams_truncated, "datagrams dropped because they were larger than the receive buffer")      \
  X(datagrams_unrouted, "datagrams dropped because they were for an address that no node here has") \
  X(datagrams_unsent, "datagrams that the system refused to send; the node was told")               \
  X(receive_errors, "errors of the UDP socket other than having nothing to read")                   \
  X(accept_errors, "times that no connection could be accepted, for example out of descriptors")    \
  X(streams_unrouted, "connections reset because they were for an address that no node here has")   \
  X(streams_stalled, "connections reset because the peer took no more bytes of what was written")   \
  X(names_refused, "host names not resolved because too many were waiting")

struct SocketCounters {
#define HEARSAY_SOCKET_COUNTER(name, help) std::uint64_t name = 0;
  HEARSAY_SOCKET_COUNTERS(HEARSAY_SOCKET_COUNTER)
#undef HEARSAY_SOCKET_COUNTER
  // For programs of hearsay 0.1. Always 0, because the node now decides this: see Count::dropped_stream_limit.
  std::uint64_t streams_refused = 0;
};

}  // namespace hearsay
