// Elects a leader by a majority of named members, without another system. The result is read as for every leader
// (leader.h).
//
//   host->on<KeepVote>([&](const KeepVote& keep) {  // only voters need this
//     host->ask(VoteKept{keep.name, keep.number, write_and_sync(keep.vote)});
//   });
//   host->ask(JoinElection{.name = "scheduler", .voters = {{"n1", "n2", "n3"}}, .address = "10.0.0.5:9000",
//                          .keeps_votes = true, .kept = read_from_disk()});
//
// A voter gives one vote for each epoch, and tells it only after it is on the disk. With the vote it promises to
// support nobody else for one lease. The winner leads for four fifths of the lease, counted from before it asked,
// and asks again in time. So two members never lead at once, if no clock is more than 10 % fast or slow.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

inline constexpr std::size_t kVotersMax = 9;
inline constexpr std::size_t kVotedElectionsMax = 16;
inline constexpr Duration kVoteLeaseMin = std::chrono::seconds(1);
inline constexpr Duration kVoteLeaseMax = std::chrono::hours(1);
inline constexpr Duration kVoteLeaseDefault = std::chrono::seconds(5);

// Who votes. It must be the same for all who take part. To change it, add or remove one name, and raise the number
// by one.
struct VoterList {
  std::vector<std::string> names;  // of members, in any order: 1, or 3 .. kVotersMax
  std::uint32_t number = 1;
  bool operator==(const VoterList&) const = default;
};
// What is wrong with it; none: it is valid.
std::optional<Error> fault_of_voters(const VoterList& voters);

// What a voter must know again after a restart.
struct KeptVote {
  std::uint64_t epoch = 0;  // it votes only in later ones
  std::string candidate;    // whom it supported in that epoch; empty: nobody
  Duration lease{};         // none of its promises is longer
  VoterList voters;
  bool operator==(const KeptVote&) const = default;
};

// Takes part in an election: as a voter if the list names this member, and as a candidate if there is an address.
// Give it again to change something, and to stand again after this member has left its cluster. Errors:
// invalid_argument; wrong_state (too many elections).
struct JoinElection {
  struct Answer {};
  std::string name;  // of what is led
  VoterList voters;
  std::string address{};  // what the others are told if this member wins; empty: it does not stand, or resigns
  Duration lease = kVoteLeaseDefault;  // the shorter one of candidate and voter counts
  std::uint64_t first_epoch = 0;       // this candidate's epochs are greater
  // The caller answers KeepVote. Without that, this member does not vote.
  bool keeps_votes = false;
  // The last KeepVote of an earlier run; never an older one, such as a backup. It is read only when this member
  // begins to keep votes. None: the voter waits two leases, and then learns the epoch from the other voters.
  std::optional<KeptVote> kept{};
};

// Resigns if this member leads, and stops voting. Errors: not_found.
struct LeaveElection {
  struct Answer {};
  std::string name;
};

// Replace what is kept for this election, sync it, and then answer with VoteKept. Write them in this order.
struct KeepVote {
  static constexpr std::string_view kKind = "keep_vote";
  void fields(Fields& to) const;
  std::string line() const;
  std::string name;
  std::uint64_t number = 0;
  KeptVote vote;
};
struct VoteKept {
  struct Answer {};
  std::string name;
  std::uint64_t number = 0;  // of the KeepVote
  std::string error{};       // empty: it is on the disk. Otherwise no vote is given, and KeepVote comes again
};

// An election as this member sees it.
struct ElectionStatus {
  std::string name;
  VoterList voters;  // sorted by name
  Duration lease{};
  bool stands = false;
  bool leads = false;
  std::uint64_t epoch = 0;            // of its kept vote; 0: none
  std::string voted_for;              // in that epoch; empty: nobody
  std::vector<std::string> support;   // the voters whose promise to this member runs
  std::vector<std::string> troubles;  // why a voter does not vote, each with its cure
};
// All elections in which this member takes part, by name.
struct ReadElections {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<ElectionStatus>;
};

// Figures about these elections (NodeInfo::of).
struct ElectionFigures {
  static constexpr std::string_view kKind = "elections";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint32_t joined = 0;
  std::uint32_t troubled = 0;  // with ElectionStatus::troubles
  std::uint64_t won = 0;
  std::uint64_t unkept = 0;  // VoteKept with an error
};

}  // namespace hearsay
