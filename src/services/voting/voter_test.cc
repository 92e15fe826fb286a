#include "services/voting/voter.h"

#include <gtest/gtest.h>

namespace hearsay::services::voting {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The voter a, with a lease of 5 s. It has voted in epoch 6.
class VoterTest : public testing::Test {
 protected:
  VoterTest() {
    start(KeptVote{6, "b", seconds(5), terms.voters});
    now += seconds(5);
  }
  void start(std::optional<KeptVote> kept) { voter.emplace(now, terms, std::move(kept), 1); }
  // "-": no answer.
  std::string reply() const { return post.answers.empty() ? "-" : name_of(post.answers.back().second.reply); }
  std::string ask(const std::string& sender, Kind kind, std::uint64_t epoch, std::uint64_t run = 1) {
    post = {};
    voter->on_request(now, {sender, "db", kind, run, 0, epoch, 5000, id_of(terms.voters)}, post);
    return reply();
  }
  std::string written(const std::string& error = "") {
    post = {};
    voter->on_kept(now, error, post);
    return reply();
  }
  void pass(Duration time) {
    now += time;
    post = {};
    if (now >= voter->next_deadline()) voter->on_time(now, post);
  }
  // Answers the inquiry that was sent just now.
  void reports(const std::string& sender, std::uint64_t epoch, const VoterList* held,
               Reply ready = Reply::granted) {
    voter->on_answer(now,
                     {sender, "db", Kind::inquire, 1, stamp_of(now), ready, epoch, 0, id_of(terms.voters),
                      held == nullptr ? wire::ListId{} : id_of(*held)},
                     post);
  }
  void configure(VoterList voters) {
    terms.voters = std::move(voters);
    voter->configure(now, terms);
    pass({});
  }

