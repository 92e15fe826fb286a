#include "wire/voting.h"

#include <array>

#include "hearsay/leader.h"
#include "wire/checked_reader.h"

namespace hearsay::wire {

namespace {

constexpr std::array kVoteKinds{"poll", "vote", "renew", "release", "inquire"};
constexpr std::array kVoteReplies{"granted",  "promised", "old_epoch", "other_list", "starting",
                                  "learning", "changing", "no_disk",   "no_voter"};

// Requests and answers begin alike.
template <class Message>
void write_vote_head(ByteWriter& out, HearsayType type, const Message& message) {
  begin_hearsay(out, type);
  write_name(out, message.sender);
  write_name(out, message.name);
  out.u8(static_cast<std::uint8_t>(message.kind));
  out.u64(message.run);
  out.u64(message.stamp);
}

template <class Message>
Message read_vote_head(CheckedReader& in) {
  Message message;
  message.sender = in.name();
  message.name = in.name();
  in.require(!fault_of_leader_name(message.name), DecodeError::malformed);
  const std::uint8_t kind = in.u8();
  in.require(kind < kVoteKinds.size(), DecodeError::malformed);
  message.kind = static_cast<VoteRequest::Kind>(kind);
  message.run = in.u64();
  message.stamp = in.u64();
  return message;
}

void write_list_id(ByteWriter& out, const ListId& list) {
  out.u32(list.number);
  out.u64(list.hash);
}

ListId read_list_id(CheckedReader& in) {
  ListId list;
  list.number = in.u32();
  list.hash = in.u64();
  return list;
}

}  // namespace

const char* name_of(VoteRequest::Kind kind) { return kVoteKinds[static_cast<std::size_t>(kind)]; }
const char* name_of(VoteAnswer::Reply reply) { return kVoteReplies[static_cast<std::size_t>(reply)]; }

void encode(ByteWriter& out, const VoteRequest& message) {
  write_vote_head(out, HearsayType::vote_request, message);
  out.u64(message.epoch);
  out.u32(message.lease_ms);
  write_list_id(out, message.list);
}

void encode(ByteWriter& out, const VoteAnswer& message) {
  write_vote_head(out, HearsayType::vote_answer, message);
  out.u8(static_cast<std::uint8_t>(message.reply));
  out.u64(message.epoch);
  out.u32(message.lease_ms);
  write_list_id(out, message.configured);
  write_list_id(out, message.held);
}

Decoded<VoteRequest> decode_vote_request(ByteView body) {
  CheckedReader in(body);
  auto message = read_vote_head<VoteRequest>(in);
  message.epoch = in.u64();
  in.require(message.epoch <= kEpochMax, DecodeError::malformed);
  message.lease_ms = in.u32();
  message.list = read_list_id(in);
  return in.result(std::move(message));
}

Decoded<VoteAnswer> decode_vote_answer(ByteView body) {
  CheckedReader in(body);
  auto message = read_vote_head<VoteAnswer>(in);
  const std::uint8_t reply = in.u8();
  in.require(reply < kVoteReplies.size(), DecodeError::malformed);
  message.reply = static_cast<VoteAnswer::Reply>(reply);
  message.epoch = in.u64();
  in.require(message.epoch <= kEpochMax, DecodeError::malformed);
  message.lease_ms = in.u32();
  message.configured = read_list_id(in);
  message.held = read_list_id(in);
  return in.result(std::move(message));
}

}  // namespace hearsay::wire
