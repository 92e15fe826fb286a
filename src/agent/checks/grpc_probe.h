// Asks a gRPC server for its health, with the standard protocol (grpc.health.v1.Health/Check) over HTTP/2, with or
// without TLS. SERVING is passing, everything else critical.
//
// Source: github.com/grpc/grpc, doc/health-checking.md and doc/PROTOCOL-HTTP2.md.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "agent/checks/attempt.h"

namespace hearsay::agent {

std::unique_ptr<Attempt> make_grpc_attempt(boost::asio::io_context& loop, const CheckDefinition& check);

}  // namespace hearsay::agent