  Time now{seconds(100)};
  Terms terms{"a", "db", {{"a", "b", "c"}}, seconds(5)};
  std::optional<Voter> voter;
  Post post;
};

TEST_F(VoterTest, a_vote_is_told_after_it_is_on_the_disk) {
  EXPECT_EQ(ask("c", Kind::vote, 7), "-");
  EXPECT_EQ(post.keep, (KeptVote{7, "c", seconds(5), terms.voters}));
  EXPECT_EQ(ask("c", Kind::vote, 7), "-") << "nor when it is asked again";
  EXPECT_EQ(ask("b", Kind::vote, 8), "promised");
  EXPECT_EQ(written(), "granted");
}

TEST_F(VoterTest, an_epoch_has_one_vote) {
  EXPECT_EQ(ask("b", Kind::vote, 6), "old_epoch") << "not even for the same member after a restart";
  ask("c", Kind::vote, 7);
  written();
  EXPECT_EQ(ask("c", Kind::vote, 7), "granted");
  pass(seconds(5));
  EXPECT_EQ(ask("b", Kind::vote, 7), "old_epoch");
  EXPECT_EQ(ask("c", Kind::vote, 7, 2), "old_epoch") << "another run of that member";
}

TEST_F(VoterTest, neither_a_poll_nor_a_refused_ballot_raises_the_epoch) {
  EXPECT_EQ(ask("c", Kind::poll, 50), "granted");
  EXPECT_EQ(ask("b", Kind::renew, 6), "granted");
  pass(milliseconds(4999));
  EXPECT_EQ(ask("c", Kind::poll, 50), "promised");
  EXPECT_EQ(ask("c", Kind::vote, 50), "promised");
  EXPECT_EQ(post.answers.at(0).second.epoch, 6u);
  pass(milliseconds(1));
  EXPECT_EQ(ask("c", Kind::poll, 7), "granted");
}

TEST_F(VoterTest, only_its_holder_ends_a_promise_early) {
  ask("b", Kind::renew, 6);
  ask("c", Kind::release, 6);
  ask("b", Kind::release, 6, 2);
  ask("b", Kind::release, 5);
  EXPECT_EQ(ask("c", Kind::poll, 7), "promised");
  ask("b", Kind::release, 6);
  EXPECT_EQ(ask("c", Kind::poll, 7), "granted");
}

TEST_F(VoterTest, a_full_disk_means_no_vote_until_a_write_succeeds) {
  ask("c", Kind::vote, 7);
  EXPECT_EQ(written("full"), "no_disk");
  EXPECT_EQ(ask("c", Kind::poll, 8), "no_disk");
  pass(seconds(1));
  ASSERT_TRUE(post.keep);
  written();
  EXPECT_EQ(ask("c", Kind::poll, 8), "granted");
}

TEST_F(VoterTest, a_disk_that_hangs_means_no_vote) {
  ask("c", Kind::vote, 7);
  pass(seconds(5));
  EXPECT_EQ(ask("b", Kind::poll, 8), "no_disk");
  EXPECT_EQ(ask("b", Kind::renew, 7), "granted") << "that needs no disk";
}

TEST_F(VoterTest, after_a_restart_it_waits_for_the_longest_promise_that_it_may_have_given) {
  start(KeptVote{6, "b", seconds(20), terms.voters});
  pass(seconds(19));
  EXPECT_EQ(ask("b", Kind::renew, 6), "starting");
  pass(seconds(1));
  EXPECT_EQ(ask("b", Kind::renew, 6), "granted");
}

TEST_F(VoterTest, without_its_file_it_waits_two_leases_and_learns_the_epoch_from_both_others) {
  start(std::nullopt);
  pass(seconds(9));
  EXPECT_TRUE(post.requests.empty());
  pass(seconds(1));
  EXPECT_EQ(post.requests.size(), 2u);
  reports("b", 4, &terms.voters);
  reports("stranger", 4, &terms.voters);
  reports("c", 0, nullptr, Reply::starting);
  EXPECT_EQ(ask("b", Kind::vote, 5), "learning");
  reports("c", 9, &terms.voters);
  written();
  EXPECT_EQ(ask("b", Kind::vote, 9), "old_epoch");
}

TEST_F(VoterTest, at_the_first_start_it_begins_together_with_the_last_voter) {
  start(std::nullopt);
  pass(seconds(10));
  reports("b", 0, nullptr);
  reports("c", 0, nullptr, Reply::starting);
  ask("b", Kind::inquire, 0);
  EXPECT_TRUE(post.requests.empty());
  ask("c", Kind::inquire, 0);
  EXPECT_EQ(post.requests.size(), 1u) << "c is asked again at once";
  reports("c", 0, nullptr);
  EXPECT_EQ(post.keep, (KeptVote{0, "", seconds(5), terms.voters}));
}

TEST_F(VoterTest, a_new_list_needs_a_majority_of_the_old_one) {
  const VoterList old = terms.voters;
  configure({{"a", "b", "c", "d"}, 2});
  reports("d", 0, nullptr);
  reports("b", 8, &old, Reply::starting);
  EXPECT_EQ(ask("b", Kind::renew, 6), "changing");
  reports("b", 8, &old);
  EXPECT_EQ(post.keep, (KeptVote{8, "", seconds(5), terms.voters}));
  written();
  EXPECT_EQ(ask("b", Kind::renew, 6), "granted");
}

TEST_F(VoterTest, it_is_not_ready_for_the_next_list_while_a_promise_of_the_former_one_runs) {
  ask("b", Kind::renew, 6);
  configure({{"a", "b", "c", "d"}, 2});
  reports("b", 6, &terms.voters);
  written();
  EXPECT_EQ(ask("b", Kind::inquire, 0), "starting");
  pass(seconds(5));
  EXPECT_EQ(ask("b", Kind::inquire, 0), "granted");
}

TEST_F(VoterTest, a_list_that_does_not_follow_is_taken_only_from_a_voter_that_holds_it) {
  const VoterList old = terms.voters;
  for (const VoterList& wrong :
       {VoterList{{"a", "b", "d"}, 2}, VoterList{{"a", "b", "c", "d"}, 1}, VoterList{{"a", "b", "c", "d"}, 3}}) {
    configure(wrong);
    reports("b", 6, &old);
    reports("c", 6, &old);
    EXPECT_FALSE(post.keep) << wrong.number;
    EXPECT_EQ(ask("b", Kind::renew, 6), "changing") << wrong.number;
  }
  reports("d", 6, &terms.voters);
  EXPECT_TRUE(post.keep);
}

}  // namespace
}  // namespace hearsay::services::voting
