#include "services/voting/candidate.h"

#include <gtest/gtest.h>

#include "hearsay/leader.h"

namespace hearsay::services::voting {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The candidate x, with the voters a, b and c and a lease of 5 s. It has just polled them.
class CandidateTest : public testing::Test {
 protected:
  CandidateTest() { next(); }
  void next() {
    now = candidate.next_deadline();
    candidate.on_time(now, post);
  }
  wire::VoteRequest last() const { return post.requests.back().second; }
  void grants(const std::string& voter, const wire::VoteRequest& request, std::uint32_t lease_ms = 5000) {
    wire::VoteAnswer answer = answer_to(request, voter, Reply::granted);
    answer.epoch = 6;
    answer.lease_ms = lease_ms;
    answer.configured = id_of(terms.voters);
    candidate.on_answer(now, answer, post);
  }
  // Returns the request that two have granted.
  wire::VoteRequest majority_grants() {
    wire::VoteRequest request = last();
    grants("a", request);
    grants("b", request);
    return request;
  }

  Time now{seconds(100)};
  Terms terms{"x", "db", {{"a", "b", "c"}}, seconds(5)};
  Candidate candidate{now, terms, 1, base::Rng(1)};
  Post post;
};

TEST_F(CandidateTest, it_asks_for_votes_only_after_a_majority_would_give_them) {
  grants("a", last());
  grants("a", last());
  grants("stranger", last());
  EXPECT_EQ(last().kind, Kind::poll);
  grants("b", last());
  EXPECT_EQ(last().kind, Kind::vote);
  EXPECT_EQ(last().epoch, 7u);
  EXPECT_FALSE(candidate.leads(now));
}

TEST_F(CandidateTest, it_leads_for_four_fifths_of_the_lease_from_before_it_asked) {
  majority_grants();
  const Time asked = now;
  now += seconds(3);
  majority_grants();
  EXPECT_TRUE(candidate.leads(now));
  EXPECT_EQ(candidate.until(), asked + seconds(4));
}

TEST_F(CandidateTest, a_shorter_promise_counts_as_it_was_given) {
  majority_grants();
  const wire::VoteRequest ballot = last();
  grants("a", ballot);
  grants("b", ballot, 1000);
  EXPECT_EQ(candidate.until(), now + milliseconds(800));
}

TEST_F(CandidateTest, late_promises_do_not_bring_a_lapsed_epoch_back) {
  majority_grants();
  majority_grants();
  next();
  now = candidate.until();
  EXPECT_EQ(majority_grants().kind, Kind::renew);
  EXPECT_FALSE(candidate.leads(now));
}

TEST_F(CandidateTest, votes_that_it_has_given_back_do_not_count_in_the_next_ballot) {
  majority_grants();
  const wire::VoteRequest ballot = last();
  candidate.resign(now, {}, post);
  EXPECT_EQ(last().kind, Kind::release);
  next();
  majority_grants();
  EXPECT_EQ(last().epoch, 8u);
  grants("a", ballot);
  grants("b", ballot);
  EXPECT_FALSE(candidate.leads(now));
}

TEST_F(CandidateTest, it_asks_for_no_epoch_beyond_the_greatest) {
  candidate.exceed(kEpochMax);
  majority_grants();
  EXPECT_EQ(last().kind, Kind::poll);
  EXPECT_TRUE(candidate.is_exhausted());
}

}  // namespace
}  // namespace hearsay::services::voting
