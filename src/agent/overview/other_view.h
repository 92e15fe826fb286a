// The members as another agent sees them, and where that differs from our own view.
#pragma once

#include <boost/json/object.hpp>
#include <vector>

#include "agent/overview/asking.h"
#include "api/types/overview.h"

namespace hearsay::agent::overview {

// This agent's answer: its members without their tags, the unhealthy ones first, as many as fit an answer.
boost::json::object pack_members(const std::vector<Member>& members, Now now);

// For /v1/views/NAME, from a round with one member. Errors: not_found, refused, timed_out.
Result<api::View> other_view(const Round& round);

}  // namespace hearsay::agent::overview
