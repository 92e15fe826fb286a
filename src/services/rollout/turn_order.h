// The order in which members get their turns. In both orders, each zone has its first member before any has its
// second, and after that its share.
#pragma once

#include <string>
#include <vector>

#include "services/rollout/facts.h"

namespace hearsay::services::rollout {

// By a hash of the prefix and the name, so that the order is the same for each version.
std::vector<std::string> in_usual_order(const std::vector<std::string>& names, const Facts& facts);

// For a fleet whose machines are being replaced. An autoscaler ends them by age, and a machine that ends in its
// turn proves nothing. So those come first that are least likely to end next: any that have outlived a younger
// machine, and then the youngest. `last_ended_start` is Report::first_start() of a machine that has ended. These
// times come from wall clocks, so a wrong clock can cost a turn, but no promise depends on them.
std::vector<std::string> in_order_of_life_left(const std::vector<std::string>& names, const Facts& facts,
                                               std::uint64_t last_ended_start);

}  // namespace hearsay::services::rollout
