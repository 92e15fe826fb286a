// What voters and candidates share: the terms of an election, and its arithmetic.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/voting.h"
#include "wire/voting.h"

namespace hearsay::services::voting {

using Kind = wire::VoteRequest::Kind;
using Reply = wire::VoteAnswer::Reply;

// What this member is configured with.
struct Terms {
  std::string self;
  std::string name;  // of what is led
  VoterList voters;  // sorted
  Duration lease{};  // whole milliseconds

  template <class Archive>
  void fields(Archive& archive) {
    archive(self, name, voters.names, voters.number, lease);
  }
};

// What a voter or a candidate wants done. Messages are for the member with this name, which may be this one.
struct Post {
  std::vector<std::pair<std::string, wire::VoteRequest>> requests;
  std::vector<std::pair<std::string, wire::VoteAnswer>> answers;
  std::optional<KeptVote> keep;  // Voter::on_kept must follow
};

VoterList sorted(VoterList voters);
// REQUIRES: it is sorted.
wire::ListId id_of(const VoterList& voters);
bool names(const VoterList& voters, std::string_view member);
inline std::size_t majority_of(const VoterList& voters) { return voters.names.size() / 2 + 1; }
// Whether `next` has the next number, and at most one voter more or less. Then every majority of one list has a
// voter in common with every majority of the other. REQUIRES: both are sorted.
bool follows(const VoterList& next, const VoterList& before);

// How much of a promise the leader uses. If its clock is 10 % slow and the voter's 10 % fast, it still ends first:
// 0.8 / 0.9 < 1 / 1.1.
constexpr Duration usable(Duration lease) { return lease * 4 / 5; }

inline std::uint32_t to_ms(Duration lease) {
  return static_cast<std::uint32_t>(lease / std::chrono::milliseconds(1));
}
// A time of the asker's own clock, as its requests carry it.
inline std::uint64_t stamp_of(Time time) { return static_cast<std::uint64_t>(time.time_since_epoch().count()); }

// An answer to this request that says nothing about the voter.
wire::VoteAnswer answer_to(const wire::VoteRequest& request, const std::string& self, Reply reply);

}  // namespace hearsay::services::voting
