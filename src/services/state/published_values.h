// The values of members under one key, and their aggregates. Numbers are whole millionths, so that sums are exact,
// and do not depend on the order.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "hearsay/aggregates.h"
#include "wire/aggregation.h"

namespace hearsay::state {

// A member without an answer, in addition to the values of wire/aggregation.h.
inline constexpr std::uint64_t kIsSilent = wire::kIsElsewhere - 1;
double value_of(std::uint64_t millionths);

struct PublishedValue {
  std::string member;
  std::uint64_t said = wire::kSaysNothing;
  Duration age{};
};

// The value of a member with this state; null: it has published nothing.
PublishedValue published_value(const std::string& member, const NodeState* state, const Selection& of);
// Errors: those of aggregate().
Result<Aggregate> sum_up(const Selection& of, std::vector<PublishedValue> published);

}  // namespace hearsay::state
