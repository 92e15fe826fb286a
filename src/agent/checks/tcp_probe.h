// Checks that a server accepts connections.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "agent/checks/attempt.h"

namespace hearsay::agent {

std::unique_ptr<Attempt> make_tcp_attempt(boost::asio::io_context& loop, const CheckDefinition& check);

}  // namespace hearsay::agent
