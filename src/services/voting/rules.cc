#include "services/voting/rules.h"

#include <algorithm>
#include <iterator>

#include "base/hash.h"

namespace hearsay::services::voting {

VoterList sorted(VoterList voters) {
  std::ranges::sort(voters.names);
  return voters;
}

wire::ListId id_of(const VoterList& voters) {
  base::Hasher hasher;
  for (const std::string& name : voters.names) hasher.add(std::string_view(name));
  return {voters.number, hasher.value()};
}

bool names(const VoterList& voters, std::string_view member) { return std::ranges::contains(voters.names, member); }

bool follows(const VoterList& next, const VoterList& before) {
  std::vector<std::string> changed;
  std::ranges::set_symmetric_difference(next.names, before.names, std::back_inserter(changed));
  return next.number == before.number + 1 && changed.size() <= 1;
}

wire::VoteAnswer answer_to(const wire::VoteRequest& request, const std::string& self, Reply reply) {
  return {self, request.name, request.kind, request.run, request.stamp, reply};
}

}  // namespace hearsay::services::voting
