// Warns of limits that will soon be reached (NodeInfo::limits), once each time a table fills up.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/node.h"

namespace hearsay::agent {

class LimitWarnings {
 public:
  // The new warnings.
  std::vector<std::string> look_at(std::span<const LimitUse> limits);

 private:
  std::set<std::string_view> warned_;
};

}  // namespace hearsay::agent
