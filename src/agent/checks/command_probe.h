// Runs a program as a check. Its exit status is the result: 0 is passing, 1 a warning, everything else critical.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "agent/checks/attempt.h"

namespace hearsay::agent {

// A program that is too slow gets half of this to end by itself, and is then killed with its children.
inline constexpr Duration kCommandMercy = std::chrono::milliseconds(800);

std::unique_ptr<Attempt> make_command_attempt(boost::asio::io_context& loop, const CheckDefinition& check);

}  // namespace hearsay::agent
