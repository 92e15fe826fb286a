// Finds out whether a client's machine is gone because it lost its power or its network.
//
// Such a machine does not close its connections. But a living kernel acknowledges data, even if the program hangs
// and reads nothing. So acknowledgements decide, not what the client reads.
#pragma once

#include <chrono>
#include <optional>

namespace hearsay::http {

// The kernel's data about a TCP connection.
struct TcpActivity {
  std::chrono::milliseconds since_heard{};  // last acknowledgement
  std::chrono::milliseconds since_sent{};   // last data sent or repeated
  unsigned probes = 0;                      // keep-alive probes without an answer
};

// None: not a TCP connection.
std::optional<TcpActivity> signs_of(int socket);
bool is_gone(const TcpActivity& signs);

// Makes the kernel probe a silent client every few seconds, and end the connection if it does not answer.
void ask_when_silent(int socket);

}  // namespace hearsay::http
