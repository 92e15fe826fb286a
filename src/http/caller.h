// Finds the user of this machine at the other end of a connection.
//
// The kernel knows the owner of every socket, for TCP connections as well. So the agent's own user needs no
// password, and other users of the machine cannot pretend to be that user.
#pragma once

#include <optional>

namespace hearsay::http {

// None: the caller is on another machine, or the system does not say. Callers on a Unix socket count as the user of
// this process, because the file's permissions decide who may connect.
std::optional<unsigned> user_behind(int socket);

}  // namespace hearsay::http
