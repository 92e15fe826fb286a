// The Unix socket of a server, and a check whether its file is still there.
#pragma once

#include <sys/types.h>

#include <string>

#include "hearsay/result.h"
#include "runtime/net/socket.h"

namespace hearsay::http {

struct UnixSocket {
  net::Fd fd;  // listening, non-blocking
  // Identifies the file.
  dev_t device = 0;
  ino_t number = 0;
};

// Only the owner may connect, from the first moment on, because the socket controls the agent. Replaces a stale
// socket, on which nobody listens. Errors: invalid_argument, io; also if the socket is in use, or the file is no
// socket.
Result<UnixSocket> open_unix(const std::string& path);

// False: the file was removed or replaced.
bool is_in_place(const std::string& path, const UnixSocket& socket);

}  // namespace hearsay::http
