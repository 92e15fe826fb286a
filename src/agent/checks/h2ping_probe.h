// Sends a PING to an HTTP/2 server, with or without TLS. Its acknowledgement is passing, everything else critical.
//
// Source: RFC 9113, section 6.7.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "agent/checks/attempt.h"

namespace hearsay::agent {

std::unique_ptr<Attempt> make_h2ping_attempt(boost::asio::io_context& loop, const CheckDefinition& check);

}  // namespace hearsay::agent
