#include "wire/voting.h"

#include <gtest/gtest.h>

#include "hearsay/leader.h"
#include "support/encoded.h"

namespace hearsay::wire {
namespace {

VoteRequest some_vote_request() { return {"n1", "db", VoteRequest::Kind::renew, 11, 12, 7, 5000, {2, 99}}; }
VoteAnswer some_vote_answer() {
  return {"n2", "db", VoteRequest::Kind::vote, 11, 12, VoteAnswer::Reply::changing, 7, 5000, {2, 99}, {1, 98}};
}

template <class Message>
Bytes vote_body(const Message& message) {
  const Bytes out = tests::encoded(message);
  return to_bytes(ByteView(out).subspan(3));
}

TEST(VotingWire, what_is_written_is_read) {
  const Bytes request = vote_body(some_vote_request());
  const Bytes answer = vote_body(some_vote_answer());
  EXPECT_EQ(decode_vote_request(request).value(), some_vote_request());
  EXPECT_EQ(decode_vote_answer(answer).value(), some_vote_answer());
  for (std::size_t length = 0; length < request.size(); ++length)
    EXPECT_EQ(decode_vote_request(ByteView(request).first(length)).error(), DecodeError::truncated) << length;
  for (std::size_t length = 0; length < answer.size(); ++length)
    EXPECT_EQ(decode_vote_answer(ByteView(answer).first(length)).error(), DecodeError::truncated) << length;
}

TEST(VotingWire, what_cannot_be_is_refused) {
  const auto request_with = [](auto change) {
    VoteRequest request = some_vote_request();
    change(request);
    const auto read = decode_vote_request(vote_body(request));
    return !read && read.error() == DecodeError::malformed;
  };
  EXPECT_TRUE(request_with([](VoteRequest& request) { request.epoch = kEpochMax + 1; }));
  EXPECT_TRUE(request_with([](VoteRequest& request) { request.name = "../db"; }));
  EXPECT_TRUE(request_with([](VoteRequest& request) { request.kind = static_cast<VoteRequest::Kind>(5); }));
  VoteAnswer answer = some_vote_answer();
  answer.reply = static_cast<VoteAnswer::Reply>(9);
  EXPECT_EQ(decode_vote_answer(vote_body(answer)).error(), DecodeError::malformed);
}

}  // namespace
}  // namespace hearsay::wire
