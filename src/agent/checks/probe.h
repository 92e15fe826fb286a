// Runs a check once: asks an HTTP server, connects to a port, runs a program, or asks a gRPC server for its health.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <string>

#include "agent/checks/definition.h"

namespace hearsay::agent {

struct Probed {
  Health health = Health::critical;
  std::string output;  // for people: what came back, or why nothing did; at most 4 KiB
};

// `done` is called once, later, on the loop's thread, within the check's timeout and a second. The returned
// function ends the probe without a call. REQUIRES: check.runs(), and it is no alias.
std::function<void()> probe(boost::asio::io_context& loop, const CheckDefinition& check,
                            std::function<void(Probed)> done);

}  // namespace hearsay::agent
