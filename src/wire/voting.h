// What candidates and voters tell each other (services/voting).
#pragma once

#include <cstdint>
#include <string>

#include "wire/extension.h"

namespace hearsay::wire {

// Stands for a list of voters: its number u32, and a hash u64 of its sorted names. Number 0: no list.
struct ListId {
  std::uint32_t number = 0;
  std::uint64_t hash = 0;
  bool operator==(const ListId&) const = default;
  template <class Archive>
  void fields(Archive& archive) {
    archive(number, hash);
  }
};

// 44: a request to a voter. sender, name (each with its length u8 first), kind u8, run u64, stamp u64, epoch u64,
// lease in ms u32, list.
struct VoteRequest {
  enum class Kind : std::uint8_t {
    poll,     // would you vote for me? It changes nothing
    vote,     // vote for me in this epoch, and promise me a lease
    renew,    // I have won this epoch and still lead: promise me another lease
    release,  // I will never lead with this epoch again: your promise is over. It has no answer
    inquire,  // from another voter: which epoch and which list do you have?
  };
  std::string sender;
  std::string name;  // of what is led
  Kind kind = Kind::poll;
  std::uint64_t run = 0;    // differs between two runs of the sender
  std::uint64_t stamp = 0;  // when the sender asked; only it can read this
  std::uint64_t epoch = 0;
  std::uint32_t lease_ms = 0;
  ListId list{};

  bool operator==(const VoteRequest&) const = default;
  template <class Archive>
  void fields(Archive& archive) {
    archive(sender, name, kind, run, stamp, epoch, lease_ms, list);
  }
};

// 45: a voter's answer. sender, name, then kind u8, run u64 and stamp u64 of the request, reply u8, epoch u64,
// lease in ms u32, configured list, held list.
struct VoteAnswer {
  enum class Reply : std::uint8_t {
    granted,     // to an inquiry: no promise runs that it gave before it had its present list, or lost its file
    promised,    // its promise to another candidate runs
    old_epoch,   // it has voted in this epoch or a later one
    other_list,  // it is configured with another list
    starting,    // a promise of its former run may still run
    learning,    // it has no file, and has not learnt the epoch yet
    changing,    // the list that it is configured with is not in force there
    no_disk,     // it cannot keep votes
    no_voter,    // it takes no part in this election
  };
  std::string sender;
  std::string name;
  VoteRequest::Kind kind = VoteRequest::Kind::poll;
  std::uint64_t run = 0;
  std::uint64_t stamp = 0;
  Reply reply = Reply::no_voter;
  std::uint64_t epoch = 0;     // the greatest that the voter knows
  std::uint32_t lease_ms = 0;  // of the promise, if one is given
  ListId configured{};
  ListId held{};  // on its disk

  bool operator==(const VoteAnswer&) const = default;
};

const char* name_of(VoteRequest::Kind kind);
const char* name_of(VoteAnswer::Reply reply);

// Writes the whole user message, including memberlist's type byte.
void encode(ByteWriter& out, const VoteRequest& message);
void encode(ByteWriter& out, const VoteAnswer& message);
// The payload without kHearsayUserType and HearsayType. Appended fields are ignored. Errors: truncated, malformed.
Decoded<VoteRequest> decode_vote_request(ByteView body);
Decoded<VoteAnswer> decode_vote_answer(ByteView body);

}  // namespace hearsay::wire
