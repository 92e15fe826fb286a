// Checks that a server accepts connections.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "agent/checks/attempt.h"
#include "http/client_stream.h"

namespace hearsay::agent {

// With the TLS settings of the check. `protocol` is for ALPN. None: `server` is not "HOST:PORT".
std::optional<http::Destination> destination_of(const CheckDefinition& check, std::string_view server,
                                                const char* protocol);

std::unique_ptr<Attempt> make_tcp_attempt(boost::asio::io_context& loop, const CheckDefinition& check);

}  // namespace hearsay::agent
