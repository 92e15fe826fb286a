#include "services/voting/warnings.h"

#include <algorithm>
#include <optional>

#include "base/listed.h"

namespace hearsay::services::voting {

namespace {

using Warning = std::optional<std::string>;

// A voter counts as silent after a lease without an answer, and at the latest after this time.
constexpr Duration kSilentAfter = std::chrono::seconds(5);

constexpr const char* kSilent = "does not answer; look whether it runs, and whether its hearsay knows voters";
constexpr const char* kLearning =
    "has no file of votes yet; it votes after two leases, when the other voters have answered it";
constexpr const char* kStarting = "has just started; it votes after one lease";
constexpr const char* kNoDisk = "cannot keep votes; give it a data directory, or look in its log for its disk";
constexpr const char* kNoVoter = "takes no part in this election; give it the same [[leader]]";

std::string other_list(const wire::ListId& theirs, const VoterList& ours) {
  if (theirs.number == ours.number)
    return "has another list of voters with the same number " + std::to_string(ours.number) + "; make them equal";
  return "has list " + std::to_string(theirs.number) + " of the voters, and this member has list " +
         std::to_string(ours.number) + "; give all the newer one";
}

Warning of_own_list(const VoterList& configured, const VoterList& held) {
  const std::string has = "has voted with list " + std::to_string(held.number) + " (" + base::in_words(held.names);
  const std::string next = std::to_string(held.number + 1);
  if (follows(configured, held))
    return "waits until a majority of " + base::in_words(held.names) + " has list " + next + "; give it to them";
  if (configured.number < held.number) return has + "), and is configured with an older one; give it that list";
  return has + "), and the configured one does not follow it; add or remove one voter, with voters_number = \"" +
         next + "\"";
}

Warning of_own_voter(Time now, const Terms& terms, const Voter* voter) {
  if (voter == nullptr) return kNoDisk;
  if (!voter->disk_error().empty()) return "cannot keep votes: " + voter->disk_error();
  if (voter->disk_hangs(now)) return "cannot keep votes: its disk does not answer; look in the kernel's log";
  if (!voter->kept()) return kLearning;
  if (voter->kept()->voters != terms.voters) return of_own_list(terms.voters, voter->kept()->voters);
  return now < voter->quiet_until() ? Warning(kStarting) : std::nullopt;
}

Warning as_candidate_hears(Time now, const Terms& terms, const Candidate& candidate, const std::string& voter) {
  const auto heard = candidate.heard().find(voter);
  const bool has_answered = heard != candidate.heard().end();
  const Time since = std::max(candidate.asks_since(), has_answered ? heard->second.asked : Time{});
  if (now >= later(since, std::min(terms.lease, kSilentAfter))) return kSilent;
  if (!has_answered) return std::nullopt;
  switch (heard->second.reply) {
    case Reply::other_list:
      return other_list(heard->second.configured, terms.voters);
    case Reply::starting:
      return kStarting;
    case Reply::learning:
      return kLearning;
    case Reply::changing:
      return "has not taken over this list of voters; `hearsay leader` on that member says why";
    case Reply::no_disk:
      return kNoDisk;
    case Reply::no_voter:
      return kNoVoter;
    case Reply::granted:
    case Reply::promised:
    case Reply::old_epoch:
      break;
  }
  return std::nullopt;
}

Warning as_voter_hears(const Terms& terms, const Voter& own, const std::string& voter) {
  if (!own.inquires() || own.reports().empty()) return std::nullopt;
  const auto report = own.reports().find(voter);
  if (report == own.reports().end()) return kSilent;
  const wire::ListId& theirs = report->second.configured;
  if (theirs.number == 0) return kNoVoter;
  return theirs == id_of(terms.voters) ? std::nullopt : Warning(other_list(theirs, terms.voters));
}

}  // namespace

std::vector<std::string> warnings_of(Time now, const Terms& terms, const Voter* voter, const Candidate* candidate,
                                     const std::vector<std::string>& strangers) {
  std::vector<std::string> warnings;
  for (const std::string& name : terms.voters.names) {
    Warning warning;
    if (name == terms.self) {
      warning = of_own_voter(now, terms, voter);
    } else if (std::ranges::contains(strangers, name)) {
      warning = "is no member; let it join, or correct its name";
    } else if (candidate != nullptr) {
      warning = as_candidate_hears(now, terms, *candidate, name);
    } else if (voter != nullptr) {
      warning = as_voter_hears(terms, *voter, name);
    }
    if (warning) warnings.push_back("the voter " + name + " " + *warning);
  }
  if (candidate != nullptr && candidate->is_exhausted())
    warnings.emplace_back("somebody has used the greatest epoch; elect under another name");
  return warnings;
}

}  // namespace hearsay::services::voting
