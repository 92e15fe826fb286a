// Sends an empty datagram. As in Consul, the check fails only if the system reports an error, such as a closed
// port. Most servers do not answer, so silence until the timeout passes.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "agent/checks/attempt.h"

namespace hearsay::agent {

std::unique_ptr<Attempt> make_udp_attempt(boost::asio::io_context& loop, const CheckDefinition& check);

}  // namespace hearsay::agent
