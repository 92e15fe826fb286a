// Asks an HTTP server, with or without TLS. 2xx is passing, 429 a warning, everything else critical.
//
// The status decides, even if the rest of the answer is slow, huge or never ends. Variables such as http_proxy are
// ignored.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "agent/checks/attempt.h"

namespace hearsay::agent {

std::unique_ptr<Attempt> make_http_attempt(boost::asio::io_context& loop, const CheckDefinition& check);

}  // namespace hearsay::agent
