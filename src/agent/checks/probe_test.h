// For tests of probes: runs one, and gives its result.
#pragma once

#include <gmock/gmock.h>

#include <optional>
#include <utility>

#include "agent/checks/probe.h"
#include "runtime/net/loop_test.h"

namespace hearsay::agent {

inline constexpr Duration kProbeSoon = std::chrono::milliseconds(50);

inline CheckDefinition check_of(CheckDefinition::Kind kind, std::string target) {
  CheckDefinition check;
  check.kind = kind;
  check.target = std::move(target);
  check.timeout = std::chrono::minutes(1);  // ends broken tests
  return check;
}

inline Probed probe_once(boost::asio::io_context& loop, const CheckDefinition& check) {
  std::optional<Probed> found;
  probe(loop, check, [&](Probed result) { found = std::move(result); });
  EXPECT_FALSE(found) << "the result must come later";
  EXPECT_TRUE(net::run_until(loop, [&] { return found.has_value(); }));
  return found.value_or(Probed{});
}

}  // namespace hearsay::agent
