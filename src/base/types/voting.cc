#include "hearsay/voting.h"

#include <algorithm>

#include "base/utf8.h"
#include "hearsay/config.h"

namespace hearsay {

std::optional<Error> fault_of_voters(const VoterList& voters) {
  const auto& names = voters.names;
  if (names.empty() || names.size() > kVotersMax) {
    return Error{Errc::invalid_argument, "there are " + std::to_string(names.size()) + " voters",
                 "name three or five members, at most " + std::to_string(kVotersMax)};
  }
  for (const std::string& name : names) {
    if (name.empty() || name.size() > kNameBytesMax || !base::is_printable(name))
      return Error{Errc::invalid_argument, "a voter has no valid name", "use the names that the members have"};
    if (std::ranges::count(names, name) > 1)
      return Error{Errc::invalid_argument, "the voter " + name + " is named twice", "each member has one vote"};
  }
  if (names.size() == 2) {
    return Error{Errc::invalid_argument, "two voters are refused: a majority needs both, so neither may fail",
                 "add a third one; it need not be a candidate"};
  }
  if (voters.number == 0)
    return Error{Errc::invalid_argument, "the list of voters has the number 0", "begin with 1"};
  return std::nullopt;
}

void KeepVote::fields(Fields& to) const {
  to.text("name", name);
  to.number("epoch", vote.epoch);
  to.text("voted_for", vote.candidate);
}

std::string KeepVote::line() const {
  return "keep vote " + name + " epoch=" + std::to_string(vote.epoch) +
         (vote.candidate.empty() ? "" : " for=" + vote.candidate);
}

void ElectionFigures::fields(Fields& to) const {
  to.number("joined", joined, "elections by voters in which this member takes part");
  to.number("troubled", troubled, "elections in which a voter does not vote");
  to.number("won_total", won, "elections by voters that this member has won");
  to.number("unkept_total", unkept, "votes that could not be written to the disk");
}

std::string ElectionFigures::line() const {
  return "takes part in " + std::to_string(joined) + " by voters, " + std::to_string(troubled) +
         " with a voter that does not vote";
}

}  // namespace hearsay
