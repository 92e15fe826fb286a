// Who reaches whom: what each member says of its own view, and the survey that is made of all these reports.
//
// A report lists only what is wrong, and fits one packet. So a survey grows with the number of members, not with
// its square. Round trips follow from the coordinates.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <vector>

#include "agent/overview/asking.h"
#include "api/types/overview.h"
#include "hearsay/coordinates.h"

namespace hearsay::agent::overview {

// This agent's answer. `members` may be empty if none is suspect or failed.
boost::json::object make_report(const NodeInfo& info, const std::vector<Member>& members,
                                const std::optional<Coordinate>& coordinate, Now now);

// Packets from one member to another are lost.
struct BrokenLine {
  std::string from;
  std::string to;
  bool one_way = true;
};

struct Survey {
  Duration interval{};  // until the next one
  std::vector<BrokenLine> lines;
  std::vector<std::string> silent;
  std::vector<std::string> unable;
  std::vector<std::string> failed_elsewhere;  // others call them failed, and this agent does not know them
  std::size_t answered = 0;
  std::vector<std::string> differing;  // their store is not the most common one
  std::string body;                    // for /v1/reach
};

// Since when surveys have found this one store everywhere.
struct EqualStores {
  std::string hash;
  WallTime since{};
};

Survey make_survey(const Round& round, std::optional<EqualStores>& equal);

}  // namespace hearsay::agent::overview
