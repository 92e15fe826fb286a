// The state of a cluster in one sentence: "97 of 100 alive, 1 suspected by 3, 2 failed, all stores equal".
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/overview/reach.h"
#include "api/types/overview.h"
#include "hearsay/catalogue.h"
#include "hearsay/node.h"
#include "hearsay/notice.h"

namespace hearsay::agent::overview {

// What notices have said about the members that are not alive.
class Incidents {
 public:
  // Returns the member's status before the change; none: it is new.
  std::optional<Status> apply(const MemberChange& change);
  // How many members are known to accuse one of these.
  std::size_t accusers_of(const std::vector<std::string>& suspects) const;

 private:
  struct Incident {
    Status status = Status::suspect;
    std::set<std::string> accusers;
  };
  std::map<std::string, Incident> members_;
};

// What only this agent's own summary says, and not the view of another member.
struct OwnFindings {
  NodeInfo info{};
  std::vector<ServiceSummary> services{};
  const Survey* survey = nullptr;  // without one, the parts about lines and stores are missing
};

api::Summary summary_view(const std::vector<Member>& members, const Incidents& incidents, const OwnFindings& own);

}  // namespace hearsay::agent::overview
