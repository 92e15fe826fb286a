// Decides when a voter may begin to vote with the list that it is configured with: at its first start, after it
// has lost its file, and after the list was changed. It has asked the other voters, and these are their answers.
//
// Whoever holds a list on its disk knows an epoch that is at least as great as all that were won with earlier
// lists. Decision 0045 has the argument.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "services/voting/rules.h"

namespace hearsay::services::voting {

// What a voter has answered to an inquiry.
struct Report {
  bool ready = false;  // none of its promises runs that it gave with an earlier list, or before it lost its file
  std::uint64_t epoch = 0;
  wire::ListId configured{};
  wire::ListId held{};

  template <class Archive>
  void fields(Archive& archive) {
    archive(ready, epoch, configured, held);
  }
};
// Of one round, by voter. The asker's own report is among them.
using Reports = std::map<std::string, Report, std::less<>>;

// For a voter without a file, after its wait. Each majority that it was part of must have a voter among those that
// answer: half of the list is enough if they have their files. Otherwise all must answer, as at the first start.
bool may_begin(const VoterList& configured, const Reports& reports);

// For a voter that holds an earlier list. Either another voter holds the new one, or a majority of the earlier list
// is configured with the new one, and so has stopped voting with the earlier one.
bool may_change(const VoterList& configured, const VoterList& held, const Reports& reports);

}  // namespace hearsay::services::voting
